// Tests the settings that a plan adds to real-world cloud-configs so that the members find each other.
import { describe, expect, it } from 'vitest';
import { checkCentralNodes } from '../../../src/model/make-plan/central-check.js';
import { nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { makePlan, planAddedNode } from '../../../src/model/make-plan/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';

const given = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };
const own = 'http://127.0.0.1:4000/tok';
const file = (name: string, lines: readonly string[]): { file: string; text: string } => ({
  file: `${name}.yaml`,
  text: ['#cloud-config', 'coreos:', '  etcd2:', ...lines.map((line) => `    ${line}`), ''].join(
    '\n',
  ),
});

function planned(change: Partial<ClusterSpec>): {
  readonly plan: ClusterPlan;
  readonly said: readonly string[];
} {
  const { plan, warnings } = makePlan(
    { name: 'x', central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false, ...change },
    given,
  );
  return { plan, said: warnings.map(({ text }) => text) };
}

const storesOf = ({ nodes }: ClusterPlan): unknown => nodes.map(({ store }) => store);

describe('a central cloud-config', () => {
  it.each([
    ['https://discovery.etcd.io/<token>', '<token> was never filled in'],
    ['TOKEN', 'TOKEN was never filled in'],
    ['https://discovery.etcd.io/', 'the URL has no token'],
    [
      'https://discovery.etcd.io/new?size=3',
      'this URL creates tokens: use the URL that it returns',
    ],
  ])('whose discovery is %s gets a token of the cluster, and its line is told', (url, flaw) => {
    const central = file('c', [`discovery: ${url}`, 'listen-client-urls: http://0.0.0.0:2379']);
    const { plan, said } = planned({ cloudConfigs: { central } });

    expect(plan.nodes.map(({ store }) => store?.['ETCD_DISCOVERY'])).toEqual([own, own, own]);
    expect(plan.publicTokens).toEqual([]);
    expect(said).toEqual([
      `c.yaml:4 ${flaw}: the nodes use this cluster's own discovery token instead`,
    ]);
  });

  it('without a way to other members gets one; the comment that was its discovery is told', () => {
    const lines = ['name: a', '# discovery: https://discovery.etcd.io/<token>'];
    const { plan, said } = planned({ central: 1, cloudConfigs: { central: file('c', lines) } });

    expect(plan.nodes[0]?.store).toMatchObject({ ETCD_DISCOVERY: own });
    expect(said.join()).toMatch(/^c.yaml:5 neither discovery nor initial-cluster is set for etcd2/);
  });

  it('with a token of its own keeps it, also one that a drop-in sets', () => {
    const url = 'https://discovery.etcd.io/0123abc';
    const inSection = planned({ cloudConfigs: { central: file('c', [`discovery: ${url}`]) } });
    const text = `#cloud-config
coreos:
  etcd2: {listen-client-urls: 'http://0.0.0.0:2379'}
  units:
    - name: etcd2.service
      drop-ins: [{name: 90-x.conf, content: "[Service]\\nEnvironment=ETCD_DISCOVERY=${url}"}]
`;
    const inDropIn = planned({ cloudConfigs: { central: { file: 'd.yaml', text } } });

    for (const { plan, said } of [inSection, inDropIn]) {
      expect(plan.publicTokens).toEqual(['0123abc']);
      expect(plan.nodes[0]?.store).not.toHaveProperty('ETCD_DISCOVERY');
      expect(said).toEqual([]);
    }
  });

  it('that names machines elsewhere is told so, and its nodes find each other all the same', () => {
    const list = 'a=http://$private_ipv4:2380,b=http://192.0.2.5:2380,c=http://192.0.2.6:2380';
    const lines = ['name: a', `initial-cluster: ${list}`];
    const { plan, said } = planned({ cloudConfigs: { central: file('c', lines) } });

    expect(storesOf(plan)).toMatchObject([
      { ETCD_DISCOVERY: own, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n1' },
      { ETCD_DISCOVERY: own, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n2' },
      { ETCD_DISCOVERY: own, ETCD_INITIAL_CLUSTER: '', ETCD_NAME: 'n3' },
    ]);
    expect(said).toEqual([
      'c.yaml:5 initial-cluster lists hosts that are not nodes of this cluster (192.0.2.5, 192.0.2.6): ' +
        "the nodes use this cluster's own discovery token instead",
      'c.yaml:4 every member would be named a: each uses the name of its node instead',
    ]);
  });

  it('whose list fits the nodes is used as it is', () => {
    const lines = ['name: solo', 'initial-cluster: solo=http://$private_ipv4:2380'];
    const { plan, said } = planned({ central: 1, cloudConfigs: { central: file('c', lines) } });

    expect(plan.meeting).toEqual({ by: 'members', list: 'solo=http://127.7.0.1:2380' });
    expect(plan.nodes[0]?.store).not.toHaveProperty('ETCD_DISCOVERY');
    expect(said).toEqual([]);
  });

  it('that lists itself by its host name finds itself', () => {
    const lines = ['name: solo', 'initial-cluster: solo=http://core-1:2380'];
    const { text } = file('c', lines);
    const central = { file: 'c.yaml', text: `${text}hostname: core-1\n` };
    const { plan, said } = planned({ central: 1, cloudConfigs: { central } });

    expect(plan.nodes[0]?.store).toMatchObject({
      ETCD_INITIAL_CLUSTER: 'solo=http://127.7.0.1:2380',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.1:2380',
    });
    expect(said).toEqual([]);
  });

  it('that tells the others the address of another machine tells them its own', () => {
    const lines = [
      'discovery: https://discovery.etcd.io/abc',
      'advertise-client-urls: http://192.0.2.9:2379,http://192.0.2.9:4001',
      'initial-advertise-peer-urls: http://<PEER_ADDRESS>:2380',
    ];
    const { plan, said } = planned({ central: 1, cloudConfigs: { central: file('c', lines) } });

    expect(plan.nodes[0]?.store).toMatchObject({
      ETCD_ADVERTISE_CLIENT_URLS: 'http://127.7.0.1:2379,http://127.7.0.1:4001',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.1:2380',
    });
    expect(said[0]).toBe(
      "c.yaml:5 192.0.2.9 is not the node's address: the node advertises its own address instead",
    );
    expect(said[1]).toMatch(/^c.yaml:6 <PEER_ADDRESS> is not/);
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
  ])('with %s: %s is refused with its line', (option, url, why, cure) => {
    const central = file('c', ['name: a', `${option}: ${url}`]);
    const refused: unknown = expect.objectContaining({
      code: 'E_CLOUD_CONFIG',
      message: expect.stringMatching(/^c\.yaml:5 /) as unknown,
      remedies: [typeof cure === 'string' ? cure : (expect.stringMatching(cure) as unknown)],
    });

    expect(() => planned({ cloudConfigs: { central } })).toThrow(refused);
    expect(() => planned({ cloudConfigs: { central } })).toThrow(why);
  });

  it('that leaves its URLs out listens where the node is', () => {
    const central = file('c', ['discovery: https://discovery.etcd.io/abc']);
    const { plan } = planned({ central: 1, cloudConfigs: { central } });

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

  it('that has no section and starts the store by its unit has a store', () => {
    const text = '#cloud-config\ncoreos:\n  units: [{name: etcd2.service, command: start}]\n';
    const { plan } = planned({ central: 1, cloudConfigs: { central: { file: 'c.yaml', text } } });

    expect(nodeUrls(plan.nodes[0]!).peer).toHaveLength(2);
    expect(plan.nodes[0]?.store).toMatchObject({ ETCD_DISCOVERY: own });
  });

  it.each([
    [['proxy: on'], 'c.yaml:4 configures etcd2 as a proxy', '--cloud-config worker=c.yaml'],
    [
      ['initial-cluster: a=http://$private_ipv4:2380'],
      'c.yaml:4 lists only one member',
      '--central 1',
    ],
  ])('with %j is refused for three nodes, with its line and a cure', (lines, message, cure) => {
    const { plan } = planned({ cloudConfigs: { central: file('c', lines) } });

    expect(() => checkCentralNodes(plan)).toThrow(
      expect.objectContaining({
        code: 'E_CLOUD_CONFIG',
        message: expect.stringContaining(message) as string,
        remedies: expect.arrayContaining([cure]) as string[],
      }),
    );
  });
});

describe('what a boot will leave out is told before it, once and with its place:', () => {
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
  ])('%s', (line, warning) => {
    const { text } = file('c', ['discovery: https://discovery.etcd.io/abc']);
    const central = { file: 'c.yaml', text: `${text}${line}\n` };
    const { said } = planned({ central: 1, cloudConfigs: { central } });

    expect(said.filter((one) => one.startsWith('c.yaml:5'))).toEqual([warning]);
  });

  it('a unit whose name leads out of its folder', () => {
    const { text } = file('c', ['discovery: https://discovery.etcd.io/abc']);
    const central = { file: 'c.yaml', text: `${text}  units: [{name: a/b, command: start}]\n` };
    const { said } = planned({ central: 1, cloudConfigs: { central } });

    expect(said.filter((one) => one.startsWith('c.yaml:5'))).toEqual([
      'c.yaml:5:18 "a/b" is not a valid unit name, so the unit is skipped; use a file name without "/"',
    ]);
  });

  it('a discovery URL of etcd 0.4 that is none', () => {
    const text = '#cloud-config\ncoreos:\n  etcd:\n    discovery: x\n';
    const { said } = planned({ central: 1, cloudConfigs: { central: { file: 'c.yaml', text } } });

    expect(said.filter((one) => one.startsWith('c.yaml:4'))).toEqual([
      "c.yaml:4 x is not a URL: the nodes use this cluster's own discovery token instead",
    ]);
  });
});

describe('a worker', () => {
  const central = file('c', ['discovery: https://discovery.etcd.io/abc']);
  const workerOf = (lines: readonly string[], more: ClusterSpec['cloudConfigs'] = { central }) => {
    const cloudConfigs = { ...more, worker: file('w', ['proxy: on', ...lines]) };
    const { plan, said } = planned({ central: 1, workers: 1, cloudConfigs });
    return { store: plan.nodes[1]?.store, said, plan };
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
  ])('with %j follows the central nodes of its cluster', (lines, word) => {
    const { store, said } = workerOf(lines);

    expect(store).toMatchObject({ ETCD_DISCOVERY: url });
    expect(said).toEqual([expect.stringMatching(word)]);
  });

  it('that names central nodes, or their token, is left alone', () => {
    for (const line of [`discovery: ${url}`, 'initial-cluster: n1=http://127.7.0.1:2380']) {
      const { store, said } = workerOf([line]);

      expect(store).not.toHaveProperty('ETCD_DISCOVERY');
      expect(said).toEqual([]);
    }
  });

  it('of the built-in file follows central nodes that have a file, without a word', () => {
    const { plan, said } = planned({ central: 1, workers: 1, cloudConfigs: { central } });

    expect(plan.nodes[1]?.store).toEqual({ ETCD_DISCOVERY: url });
    expect(said).toEqual([]);
    expect(planAddedNode(plan, 'worker').store).toEqual({ ETCD_DISCOVERY: url });
  });

  it('with a token of its own follows central nodes of the built-in file, without a word', () => {
    const { store, said } = workerOf([`discovery: ${url}`], {});

    expect(store).toMatchObject({ ETCD_DISCOVERY: own });
    expect(said).toEqual([]);
  });

  it('is given the list where the central nodes have one', () => {
    const alone = file('c', ['name: a', 'initial-cluster: a=http://localhost:2380']);
    const { store } = workerOf([`discovery: ${url}`], { central: alone });

    expect(store).toMatchObject({
      ETCD_DISCOVERY: '',
      ETCD_INITIAL_CLUSTER: 'a=http://127.7.0.1:2380',
    });
  });
});
