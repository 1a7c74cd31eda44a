// Tests the settings of real etcd members, which reach each other through per-link addresses.
import { expect, it } from 'vitest';
import { listHostsEntries } from '../../../src/model/store-settings/etcd-plan.js';
import { nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { testPlan } from '../../support/plan.js';
import { storeCommand } from '../../../src/model/installation/store-command.js';

const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
const plan = testPlan({ name: 'e', central: 2, workers: 1 }, { etcd });
const [n1, , w1] = plan.nodes;

it('advertises host names to peers and IP addresses to clients', () => {
  expect(n1?.store).toMatchObject({
    ETCD_DISCOVERY: '',
    ETCD_INITIAL_CLUSTER: 'n1=http://n1.corral:2380,n2=http://n2.corral:2380',
    ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://n1.corral:2380',
    ETCD_LISTEN_PEER_URLS: 'http://127.7.0.1:2380',
    ETCD_ADVERTISE_CLIENT_URLS: 'http://127.7.0.1:2379',
  });
});

it('gives each node a separate address for every link to another node', () => {
  const hostEntries = (name: string): readonly string[] =>
    listHostsEntries(plan, name, plan.nodes)
      .filter((host) => host.name.endsWith('.corral'))
      .map((host) => `${host.address} ${host.name}`);

  expect(hostEntries('n1')).toEqual([
    '127.7.0.1 n1.corral',
    '127.7.1.2 n2.corral',
    '127.7.1.101 w1.corral',
  ]);
  expect(hostEntries('w1')).toEqual([
    '127.7.101.1 n1.corral',
    '127.7.101.2 n2.corral',
    '127.7.0.101 w1.corral',
  ]);
});

it("runs a worker as an etcd gateway whose endpoints are the members' host names", () => {
  expect(storeCommand(plan, w1!, plan.nodes).slice(1)).toEqual([
    'gateway',
    'start',
    '--listen-addr=127.7.0.101:2379',
    '--endpoints=n1.corral:2379,n2.corral:2379',
  ]);
});

it('uses the ports of a cloud-config but not its name or discovery URL', () => {
  const text = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    name: other
    listen-client-urls: http://0.0.0.0:12379
    listen-peer-urls: http://$private_ipv4:12380
`;
  const central = { file: 'own.yaml', text };
  const node = testPlan({ name: 'e', central: 2, workers: 1, cloudConfigs: { central } }, { etcd })
    .nodes[0]!;

  expect(nodeUrls(node)).toEqual({
    client: ['http://127.7.0.1:12379'],
    peer: ['http://127.7.0.1:12380'],
  });
  expect(node.store?.['ETCD_INITIAL_CLUSTER']).toContain('n2=http://n2.corral:12380');
});
