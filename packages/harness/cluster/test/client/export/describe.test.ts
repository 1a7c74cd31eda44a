// Tests how a cluster plan is described for export, including the list of what cannot be exported.
import { expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };

function createPlan(overrides: Partial<ClusterSpec> = {}): ClusterPlan {
  const spec = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: true };
  return makePlan({ ...spec, ...overrides }, planInputs).plan;
}

it('keeps node names, roles and ports, but drops host addresses', () => {
  const cluster = describeForExport(createPlan());

  expect(cluster).toMatchObject({
    token: 'tok',
    nodes: [
      { name: 'n1', role: 'member', clientPorts: [2379], peerPorts: [2380], settings: {} },
      { name: 'w1', role: 'proxy', clientPorts: [2379], peerPorts: [], settings: {} },
    ],
    machineParts: [],
    omissions: [{ what: `the image ${cluster.store.image}` }],
  });
  expect(JSON.stringify(cluster)).not.toContain('127.7.');
});

const cloudConfig = `#cloud-config
coreos:
  etcd2:
    heartbeat-interval: 200
    debug: true
    initial-cluster-token: mine
    listen-client-urls: https://$private_ipv4:4001,http://127.0.0.1:2379
    data-dir: /media/ssd/etcd
    cert-file: /etc/ssl/n1.pem
    key-file: /etc/ssl/n1-key.pem
    ca-file: /etc/ssl/ca.pem
  fleet: {public-ip: $private_ipv4}
  units: [{name: web.service, command: start, content: "[Service]\\nExecStart=/bin/true"}]
`;

it('exports cloud-config settings and TLS paths, and lists what cannot be exported', () => {
  const set = { 'max-txn-ops': 9 };
  const plan = createPlan({
    workers: 0,
    cloudConfigs: { central: { file: 'c.yaml', text: cloudConfig } },
    set,
  });
  const cluster = describeForExport(plan);

  // The cloud-config's `initial-cluster-token` is ignored, because several clusters may share one
  // cloud-config.
  expect(cluster.token).toBe('tok');
  expect(cluster.nodes[0]).toMatchObject({
    clientPorts: [4001],
    dataFolders: ['/media/ssd/etcd'],
    settings: { ETCD_HEARTBEAT_INTERVAL: '200', ETCD_DEBUG: 'true', ETCD_MAX_TXN_OPS: '9' },
    clientTls: {
      certificate: '/etc/ssl/n1.pem',
      key: '/etc/ssl/n1-key.pem',
      trustedCa: '/etc/ssl/ca.pem',
      checksClients: true,
    },
  });
  expect(cluster.machineParts.map(({ what }) => what)).toEqual([
    'fleet on n1',
    'web.service on n1',
    'port 2379 on n1',
    'port 7001 on n1',
  ]);

  const etcdCluster = describeForExport(plan, { store: 'etcd' });
  expect(etcdCluster.store).toMatchObject({ servesV2: true, servesV3: true });
  expect(etcdCluster.nodes[0]?.settings).toEqual({
    ETCD_HEARTBEAT_INTERVAL: '200',
    ETCD_MAX_TXN_OPS: '9',
  });
  expect(etcdCluster.omissions.map(({ what }) => what)).toEqual(['ETCD_DEBUG on n1']);
});

it("lists the settings from the `set` option separately from the cloud-config's settings", () => {
  const set = { 'max-txn-ops': 9, 'auth-token': 'simple', 'watch-history': 5000 };
  const plan = createPlan({
    cloudConfigs: { central: { file: 'c.yaml', text: cloudConfig } },
    set,
  });
  const requestedSettings = (store: 'corral' | 'etcd') =>
    describeForExport(plan, { store }).nodes.map(({ asked }) => asked);

  const sharedSettings = { ETCD_MAX_TXN_OPS: '9', ETCD_AUTH_TOKEN: 'simple' };
  expect(requestedSettings('corral')).toEqual([
    { ...sharedSettings, ETCD_WATCH_HISTORY: '5000', ETCD_DEFAULTS: '3.6' },
    {},
  ]);
  expect(requestedSettings('etcd')).toEqual([sharedSettings, {}]);
});

it('does not export a setting that refers to a file on the node', () => {
  const unit = `  units:
    - name: etcd2.service
      command: start
      drop-ins: [{name: 50.conf, content: "[Service]\\nEnvironment=ETCD_AUTH_TOKEN=jwt,sign-method=HS256,priv-key=/k A=b"}]
`;
  const central = { file: 'c.yaml', text: `#cloud-config\ncoreos:\n${unit}` };
  const { machineParts, omissions } = describeForExport(
    createPlan({ workers: 0, cloudConfigs: { central } }),
  );

  expect(machineParts.map(({ what }) => what)).toContain('ETCD_AUTH_TOKEN on n1');
  expect(omissions.map(({ what }) => what)).toContain('A on n1');
});

it.each([
  ['3.6.5', undefined],
  ['3.7.0', true],
  ['4.0.0', true],
])('for etcd %s, sets `lacksDiscovery` to %s', (version, expected) => {
  const plan = { ...createPlan(), etcd: { version } } as ClusterPlan;

  expect(describeForExport(plan).store.lacksDiscovery).toBe(expected);
});

it('names the nodes that were reconfigured by hand, and rejects a cluster with only promoted members', () => {
  const plan = createPlan();
  const promoted = { ...plan.nodes[1]!, observedRole: 'central' } as const;

  const { omissions } = describeForExport({ ...plan, nodes: [plan.nodes[0]!, promoted] });

  expect(omissions.map(({ what }) => what)).toContain('the changed role or settings of etcd on w1');
  expect(() => describeForExport({ ...plan, nodes: [promoted] })).toThrow('promoted workers');
});
