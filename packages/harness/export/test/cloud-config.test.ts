import { allFindings, parseUserData } from '@corral/cloudinit';
import { expect, test } from 'vitest';
import { cloudConfigWriter } from '../src/cloud-config.js';
import type { ExportedCluster } from '../src/index.js';
import { createCluster, etcdStore, createNode, tlsCluster } from './clusters.js';

const centralConfig = `#cloud-config
# ours
hostname: core   # a name
coreos:
  etcd2:
    discovery: http://127.0.0.1:24012/try-x1
    listen-peer-urls: http://$private_ipv4:2380,http://$private_ipv4:7001
  units:
    - name: fleet.service
      command: start
    - {name: docker.service, command: start}
write_files:
  - path: /etc/a
    permissions: 0644
    content: |
      a: $b
`;
const workerConfig = `#cloud-config

coreos:
  etcd2:
    proxy: on
    discovery: http://127.0.0.1:24012/try-x1
`;

function exportFile(exported: ExportedCluster, name = 'central.yaml'): string {
  const exportedFile = cloudConfigWriter(exported).files.find((file) => file.name === name);
  if (exportedFile === undefined) throw new Error(`no ${name}`);
  return exportedFile.text;
}

const demoCluster = createCluster({
  nodes: [
    ...['n1', 'n2', 'n3'].map((name) => createNode(name, { cloudConfig: centralConfig })),
    createNode('w1', { cloudConfig: workerConfig }),
  ],
});

test('writes one file per distinct cloud-config and preserves its content', () => {
  expect(cloudConfigWriter(demoCluster).files.map(({ name }) => name)).toEqual([
    'central.yaml',
    'worker.yaml',
  ]);
  const text = exportFile(demoCluster);
  expect(text).toContain('COREOS_PRIVATE_IPV4=ADDRESS');
  expect(text).toMatch(/\/usr\/share\/coreos[^]*corral image build etcd2[^]*docker save/);
  for (const line of [
    '# ours',
    'hostname: core # a name',
    '    permissions: 0644',
    '      a: $b',
  ]) {
    expect(text).toContain(line);
  }
  expect(exportFile(demoCluster, 'worker.yaml')).toContain('proxy: on\n');
  expect(exportFile(demoCluster, 'worker.yaml')).not.toContain('COREOS_');
});

test('writes valid cloud-configs with a unit that runs the store in Docker', () => {
  for (const { text } of cloudConfigWriter(demoCluster).files) {
    const errors = allFindings(parseUserData(text)).filter(({ severity }) => severity === 'error');
    expect(errors).toEqual([]);
    const data = parseUserData(text);
    if (data.kind !== 'cloud-config') throw new Error(data.kind);
    const unit = data.config.units.find(({ name }) => name === 'etcd2.service');
    expect(unit).toMatchObject({ command: 'start' });
    // Never pull the image: someone else may have published one with the same name on Docker Hub.
    expect(unit?.content).toMatch(/ --pull never .* corral\/etcd2:0123456789ab\n/);
    expect(data.config.etcd2).toContainEqual({
      variable: 'ETCD_DISCOVERY',
      value: 'http://DISCOVERY:8087/TOKEN',
    });
  }
});

test('mounts the certificate directory into the container', () => {
  const nodes = tlsCluster.nodes.map((tlsNode) => ({ ...tlsNode, cloudConfig: centralConfig }));
  const text = exportFile({ ...tlsCluster, nodes });
  expect(text).toContain('--volume /etc/ssl/etcd:/etc/ssl/etcd:ro');
  expect(text).toContain('ETCD_ENABLE_V2=true');
  expect(text).not.toContain('--pull');
});

test('mounts the configured data directories from the machine', () => {
  const customNode = createNode('n1', {
    cloudConfig: centralConfig,
    dataFolders: ['/media/ssd/etcd', '/media/log'],
  });
  const text = exportFile(createCluster({ nodes: [customNode] }));
  expect(text).toContain(
    '--volume /media/ssd/etcd/try-1:/media/ssd/etcd --volume /media/log/try-1:/media/log ',
  );
  expect(exportFile(demoCluster)).toContain('--volume /var/lib/etcd2/try-1:/var/lib/etcd2 ');
});

const exportWithDataDir = (dir: string): string =>
  exportFile(
    createCluster({
      nodes: [createNode('n1', { cloudConfig: centralConfig, dataFolders: [dir] })],
    }),
  );

test('quotes a mounted path by the rules of systemd', () => {
  const escapedPath = String.raw`/a b'\\t%%n$$c`;
  expect(exportWithDataDir(String.raw`/a b'\t%n$c`)).toContain(
    `--volume "${escapedPath}/try-1:${escapedPath}" `,
  );
});

