// Tests cloud-configs that are given for a single node: at the boot, at a later `up`, and when a
// node is added or replaced.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readCloudConfig } from '../../../src/model/plan/cloud-config.js';
import type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
} from '../../../src/model/plan/cluster-plan.js';
import { inferNodeCounts } from '../../../src/model/plan/node-slots.js';
import { prepareAddedNode } from '../../../src/model/planner/added-node.js';
import { checkCentralNodes } from '../../../src/model/planner/check-central-nodes.js';
import { checkCloudConfigTargets } from '../../../src/model/planner/check-spec.js';
import {
  clusterExistsError,
  listChangedFileWarnings,
  listDifferences,
} from '../../../src/model/planner/differences.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import { reloadNodeConfig, withCloudConfigs } from '../../../src/model/planner/reload.js';
import { formatUpCommand, planToSpec } from '../../../src/model/planner/up-command.js';
import { replaceNodeCommand } from '../../../src/model/status/missing-nodes.js';
import { storeVariables } from '../../../src/model/store-settings/store-settings.js';
import { nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { catchClusterError } from '../../support/cluster-error.js';

type Files = ClusterSpec['cloudConfigs'];

const file = (name: string, body = `# ${name}`): CloudConfigFile => ({
  file: `${name}.yaml`,
  path: `/repo/${name}.yaml`,
  text: `#cloud-config\n${body}\n`,
});
const [front, back, other] = [file('front'), file('back'), file('other')];
const staticList = 'a=http://core-a:2380,b=http://core-b:2380,c=http://core-c:2380';
const member = (name: string, setting = `initial-cluster: "${staticList}"`): CloudConfigFile =>
  file(name, `hostname: core-${name}\ncoreos: {etcd2: {name: ${name}, ${setting}}}`);
const machines = { n1: member('a'), n2: member('b'), n3: member('c') };

const createSpec = (cloudConfigs: Files, spec: Partial<ClusterSpec> = {}): ClusterSpec => ({
  name: 'x',
  central: 3,
  workers: 2,
  ignoreUnknown: false,
  cloudConfigs,
  ...spec,
});
function boot(...args: Parameters<typeof createSpec>) {
  const allocation = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
  const { plan, warnings } = makePlan(createSpec(...args), allocation);
  return { plan, warnings: warnings.map(({ text }) => text) };
}
const workerFiles = ({ nodes }: ClusterPlan): readonly string[] =>
  nodes.filter(({ role }) => role === 'worker').map(({ cloudConfig }) => cloudConfig.file);
const without = (plan: ClusterPlan, name: string): ClusterPlan => ({
  ...plan,
  nodes: plan.nodes.filter((node) => node.name !== name),
});

function writeTempFile(body: string): {
  readonly saved: CloudConfigFile;
  readonly edit: (body: string) => void;
} {
  const dir = mkdtempSync(join(tmpdir(), 'corral-node-files-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'own.yaml');
  const edit = (text: string): void => writeFileSync(path, `#cloud-config\n${text}\n`);
  edit(body);
  return { saved: readCloudConfig('own.yaml', path), edit };
}

describe('a new cluster', () => {
  it("gives a node its own file, and the others their role's", () => {
    const { plan } = boot({ worker: front, w2: back }, { workers: 3 });

    expect(workerFiles(plan)).toEqual(['front.yaml', 'back.yaml', 'front.yaml']);
  });

  it('boots from a static member list that names the machines by their hostnames', () => {
    const { plan, warnings } = boot(machines);

    expect(plan.nodes.map(({ name }) => name).join(' ')).toBe('core-a core-b core-c w1 w2');
    expect([plan.meeting.by, warnings]).toEqual(['members', []]);
  });

  it('names each file whose way of finding the members is replaced', () => {
    const { warnings } = boot({
      ...machines,
      n3: member('c', 'discovery: "https://discovery.etcd.io/abc"'),
    });

    expect(warnings).toEqual([
      expect.stringMatching(/^a.yaml:3 lists all central nodes .*, but c.yaml does not/),
      expect.stringMatching(/^b.yaml:3 .* uses the discovery token of core-a instead$/),
      expect.stringMatching(/^c.yaml:3 has a different discovery token than core-a/),
    ]);
  });

  it("listens on the node's address where the file has that of its real machine", () => {
    const urls =
      'advertise-client-urls: "http://10.0.1.5:2379", listen-client-urls: "http://10.0.1.5:2379"';
    const { plan, warnings } = boot({ n2: member('b', urls) });

    expect(plan.nodes.map((node) => nodeUrls(node).client)[1]).toEqual(['http://127.7.0.2:2379']);
    expect(warnings).toContainEqual(expect.stringContaining('listens on its own address instead'));
  });

  it('gives all members the same defaults', () => {
    const members = boot({ n2: member('b') }).plan.nodes.slice(0, 3);

    expect(members.map((node) => storeVariables(node)?.get('ETCD_DEFAULTS'))).toEqual(
      Array(3).fill('3.6'),
    );
  });

  it('rejects a member that lists only itself', () => {
    const { plan } = boot({ n1: member('a', 'initial-cluster: "a=http://core-a:2380"') });

    expect(() => checkCentralNodes(plan)).toThrow('so core-a would form a separate cluster');
  });

  it('rejects members whose cluster tokens differ, unless discovery replaces them', () => {
    const withToken = (name: string, token: string): CloudConfigFile =>
      member(name, `initial-cluster: "${staticList}", initial-cluster-token: ${token}`);
    const check = (files: Files) => () => checkCentralNodes(boot(files).plan);

    expect(check({ ...machines, n3: withToken('c', 'blue') })).toThrow(
      'c.yaml:3 has initial-cluster-token "blue", but a.yaml:3 has "etcd-cluster"',
    );
    expect(check({ ...machines, n3: withToken('c', 'etcd-cluster') })).not.toThrow();
    expect(check({ n1: withToken('a', 'red'), n2: withToken('b', 'blue') })).not.toThrow();
  });

  it('rejects members of which only some use discovery-srv, unless it is redirected', () => {
    const files = { ...machines, n1: member('a', 'discovery-srv: example.test') };

    expect(() => checkCentralNodes(boot(files, { outsideEtcd: 'keep' }).plan)).toThrow(
      'a.yaml:3 uses discovery-srv, but b.yaml does not',
    );
    expect(() => checkCentralNodes(boot(files).plan)).not.toThrow();
  });

  it("allows a hostname in a role's file only if one node uses the file", () => {
    const worker = file('named', 'hostname: web');

    expect(boot({ worker, w1: back }).plan.nodes.at(-1)?.name).toBe('web');
    expect(catchClusterError(() => boot({ worker })).remedies).toContain(
      'give the file to one node: --cloud-config w1=named.yaml',
    );
  });

  it('rejects a file for a node that it does not have', () => {
    expect(catchClusterError(() => boot({ w4: back }))).toMatchObject({
      message: 'back.yaml is for w4, but "x" has no such node: its workers are w1 w2',
      remedies: ['--workers 4', expect.any(String)],
    });
    expect(() => boot({ w0: back })).toThrow('cloudConfigs.w0: not a role or a node');
  });

  it('infers counts from files that continue the default nodes without a gap', () => {
    const counts = inferNodeCounts({ central: 3, workers: 2 }, { n4: back, n5: back, w4: back });

    expect(counts).toEqual({ central: 5, workers: 2 });
  });
});

describe('an existing cluster', () => {
  const { plan } = boot({ worker: front, w1: back }, { workers: 3 });
  const spec = (files: Files): ClusterSpec =>
    createSpec({ worker: front, ...files }, { workers: 3 });

  it('does not differ if the files of its nodes are repeated or omitted', () => {
    expect(listDifferences(spec({ w1: back }), plan)).toEqual([]);
    expect(listDifferences(spec({}), plan)).toEqual([]);
  });

  it.each([0, 1])("reports and stores a role's file that none of %i workers uses", (workers) => {
    const booted = boot(workers === 0 ? {} : { w1: back }, { workers }).plan;
    const request = (worker: CloudConfigFile): ClusterSpec => createSpec({ worker }, { workers });
    const stored = withCloudConfigs(booted, request(front)).plan;

    expect(listDifferences(request(front), booted)).toEqual([
      expect.stringMatching(/^worker cloud-config: .+ -> front.yaml$/),
    ]);
    expect(clusterExistsError(request(front), booted, true).remedies[0]).toBe(
      'corral stop x && corral up x --cloud-config worker=front.yaml',
    );
    expect(listDifferences(request(front), booted, false)).toEqual([]);
    expect(stored.roleCloudConfigs?.worker).toEqual(front);
    expect(listDifferences(request(front), stored)).toEqual([]);
    expect(listDifferences(request(file('front', '# edited')), stored)).toEqual([]);
    expect(listDifferences(request(other), stored)).toEqual([
      'worker cloud-config: front.yaml -> other.yaml',
    ]);
  });

  it("keeps a node's own file when its role gets another", () => {
    const changed = withCloudConfigs(plan, spec({ worker: other })).plan;

    expect(workerFiles(changed)).toEqual(['back.yaml', 'other.yaml', 'other.yaml']);
  });

  it('gives a stopped node a file of its own, which may set a hostname', () => {
    const changed = withCloudConfigs(plan, spec({ w2: file('named', 'hostname: web') })).plan;

    expect(workerFiles(withCloudConfigs(changed, spec({})).plan)).toEqual([
      'back.yaml',
      'named.yaml',
      'front.yaml',
    ]);
    expect(() => withCloudConfigs(changed, spec({ w3: file('second', 'hostname: web') }))).toThrow(
      'second.yaml:2 sets hostname: web, but another node has that name',
    );
  });

  it('suggests commands that apply all new files and keep the others', () => {
    const files = '--cloud-config w2=other.yaml --cloud-config w3=back.yaml';
    const { remedies } = clusterExistsError(spec({ w2: other, w3: back }), plan, true);

    expect(remedies.slice(0, 2)).toEqual([
      `corral stop x && corral up x ${files}`,
      `corral up x --recreate --workers 3 --cloud-config worker=front.yaml --cloud-config w1=/repo/back.yaml ${files}  # deletes its data`,
    ]);
  });

  it('suggests adding a missing node with its file', () => {
    const { remedies } = clusterExistsError({ ...spec({ w4: other }), workers: 4 }, plan, true);

    expect(remedies[0]).toBe('corral node add --role worker --cloud-config other.yaml -n x');
  });

  it('addresses a node by its slot after a removal, and closes the gap in a new cluster', () => {
    const smaller = without(boot({ w3: back }, { workers: 3 }).plan, 'w1');

    expect(() => checkCloudConfigTargets(createSpec({ w3: back }), smaller.nodes)).not.toThrow();
    expect(formatUpCommand(planToSpec(smaller))).toBe(
      'corral up x --runtime process --cloud-config w2=/repo/back.yaml',
    );
  });

  it("reports and reloads an edit of a node's own file", () => {
    const { saved, edit } = writeTempFile('hostname: web');
    const booted = boot({ w2: saved }).plan;
    edit('hostname: web\n# edited');
    const reloaded = booted.nodes.map((node) => reloadNodeConfig(booted, node)).at(-1);

    expect(listChangedFileWarnings(createSpec({}), booted)).toEqual([
      'web cloud-config: own.yaml has changed since web started: corral node restart web -n x',
    ]);
    expect([reloaded?.warnings, reloaded?.node.cloudConfig.text]).toEqual([
      [],
      expect.stringContaining('# edited'),
    ]);
  });

  it('replaces a node with one that has the same file', () => {
    const own = file('my own', 'unknown: 1');
    const { nodes } = boot({ w2: own }, { ignoreUnknown: true }).plan;

    expect(nodes.map((node) => replaceNodeCommand(node, 'default')).at(-1)).toBe(
      "corral node rm w2 && corral node add --role worker --cloud-config '/repo/my own.yaml' --ignore-unknown",
    );
  });
});

describe('an added node', () => {
  it.for<[string, Files, string]>([
    ['another node uses it', { worker: front, w1: back }, 'front.yaml'],
    ['no node uses it', { worker: front, w1: back, w2: back }, 'front.yaml'],
    ['it is built in', { w1: back, w2: back }, 'built-in worker.yaml'],
  ])("gets its role's file if %s", ([, files, expected]) => {
    expect(prepareAddedNode(boot(files).plan, 'worker').node.cloudConfig.file).toBe(expected);
  });

  it("validates the current text of a role's file that no node uses", () => {
    const { saved, edit } = writeTempFile('hostname: [');
    const { plan } = boot({ worker: saved }, { workers: 0 });

    expect(() => prepareAddedNode(plan, 'worker')).toThrow(/^own.yaml:/);
    edit('hostname: web');
    expect(prepareAddedNode(plan, 'worker').node.name).toBe('web');
  });

  it('does not take the address of a renamed node', () => {
    const request = { cloudConfig: member('d'), ignoreUnknown: false };

    expect(prepareAddedNode(boot(machines).plan, 'central', request).node).toMatchObject({
      name: 'core-d',
      address: '127.7.0.4',
    });
  });

  it.for([
    ['hostnam: a', 'unrecognized key'],
    ['hostname: w1\ncoreos: {etcd2: {name: d}}', 'another node has that name'],
    ['hostname: ../d', 'not a valid node name'],
    ['hostname: d', 'has no settings under coreos.etcd2'],
    ['coreos: {etcd2: {proxy: on}}', 'configures etcd2 as a proxy'],
    ['coreos: {etcd2: {name: b}}', 'the member on core-b is already named b'],
    [
      'coreos: {etcd2: {listen-peer-urls: "http://10.0.1.5:2380", initial-advertise-peer-urls: "http://n4:2380"}}',
      "is not the node's address",
    ],
  ] as const)('rejects a central file with %j', ([body, message]) => {
    const request = { cloudConfig: file('new', body), ignoreUnknown: false };

    expect(() => prepareAddedNode(boot(machines).plan, 'central', request)).toThrow(message);
  });
});
