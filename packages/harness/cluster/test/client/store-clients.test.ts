// Tests the client endpoints that a cluster gives to applications.
import { expect, it } from 'vitest';
import { listEndpoints } from '../../src/client/store-clients.js';
import type { ClusterStatus } from '../../src/model/status/status.js';
import { urlsForClients } from '../../src/model/status/targets.js';
import { nodeStatus } from '../support/node-status.js';

it('lists the endpoints of one role, with the leader first', () => {
  const nodes = ['n1', 'n2', 'n3', 'w1'].map((name) =>
    nodeStatus(name, {
      role: name === 'w1' ? 'worker' : 'central',
      clientUrls: [`http://${name}:2379`, `http://${name}:4001`],
    }),
  );
  const status: Pick<ClusterStatus, 'nodes' | 'leader'> = { nodes, leader: 'n2' };

  expect(listEndpoints(status, 'central')).toEqual([
    'http://n2:2379',
    'http://n1:2379',
    'http://n3:2379',
  ]);
  expect(listEndpoints(status, 'worker')).toEqual(['http://w1:2379']);
  expect(listEndpoints({ ...status, leader: null }, 'central')).toContain('http://n1:2379');
});

it('prefers client proxy URLs when the daemon reports them', () => {
  const nodes = ['n1', 'n2'].map((name) =>
    nodeStatus(name, {
      clientUrls: [`http://${name}:2379`],
      doorUrls: [`http://proxy-${name}:2379`],
    }),
  );

  expect(listEndpoints({ nodes, leader: 'n2' }, 'central')).toEqual([
    'http://proxy-n2:2379',
    'http://proxy-n1:2379',
  ]);
});

it("bypasses the client proxy for https, because the certificate covers only the node's address", () => {
  const tlsNode = nodeStatus('n1', {
    clientUrls: ['https://127.7.0.1:2379', 'http://127.7.0.1:4001'],
    doorUrls: ['https://127.7.250.1:2379', 'http://127.7.250.1:4001'],
  });

  expect(urlsForClients(tlsNode)).toEqual(['https://127.7.0.1:2379', 'http://127.7.250.1:4001']);
  expect(listEndpoints({ nodes: [tlsNode], leader: 'n1' }, 'central')).toEqual([
    'https://127.7.0.1:2379',
  ]);
});