test('rejects a mounted path with a colon', () => {
  expect(() => exportWithDataDir('/media/a:b')).toThrow('cannot mount /media/a:b');
});

test('mounts a certificate in the root directory by itself', () => {
  const nodes = tlsCluster.nodes.map((node) => ({
    ...node,
    cloudConfig: centralConfig,
    ...(node.clientTls && { clientTls: { ...node.clientTls, trustedCa: '/ca.pem' } }),
  }));
  expect(exportFile({ ...tlsCluster, nodes })).toContain('--volume /ca.pem:/ca.pem:ro ');
});

test('uses only the first YAML document, as coreos-cloudinit does', () => {
  const nodes = [createNode('n1', { cloudConfig: `${centralConfig}---\nother: file\n` })];
  expect(exportFile(createCluster({ nodes }))).toContain('ExecStart=/usr/bin/docker run');
});

test('reports that etcd 3.6 cannot run a worker as a proxy', () => {
  const etcdWithoutV2 = { ...etcdStore, servesV2: false };
  const omittedItem = 'the proxy in worker.yaml';
  expect(cloudConfigWriter({ ...demoCluster, store: etcdWithoutV2 }).omissions).toContainEqual(
    expect.objectContaining({ what: omittedItem }),
  );
  expect(
    JSON.stringify(cloudConfigWriter({ ...demoCluster, store: etcdStore }).omissions),
  ).not.toContain(omittedItem);
});

