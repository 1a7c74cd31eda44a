// Decides which tests, simulations and checks are relevant to a set of changed files.
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { listPackageDirs, root } from '../build/package-dirs.js';

/**
 * @typedef {object} Step
 * @property {string} name
 * @property {readonly string[]} args Node's arguments, relative to the repository
 *
 * @typedef {object} Rule What to run if a changed source file matches `pattern`. All matching rules apply.
 * @property {RegExp} pattern matches the path below `packages/`
 * @property {readonly string[]} [tests] the tests of other packages that run this code, below `packages/`
 * @property {Readonly<Record<string, number>>} [seeds] the number of the simulator's seeds, by profile
 * @property {boolean} [needsSearch] whether the search of the Raft core runs
 * @property {boolean} [needsCheck]
 * @property {readonly string[]} [failover] files in e2e/tests/failover
 *
 * @typedef {object} FeatureRule The tests for code that the check of etcd and the failover tests may never execute.
 * @property {RegExp} pattern matches the path below `packages/`
 * @property {readonly string[]} tests files of the gate or the slow tier, relative to the repository
 * @property {readonly string[]} [checkedOn] the runtimes on which the check does execute this code. On the others, no `Rule` applies to it.
 */

const simulator = 'packages/testing/sim/bin/corral-sim.js';

/**
 * The seeds start at 1, so a busy machine tests as much as an idle one. Few of the bugs of corral-mutants
 * need more than 150 seeds. A seed of `v3` takes several times as long.
 * Four failover files run side by side, so a fifth adds much more time than the fourth.
 *
 * @type {readonly Rule[]}
 */
