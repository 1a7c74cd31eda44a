// Tests that each target keeps the differences between the nodes of a role, or reports them.
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { cloudConfigWriter } from '../src/cloud-config.js';
import { composeWriter } from '../src/compose.js';
import { kubernetesWriter } from '../src/kubernetes.js';
import { swarmWriter } from '../src/swarm.js';
import { createCluster, createNode, etcdStore } from './clusters.js';

const clientTls = { certificate: '/c.pem', key: '/k.pem', checksClients: true };
const mixedCluster = createCluster({
  store: etcdStore,
  nodes: [createNode('n1', { clientTls }), createNode('n2', { clientPorts: [4001] })],
});

it('checks the health of each Compose service on its own port and scheme', () => {
  const file: unknown = parse(composeWriter(mixedCluster).files[0].text, { merge: true });
  const checks = (url: string): unknown => ({
    healthcheck: { test: expect.arrayContaining([`--endpoints=${url}`]) as unknown, retries: 3 },
  });

  expect(file).toMatchObject({
    services: { n1: checks('https://127.0.0.1:2379'), n2: checks('http://127.0.0.1:4001') },
  });
});

it('warns about the open port of any Swarm member', () => {
  expect(swarmWriter(mixedCluster).files[0].text).toContain('Port 4001 is open to anyone');
});

it('reports the ports and TLS settings that a StatefulSet cannot vary', () => {
  expect(kubernetesWriter(mixedCluster).omissions.map(({ what }) => what)).toEqual(
    expect.arrayContaining(['the client port of n2', 'the client TLS of n2']),
  );
});

it('writes a cloud-config for each distinct node, under a name of limited length', () => {
  const workers = Array.from({ length: 99 }, (_, i) => createNode(`w${i + 1}`));
  const nodes = [
    createNode('n1'),
    createNode('n2', { asked: { ETCD_MAX_WALS: '9' } }),
    ...workers,
    createNode('web', { cloudConfig: '#cloud-config\nhostname: web\n' }),
  ];
  const { files } = cloudConfigWriter(createCluster({ nodes }));

  expect(files.map(({ name }) => name)).toEqual([
    'n1.yaml',
    'n2.yaml',
    'w1-and-98-more.yaml',
    'web.yaml',
  ]);
});

it('reports cloud-configs whose members would not find each other', () => {
  const nodes = ['discovery: x', 'name: b'].map((setting, i) =>
    createNode(`n${i + 1}`, { cloudConfig: `#cloud-config\ncoreos: {etcd2: {${setting}}}\n` }),
  );

  expect(cloudConfigWriter(createCluster({ nodes })).omissions).toMatchObject([
    { what: 'discovery in n2.yaml' },
  ]);
});