test('marks `initial-cluster` for editing, and reports units that the export cannot provide', () => {
  const customConfig = centralConfig
    .replace(/discovery: .*/, 'initial-cluster: n1=http://10.0.0.1:2380')
    .replace(
      '- name: fleet.service',
      "- name: etcd2.service\n      content: 'x'\n    - name: fleet.service",
    );
  const exported = createCluster({ nodes: [createNode('n1', { cloudConfig: customConfig })] });
  expect(exportFile(exported)).toMatch(/initial-cluster: n1=http:.* # CHANGE/);
  expect(cloudConfigWriter(exported).omissions.map(({ what: omittedItem }) => omittedItem)).toEqual(
    ['fleet.service in central.yaml', 'the image in central.yaml'],
  );
});

test.each(['#!/bin/sh\necho\n', '#cloud-config\nhostname: a\n'])(
  'leaves the file %j unchanged because it has no etcd2 section',
  (text) => {
    const exported = createCluster({ nodes: [createNode('n1', { cloudConfig: text })] });
    const [{ text: output }] = cloudConfigWriter(exported).files;
    const lines = output.split('\n').filter((line) => !/^#( |$)/.test(line));
    expect(lines.join('\n')).toBe(text);
    expect(cloudConfigWriter(exported).omissions).toHaveLength(1);
  },
);

test('provides the initial data to members but not to proxies', () => {
  const data = { folder: './data' };

  const text = exportFile({ ...demoCluster, data });

  expect(text).toContain('# scp -r ./data MACHINE:/var/lib/try-1-initial-data\n');
  expect(text).toContain(' --volume /var/lib/try-1-initial-data:/initial-data:ro ');
  expect(text).toContain('ETCD_INITIAL_DATA=/initial-data\n');
  expect(exportFile({ ...demoCluster, data }, 'worker.yaml')).not.toContain('initial-data');

  const etcdData = { ...data, hasSnapshot: true, v2Keys: { hidden: [] } };
  const etcdExport = cloudConfigWriter({ ...demoCluster, store: etcdStore, data: etcdData });
  expect(etcdExport.omissions).toContainEqual(
    expect.objectContaining({ what: 'the data in ./data' }),
  );
  expect(etcdExport.files[0].text).toMatch(
    /coreos-cloudinit --from-file[^]*make-mirror http:\/\/ADDRESS:2379\)\n[^]*import --snap .\/data\/v2-keys.json\n/,
  );
  expect(etcdExport.files[1]?.text).not.toContain('make-mirror');
});

const requestedSettings = { ETCD_FAILOVER: 'quick', ETCD_AUTH_TOKEN: 'a "b" 5%' };

test.each([
  ['does not list `etcd2.service`', centralConfig],
  [
    'has other drop-ins for `etcd2.service`',
    withStoreUnit('drop-ins: [{name: 10.conf, content: "[Service]"}]'),
  ],
  ['replaces the content of `etcd2.service`', withStoreUnit('content: "[Service]"')],
])('adds the requested settings as the last drop-in when the cloud-config %s', (_, cloudConfig) => {
  const text = exportFile(
    createCluster({ nodes: [createNode('n1', { cloudConfig, asked: requestedSettings })] }),
  );
  const data = parseUserData(text);
  if (data.kind !== 'cloud-config') throw new Error(data.kind);
  const units = data.config.units.filter(({ name }) => name === 'etcd2.service');

  expect(units.map(({ dropIns }) => dropIns.at(-1))).toMatchObject([
    {
      name: '99-corral.conf',
      content:
        '[Service]\nEnvironment="ETCD_FAILOVER=quick"\nEnvironment="ETCD_AUTH_TOKEN=a \\"b\\" 5%%"\n',
    },
  ]);
  expect(exportFile(demoCluster)).not.toContain('99-corral.conf');
});

function withStoreUnit(unitFields: string): string {
  return centralConfig.replace(
    'units:\n',
    `units:\n    - name: etcd2.service\n      ${unitFields}\n`,
  );
}

test('reports the requested settings as omitted when the user data is a script', () => {
  const exported = createCluster({
    nodes: [createNode('n1', { cloudConfig: '#!/bin/sh\n', asked: requestedSettings })],
  });

  expect(cloudConfigWriter(exported).omissions).toContainEqual(
    expect.objectContaining({ what: 'ETCD_FAILOVER ETCD_AUTH_TOKEN in central.yaml' }),
  );
});

const publicDiscoveryConfig = centralConfig.replace(
  /discovery: .*/,
  `# a new token for each cluster: https://discovery.etcd.io/new
    discovery: https://discovery.etcd.io/abc
    # stays
    discovery_fallback: exit`,
);

function createThreeMembers(
  cloudConfig: string,
  overrides: Partial<ExportedCluster> = {},
): ExportedCluster {
  const nodes = ['n1', 'n2', 'n3'].map((name) => createNode(name, { cloudConfig }));
  return createCluster({ nodes, ...overrides });
}

function parseEtcdSettings(text: string): Readonly<Record<string, string>> {
  const data = parseUserData(text);
  if (data.kind !== 'cloud-config') throw new Error(data.kind);
  return Object.fromEntries(data.config.etcd2.map(({ variable, value }) => [variable, value]));
}

test('replaces the public discovery service with a self-hosted one', () => {
  const text = exportFile(createThreeMembers(publicDiscoveryConfig));

  expect(text).toMatch(
    /discovery-service --addr DISCOVERY:8087 [^]*curl 'http:\/\/DISCOVERY:8087\/new\?size=3'/,
  );
  expect(text).toContain('initial-cluster');
  expect(text).toContain('# stays');
  expect(text).not.toContain('discovery.etcd.io');
});

test('gives no discovery instructions for a static member list', () => {
  const staticConfig = centralConfig.replace(
    /discovery: .*/,
    'initial-cluster: n1=http://10.0.0.1:2380',
  );

  expect(exportFile(createThreeMembers(staticConfig))).not.toMatch(/discovery|token/i);
});

test('reports a unit that still uses the public discovery service', () => {
  const customConfig = withStoreUnit(
    'content: "Environment=ETCD_DISCOVERY=https://discovery.etcd.io/abc"',
  );

  expect(cloudConfigWriter(createThreeMembers(customConfig)).omissions).toContainEqual(
    expect.objectContaining({ what: 'discovery.etcd.io in central.yaml' }),
  );
});

const etcdWithoutDiscovery = { ...etcdStore, servesV2: false, lacksDiscovery: true };

test.each([
  ['private', ''],
  ['public', 'initial_advertise_peer_urls: http://$public_ipv4:2380,http://$public_ipv4:7001'],
])('lists members by %s address for an etcd without discovery', (addressKind, line) => {
  const customConfig = publicDiscoveryConfig.replace(
    'etcd2:\n',
    `etcd2:\n    name: same\n    ${line}\n`,
  );

  const text = exportFile(createThreeMembers(customConfig, { store: etcdWithoutDiscovery }));

  expect(parseEtcdSettings(text)).toEqual({
    ETCD_NAME: `$${addressKind}_ipv4`,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://$${addressKind}_ipv4:2380`,
    ETCD_INITIAL_CLUSTER:
      'ADDRESS-1=http://ADDRESS-1:2380,ADDRESS-2=http://ADDRESS-2:2380,ADDRESS-3=http://ADDRESS-3:2380',
    ETCD_INITIAL_CLUSTER_TOKEN: 'try-1',
    ETCD_LISTEN_PEER_URLS: 'http://$private_ipv4:2380,http://$private_ipv4:7001',
  });
  expect(text).toContain(`COREOS_${addressKind.toUpperCase()}_IPV4=ADDRESS `);
  expect(text).not.toMatch(/discovery-service|discovery\.etcd\.io/);
});
