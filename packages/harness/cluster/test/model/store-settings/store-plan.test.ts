// Tests the settings that a plan adds to typical user cloud-configs so that the members find each other.
import { describe, expect, it } from 'vitest';
import { checkCentralNodes } from '../../../src/model/planner/check-central-nodes.js';
import { nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };
const clusterDiscoveryUrl = 'http://127.0.0.1:4000/tok';
const etcd2Config = (name: string, lines: readonly string[]): { file: string; text: string } => ({
  file: `${name}.yaml`,
  text: ['#cloud-config', 'coreos:', '  etcd2:', ...lines.map((line) => `    ${line}`), ''].join(
    '\n',
  ),
});

function planCluster(overrides: Partial<ClusterSpec>): {
  readonly plan: ClusterPlan;
  readonly warnings: readonly string[];
} {
  const { plan, warnings: planWarnings } = makePlan(
    { name: 'x', central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false, ...overrides },
    planInputs,
  );
  return { plan, warnings: planWarnings.map(({ text }) => text) };
}

const storeSettings = ({ nodes }: ClusterPlan): unknown => nodes.map(({ store }) => store);

describe('a central cloud-config', () => {
  it.each([
    ['https://discovery.etcd.io/<token>', '<token> was never filled in'],
    ['TOKEN', 'TOKEN was never filled in'],
    ['https://discovery.etcd.io/', 'the URL has no token'],
    [
      'https://discovery.etcd.io/new?size=3',
      'this URL creates tokens: use the URL that it returns',
    ],
  ])('replaces the unusable discovery URL `%s`, and warns with its line number', (url, problem) => {
    const central = etcd2Config('c', [
      `discovery: ${url}`,
      'listen-client-urls: http://0.0.0.0:2379',
    ]);
    const { plan, warnings } = planCluster({ cloudConfigs: { central } });

    expect(plan.nodes.map(({ store }) => store?.['ETCD_DISCOVERY'])).toEqual([
      clusterDiscoveryUrl,
      clusterDiscoveryUrl,
      clusterDiscoveryUrl,
    ]);
    expect(plan.publicTokens).toEqual([]);
    expect(warnings).toEqual([
      `c.yaml:4 ${problem}: the nodes use this cluster's own discovery token instead`,
    ]);
  });

  it('adds a missing discovery URL, and warns at the line where it is commented out', () => {
    const lines = ['name: a', '# discovery: https://discovery.etcd.io/<token>'];
    const { plan, warnings } = planCluster({
      central: 1,
      cloudConfigs: { central: etcd2Config('c', lines) },
    });

    expect(plan.nodes[0]?.store).toMatchObject({ ETCD_DISCOVERY: clusterDiscoveryUrl });
    expect(warnings.join()).toMatch(
      /^c.yaml:5 neither discovery nor initial-cluster is set for etcd2/,
    );
  });

  it('keeps a valid discovery token, even one set in a drop-in', () => {
    const url = 'https://discovery.etcd.io/0123abc';
    const fromSection = planCluster({
      cloudConfigs: { central: etcd2Config('c', [`discovery: ${url}`]) },
    });
    const text = `#cloud-config
coreos:
  etcd2: {listen-client-urls: 'http://0.0.0.0:2379'}
  units:
    - name: etcd2.service
      drop-ins: [{name: 90-x.conf, content: "[Service]\\nEnvironment=ETCD_DISCOVERY=${url}"}]
`;
    const fromDropIn = planCluster({ cloudConfigs: { central: { file: 'd.yaml', text } } });

    for (const { plan, warnings } of [fromSection, fromDropIn]) {
      expect(plan.publicTokens).toEqual(['0123abc']);
      expect(plan.nodes[0]?.store).not.toHaveProperty('ETCD_DISCOVERY');
      expect(warnings).toEqual([]);
    }
  });

  it('falls back to discovery with a warning if `initial-cluster` lists hosts outside the cluster', () => {
    const initialCluster =
      'a=http://$private_ipv4:2380,b=http://192.0.2.5:2380,c=http://192.0.2.6:2380';
    const lines = ['name: a', `initial-cluster: ${initialCluster}`];
    const { plan, warnings } = planCluster({ cloudConfigs: { central: etcd2Config('c', lines) } });

    expect(storeSettings(plan)).toMatchObject([
      { ETCD_DISCOVERY: clusterDiscoveryUrl, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n1' },
      { ETCD_DISCOVERY: clusterDiscoveryUrl, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n2' },
      { ETCD_DISCOVERY: clusterDiscoveryUrl, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n3' },
    ]);
    expect(warnings).toEqual([
      'c.yaml:5 initial-cluster lists hosts that are not nodes of this cluster (192.0.2.5, 192.0.2.6): ' +
        "the nodes use this cluster's own discovery token instead",
      'c.yaml:4 every member would be named a: each uses the name of its node instead',
    ]);
  });

  it('keeps an `initial-cluster` that matches the nodes', () => {
    const lines = ['name: solo', 'initial-cluster: solo=http://$private_ipv4:2380'];
    const { plan, warnings } = planCluster({
      central: 1,
      cloudConfigs: { central: etcd2Config('c', lines) },
    });

    expect(plan.meeting).toEqual({ by: 'members', list: 'solo=http://127.7.0.1:2380' });
    expect(plan.nodes[0]?.store).not.toHaveProperty('ETCD_DISCOVERY');
    expect(warnings).toEqual([]);
  });

  it("resolves the node's hostname in `initial-cluster` to its address", () => {
    const lines = ['name: solo', 'initial-cluster: solo=http://core-1:2380'];
    const { text } = etcd2Config('c', lines);
    const central = { file: 'c.yaml', text: `${text}hostname: core-1\n` };
    const { plan, warnings } = planCluster({ central: 1, cloudConfigs: { central } });

    expect(plan.nodes[0]?.store).toMatchObject({
      ETCD_INITIAL_CLUSTER: 'solo=http://127.7.0.1:2380',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.1:2380',
    });
    expect(warnings).toEqual([]);
  });

  it("replaces an advertised address of another host with the node's address", () => {
    const lines = [
      'discovery: https://discovery.etcd.io/abc',
      'advertise-client-urls: http://192.0.2.9:2379,http://192.0.2.9:4001',
      'initial-advertise-peer-urls: http://<PEER_ADDRESS>:2380',
    ];
    const { plan, warnings } = planCluster({
      central: 1,
      cloudConfigs: { central: etcd2Config('c', lines) },
    });

    expect(plan.nodes[0]?.store).toMatchObject({
      ETCD_ADVERTISE_CLIENT_URLS: 'http://127.7.0.1:2379,http://127.7.0.1:4001',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.1:2380',
    });
    expect(warnings[0]).toBe(
      "c.yaml:5 192.0.2.9 is not the node's address: the node advertises its own address instead",
    );
    expect(warnings[1]).toMatch(/^c.yaml:6 <PEER_ADDRESS> is not/);
  });

  it.each([
    ['listen-client-urls', '0.0.0.0:2379', 'has no scheme', 'use http://0.0.0.0:2379'],
    [
      'listen-peer-urls',
      'http://$privat_ipv4:2380',
      'contains the unknown variable $privat_ipv4',
      /\$private/,
    ],
    ['advertise-client-urls', '$private_ipv4:2379', 'has no scheme', 'use http://127.7.0.1:2379'],
    ['listen-client-urls', 'http://a:2379, http://0.0.0.0', 'has no port', /:2379, or :2380/],
    ['initial-advertise-peer-urls', 'http://a:2380/v2', 'has a path', 'use http://a:2380'],
    ['listen-client-urls', 'tcp://0.0.0.0:2379', 'begins with tcp://', /supports only http/],
  ])(
    'rejects `%s` with the invalid value `%s`, and reports its line',
    (option, url, message, remedy) => {
      const central = etcd2Config('c', ['name: a', `${option}: ${url}`]);
      const expectedError: unknown = expect.objectContaining({
        code: 'E_CLOUD_CONFIG',
        message: expect.stringMatching(/^c\.yaml:5 /) as unknown,
        remedies: [
          typeof remedy === 'string' ? remedy : (expect.stringMatching(remedy) as unknown),
        ],
      });

      expect(() => planCluster({ cloudConfigs: { central } })).toThrow(expectedError);
      expect(() => planCluster({ cloudConfigs: { central } })).toThrow(message);
    },
  );

  it('defaults to listening on all addresses and advertising the node address', () => {
    const central = etcd2Config('c', ['discovery: https://discovery.etcd.io/abc']);
    const { plan } = planCluster({ central: 1, cloudConfigs: { central } });

    expect(plan.nodes[0]?.store).toEqual({
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379,http://0.0.0.0:4001',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380,http://0.0.0.0:7001',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.1:2380,http://127.7.0.1:7001',
    });
    expect(nodeUrls(plan.nodes[0]!).client).toEqual([
      'http://127.7.0.1:2379',
      'http://127.7.0.1:4001',
    ]);
  });

  it('runs a store even if it lists the `etcd2.service` unit without any etcd2 settings', () => {
    const text = '#cloud-config\ncoreos:\n  units: [{name: etcd2.service, command: start}]\n';
    const { plan } = planCluster({
      central: 1,
      cloudConfigs: { central: { file: 'c.yaml', text } },
    });

    expect(nodeUrls(plan.nodes[0]!).peer).toHaveLength(2);
    expect(plan.nodes[0]?.store).toMatchObject({ ETCD_DISCOVERY: clusterDiscoveryUrl });
  });

  it.each([
    [['proxy: on'], 'c.yaml:4 configures etcd2 as a proxy', '--cloud-config worker=c.yaml'],
    [
      ['initial-cluster: a=http://$private_ipv4:2380'],
      'c.yaml:4 lists only one member',
      '--central 1',
    ],
  ])(
    'rejects the etcd2 settings %j for three members, and suggests a remedy',
    (lines, message, remedy) => {
      const { plan } = planCluster({ cloudConfigs: { central: etcd2Config('c', lines) } });

      expect(() => checkCentralNodes(plan)).toThrow(
        expect.objectContaining({
          code: 'E_CLOUD_CONFIG',
          message: expect.stringContaining(message) as string,
          remedies: expect.arrayContaining([remedy]) as string[],
        }),
      );
    },
  );
});

describe('warnings about cloud-config entries that a boot will skip', () => {
  it.each([
    [
      'users: [{name: demo, coreos_ssh_import_github: someone}]',
      'c.yaml:5:22 these SSH keys are fetched at boot, which fails without network access; put the keys in ssh-authorized-keys',
    ],
    ['write_files: [{content: a}]', 'c.yaml:5:15 this file has no path'],
    [
      'write_files: [{path: /etc/, content: a}]',
      'c.yaml:5:22 "/etc/" is not a file path; use path: /DIR/NAME',
    ],
    [
      'manage_etc_hosts: all',
      'c.yaml:5:19 "all" is not a valid value for manage_etc_hosts; use localhost, or remove the key',
    ],
  ])('reports the entry `%s` once, with its location', (line, warning) => {
    const { text } = etcd2Config('c', ['discovery: https://discovery.etcd.io/abc']);
    const central = { file: 'c.yaml', text: `${text}${line}\n` };
    const { warnings } = planCluster({ central: 1, cloudConfigs: { central } });

    expect(warnings.filter((message) => message.startsWith('c.yaml:5'))).toEqual([warning]);
  });

  it('reports a unit name that contains a slash', () => {
    const { text } = etcd2Config('c', ['discovery: https://discovery.etcd.io/abc']);
    const central = { file: 'c.yaml', text: `${text}  units: [{name: a/b, command: start}]\n` };
    const { warnings } = planCluster({ central: 1, cloudConfigs: { central } });

    expect(warnings.filter((message) => message.startsWith('c.yaml:5'))).toEqual([
      'c.yaml:5:18 "a/b" is not a valid unit name, so the unit is skipped; use a file name without "/"',
    ]);
  });

  it('reports an invalid discovery URL in the etcd 0.4 section', () => {
    const text = '#cloud-config\ncoreos:\n  etcd:\n    discovery: x\n';
    const { warnings } = planCluster({
      central: 1,
      cloudConfigs: { central: { file: 'c.yaml', text } },
    });

    expect(warnings.filter((message) => message.startsWith('c.yaml:4'))).toEqual([
      "c.yaml:4 x is not a URL: the nodes use this cluster's own discovery token instead",
    ]);
  });
});

describe('a worker cloud-config', () => {
  const central = etcd2Config('c', ['discovery: https://discovery.etcd.io/abc']);
  const planWorker = (
    lines: readonly string[],
    baseConfigs: ClusterSpec['cloudConfigs'] = { central },
  ) => {
    const cloudConfigs = { ...baseConfigs, worker: etcd2Config('w', ['proxy: on', ...lines]) };
    const { plan, warnings } = planCluster({ central: 1, workers: 1, cloudConfigs });
    return { store: plan.nodes[1]?.store, warnings, plan };
  };
  const url = 'https://discovery.etcd.io/abc';

  it.each([
    [[], /^w.yaml:3 neither discovery nor initial-cluster/],
    [['discovery: https://discovery.etcd.io/<token>'], /^w.yaml:5 <token> was never filled in/],
    [
      ['discovery: https://discovery.etcd.io/other'],
      /^w.yaml:5 has a different discovery token than the central/,
    ],
    [
      ['initial-cluster: 6d8d9d92=http://192.0.2.7:2380'],
      /^w.yaml:5 initial-cluster lists hosts that are not nodes of this cluster \(192.0.2.7\)/,
    ],
  ])(
    "falls back to the central nodes' discovery URL with a warning, given the etcd2 settings %j",
    (lines, warning) => {
      const { store, warnings } = planWorker(lines);

      expect(store).toMatchObject({ ETCD_DISCOVERY: url });
      expect(warnings).toEqual([expect.stringMatching(warning)]);
    },
  );

  it('is unchanged if it already points to the central nodes', () => {
    for (const line of [`discovery: ${url}`, 'initial-cluster: n1=http://127.7.0.1:2380']) {
      const { store, warnings } = planWorker([line]);

      expect(store).not.toHaveProperty('ETCD_DISCOVERY');
      expect(warnings).toEqual([]);
    }
  });

  it('gives built-in workers the discovery URL of a custom central cloud-config', () => {
    const { plan, warnings } = planCluster({ central: 1, workers: 1, cloudConfigs: { central } });

    expect(plan.nodes[1]?.store).toEqual({ ETCD_DISCOVERY: url });
    expect(warnings).toEqual([]);
    expect(planAddedNode(plan, 'worker').store).toEqual({ ETCD_DISCOVERY: url });
  });

  it("uses the cluster's discovery URL without a warning if the central cloud-config is built in", () => {
    const { store, warnings } = planWorker([`discovery: ${url}`], {});

    expect(store).toMatchObject({ ETCD_DISCOVERY: clusterDiscoveryUrl });
    expect(warnings).toEqual([]);
  });

  it("uses the central nodes' `initial-cluster` if they have one", () => {
    const singleMember = etcd2Config('c', ['name: a', 'initial-cluster: a=http://localhost:2380']);
    const { store } = planWorker([`discovery: ${url}`], { central: singleMember });

    expect(store).toMatchObject({
      ETCD_DISCOVERY: '',
      ETCD_INITIAL_CLUSTER: 'a=http://127.7.0.1:2380',
    });
  });
});