export const rules = [
  {
    pattern: /^(kv-raft|proxy|kit|etcd\/[^/]+|harness\/(check|cluster|history-checker))\//,
    needsCheck: true,
  },
  { pattern: /^(etcd\/raft|testing\/sim)\//, needsSearch: true },
  {
    pattern: /^etcd\/raft\//,
    tests: ['kv-raft/test/member/'],
    seeds: { swarm: 150, v3: 10 },
    failover: ['elections', 'logs', 'snapshots', 'aimed-sequences'],
  },
  {
    pattern: /^etcd\/(mvcc|v3-protocol|grpc)\//,
    tests: [
      'kv-raft/test/api/v3/',
      'kv-raft/test/member/state/',
      'kv-raft/test/disk/v3-format.test.ts',
    ],
    failover: ['transactions', 'compaction', 'snapshot-state'],
  },
  { pattern: /^etcd\/(mvcc|v3-protocol)\/|^kv-raft\/src\/api\/v3\//, seeds: { v3: 40 } },
  {
    pattern: /^etcd\/v2-store\//,
    tests: ['etcd/mvcc/', 'kv-raft/test/api/v2/keys/', 'kv-raft/test/member/state/'],
    seeds: { swarm: 150 },
    failover: ['transactions', 'ttls', 'watches', 'snapshot-state'],
  },
  { pattern: /^(kv-raft|kit|testing\/sim)\//, seeds: { swarm: 150, v3: 20 } },
  { pattern: /^(kv-raft|kit|harness\/(check|cluster))\//, failover: ['aimed-sequences'] },
  { pattern: /^kv-raft\/src\/(member\/raft|peer)\//, failover: ['elections', 'logs'] },
  { pattern: /^kv-raft\/src\/(member\/(requests|state)|api)\//, failover: ['transactions'] },
  { pattern: /^kv-raft\/src\/(disk\/|member\/raft\/(raft-host|save))/, failover: ['durability'] },
  { pattern: /^kv-raft\/src\/disk\//, seeds: { disk: 40 } },
  {
    pattern: /^(kv-raft|etcd\/mvcc)\/.*(snapshot|disk\/|machine|applier|sessions)/,
    failover: ['snapshots', 'snapshot-state', 'snapshot-sequences'],
  },
  {
    pattern:
      /^(kv-raft|etcd\/mvcc)\/.*(watch(?!dog)|revision-log|send-queue|leader-monitor|compact)/,
    failover: ['watches', 'compaction'],
  },
  {
    pattern: /^(kv-raft|etcd\/mvcc)\/.*(lease|leader-requester|housekeeping|v[23]-machine|v3-api)/,
    failover: ['leases', 'ttls'],
  },
  { pattern: /^kv-raft\/.*(bootstrap\/|membership\/|\/members)/, failover: ['membership'] },
  { pattern: /^proxy\//, failover: ['proxies', 'aimed-sequences', 'watches'] },
  {
    pattern: /^etcd\/(server-kit|etcd-client)\//,
    tests: ['proxy/', 'kv-raft/test/bootstrap/'],
    failover: ['proxies', 'discovery'],
  },
  { pattern: /^discovery-service\//, failover: ['discovery'] },
  { pattern: /^(cloudinit|coreos\/units)\//, failover: ['cloud-config', 'article'] },
  {
    pattern: /^coreos\/fleet\//,
    seeds: { fleet: 10 },
    failover: ['fleet-machines', 'fleet-links', 'production'],
  },
  { pattern: /^coreos\/locksmith\//, failover: ['locksmith'] },
  { pattern: /^coreos\/flannel\//, failover: ['flannel', 'production'] },
];

const commandTests = 'packages/cli/test/commands';
const composeTest = `${commandTests}/compose.gate.test.ts`;
const serviceTests = ['client', 'units'].map(
  (name) => `${commandTests}/check-${name}.gate.test.ts`,
);

/** @type {readonly FeatureRule[]} */
export const featureRules = [
  { pattern: /^(harness\/cluster|cli)\/src\/.*\bcompose\b/, tests: [composeTest] },
  {
    pattern: /^harness\/cluster\/src\/.*(layer|image-sharer|removal-plan|partial-export)/,
    tests: [`${commandTests}/shared-layers.slow.test.ts`, composeTest],
  },
  {
    pattern: /^harness\/cluster\/src\/nodes\/docker\//,
    tests: ['e2e/tests/harness/containers.gate.test.ts'],
    checkedOn: ['docker'],
  },
  {
    pattern:
      /^harness\/check\/src\/(service\/|workload\/service-)|^cli\/src\/(commands\/check|render)\/service-/,
    tests: [
      'packages/harness/check/test/service/client-program.isolated.gate.test.ts',
      ...serviceTests,
    ],
  },
  {
    pattern: /^harness\/cluster\/src\/client\/services\//,
    tests: [...serviceTests, 'e2e/tests/harness/service-helpers.test.ts'],
  },
  {
    pattern: /^harness\/check\/src\/engine\//,
    tests: serviceTests,
    checkedOn: ['process', 'docker'],
  },
];

/** Files of the node image that count as sources of a component, with the path that the rules see. */
const nodeScripts = new Map([
  ['docker/node/usr/lib/corral/compose', 'harness/cluster/src/client/compose'],
]);

const failoverDir = 'e2e/tests/failover';
const testScript = 'tools/testing/test.js';
const corral = 'packages/cli/bin/corral.js';

/**
 * Returns all source files of a component, so that naming it selects everything that is related to it.
 *
 * @param {string} name
 */
export function listComponentFiles(name) {
  const dirs = listPackageDirs();
  const dir = dirs.find((path) => basename(path) === name);
  const names = dirs.map((path) => basename(path)).sort();
  if (dir === undefined)
    throw new Error(`no component "${name}". Choose from: ${names.join(', ')}`);
  const files = readdirSync(join(root, dir, 'src'), { recursive: true, encoding: 'utf8' });
  return files.map((file) => `${dir}/src/${file}`);
}

/**
 * Returns the steps, cheapest first, and a description of what they leave out. There are no steps if no
 * path belongs to a component or is a failover test.
 *
 * @param {readonly string[]} paths the changed files
 * @param {{ readonly seed: number, readonly runtime: string, readonly jobs: number }} options
 */
export function makePlan(paths, { seed, runtime, jobs }) {
  const codePaths = paths.filter((path) => !path.endsWith('.md'));
  const dirs = listPackageDirs().filter((dir) => codePaths.some((path) => isIn(dir, path)));
  const sources = codePaths
    .filter((path) => dirs.some((dir) => isIn(dir, path) && !isIn(`${dir}/test`, path)))
    .map((path) => path.slice('packages/'.length))
    .concat(codePaths.flatMap((path) => nodeScripts.get(path) ?? []));
  const features = featureRules.filter(({ pattern }) => sources.some((path) => pattern.test(path)));
  const checkedSources = sources.filter((path) =>
    features.every(
      ({ pattern, checkedOn = [] }) => !pattern.test(path) || checkedOn.includes(runtime),
    ),
  );
  const matches = rules.filter(({ pattern }) => checkedSources.some((path) => pattern.test(path)));

  const ownTests = dirs.map((dir) => `${dir}/`);
  const dependentTests = [...new Set(matches.flatMap(({ tests = [] }) => tests))]
    .map((path) => `packages/${path}`)
    .filter((path) => !dirs.some((dir) => isIn(dir, path)));
  /** @type {Map<string, number>} */
  const seedCounts = new Map();
  for (const [profile, count] of matches.flatMap(({ seeds = {} }) => Object.entries(seeds)))
    seedCounts.set(profile, Math.max(count, seedCounts.get(profile) ?? 0));
  const needsCheck = matches.some((rule) => rule.needsCheck === true);
  const relatedNames = new Set(matches.flatMap(({ failover = [] }) => failover));
  const allFailover = readdirSync(join(root, failoverDir))
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `${failoverDir}/${file}`);
  const failover = allFailover.filter(
    (path) => relatedNames.has(toTestName(path)) || paths.includes(path),
  );

  /** @type {Step[]} */
  const steps = [];
  /** @param {string} name @param {string} tier @param {readonly string[]} files */
  const addTests = (name, tier, files) => {
    if (files.length > 0) steps.push({ name, args: [testScript, tier, '--bail=1', ...files] });
  };
  addTests('unit tests', 'unit', ownTests);
  addTests('unit tests of dependents', 'unit', dependentTests);
  if (matches.some((rule) => rule.needsSearch === true))
    steps.push({ name: 'Raft search', args: [simulator, 'search', '--seeds', '1..10000'] });
  for (const [profile, count] of seedCounts) {
    const options = ['--profile', profile, '--seeds', `1..${count}`, '--jobs', String(jobs)];
    steps.push({ name: `simulator (${profile})`, args: [simulator, ...options] });
  }
  // The check would otherwise boot the image of an earlier build.
  if (needsCheck && runtime !== 'process')
    steps.push({ name: 'node image', args: [corral, 'image', 'build', 'node'] });
  if (needsCheck) {
    const options = ['--fresh', '--runtime', runtime, '--seed', String(seed)];
    steps.push({ name: 'check', args: [corral, 'check', 'run', ...options] });
  }
  addTests('failover tests', 'gate', failover);
  addTests('feature tests', 'gate,slow', [...new Set(features.flatMap(({ tests }) => tests))]);
  if (steps.length > 0) steps.unshift({ name: 'build', args: ['tools/build/build.js'] });

  const otherFailover = allFailover.filter((path) => !failover.includes(path)).map(toTestName);
  const otherPaths = codePaths.filter(
    (path) =>
      !dirs.some((dir) => isIn(dir, path)) && !failover.includes(path) && !nodeScripts.has(path),
  );
  const omissions = [
    seedCounts.size === 0 && 'the simulator',
    !needsCheck && 'the check',
    otherFailover.length > 0 && `the failover tests ${otherFailover.join(', ')}`,
    otherPaths.length > 0 && `the changes outside the components: ${otherPaths.join(', ')}`,
    'all other tests, and the linter: see CONTRIBUTING.md',
  ].filter((text) => text !== false);
  return { components: dirs.map((dir) => basename(dir)), steps, omissions };
}

/** @param {string} dir @param {string} path */
function isIn(dir, path) {
  return path.startsWith(`${dir}/`);
}

/** @param {string} path */
function toTestName(path) {
  return basename(path, '.test.ts');
}
