// Says for every test file what it costs and how much of the machine it needs. Directories say only
// what a test is about. vitest.config.ts creates one project for each group.
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';

/**
 * @typedef {object} TestGroup
 * @property {string} name the name of its vitest project
 * @property {'quick' | 'slow' | 'matrix'} tier `npm test` runs the quick tier, `npm run test:all` also the slow one, and `npm run matrix` the last
 * @property {readonly string[]} files globs
 * @property {readonly string[]} [except] globs
 * @property {number} [phase] phases run one after another, and the groups of one phase side by side
 * @property {number} [workers] how many files run at once, by default two more than there are cores
 * @property {boolean} [canUseBuild] whether its tests may import compiled modules, which `vi.mock` cannot reach
 * @property {import('vitest/config').TestProjectInlineConfiguration['test']} [options]
 */

const unitTestDirs = '{packages/*/test,packages/*/*/test,bench/test,tools}';
/** Tests that start programs, need programs on the host, or take longer than a few seconds. */
const slow = '**/*.slow.test.ts';
/** Tests that change the state of their process or mock modules. */
const isolated = '**/*.isolated.test.ts';
const slowIsolated = '**/*.isolated.slow.test.ts';
/** Tests that follow the rules of quick tests, but take several seconds each. The gate runs them all. */
const costly = [
  'coreos/fleet/test/agent/agent',
  'coreos/fleet/test/engine/placement.property',
  'coreos/fleet/test/fleetctl/commands/start-stop',
  'coreos/fleet/test/fleetctl/recorded',
  'coreos/fleet/test/fleetd/daemon',
  'coreos/fleet/test/registry/cluster-view',
  'etcd/etcd-client/test/v3/watch',
  'etcd/mvcc/test/store.model.property',
  'etcd/raft/test/simulation/simulation',
  'etcd/v2-store/test/store.model.property',
  'etcd/v3-protocol/test/json',
  'harness/check/test/workload',
  'harness/cluster/test/model/state/ownership',
  'harness/cluster/test/nodes/client-proxy/client-proxy',
  'harness/fault-proxy/test/etcd/limits',
  'harness/fault-proxy/test/kubernetes/faults',
  'harness/history-checker/test/checkers/planted-anomalies',
  'harness/images/test/sources',
  'kv-raft/test/api/v2/http/fast-path',
  'kv-raft/test/api/v2/keys/watches',
  'kv-raft/test/api/v3/large-responses',
  'kv-raft/test/disk/crash-points',
  'kv-raft/test/disk/damaged-files',
  'kv-raft/test/etcd-data/import-data',
  'kv-raft/test/member/etcd-server',
  'kv-raft/test/peer/failure-detection',
  'testing/sim/test/command/planted-bugs',
  'testing/sim/test/machine/slow-disk',
  'testing/sim/test/runs/disk-checks',
  'try/fault-search/test/kubernetes/suites',
].map((path) => `packages/${path}.test.ts`);
/** Each of these loads hundreds of source files into a new process. */
const costlyIsolated = [
  'cli/test/cluster/option-precedence',
  'cloudinit/test/apply/killed-run',
  'harness/cluster/test/client/garbage-collection',
  'harness/cluster/test/testing/test-cluster',
].map((path) => `packages/${path}.isolated.test.ts`);

/** @param {readonly string[]} globs */
const e2e = (...globs) => globs.map((glob) => `e2e/tests/${glob}.test.ts`);
/** They check the data of other end-to-end tests, and boot nothing. */
const tables = e2e('reach/table');
const smoke = e2e('harness/smoke');
/** Their process clusters are small and mostly idle, and they do not depend on timing. */
const light = e2e(
  'store/{authentication,conformance,etcdctl,grpc-proxy,membership,quorum}',
  'store/etcd-bugs/*',
  'harness/dev',
  'try/**/*',
);
const packaging = e2e(
  'install/{archive,corral,dev-container,etcd2,npm-package,old-node,single-container}',
);
/**
 * An imitated Mac cannot see which ports other tests use on the host, where Docker publishes its ports.
 * The newcomer's `npm test` loads the machine enough to cause elections in other clusters.
 */
const exclusive = e2e('install/macos/*', 'install/newcomer', 'harness/docker-restart');
/** They run alone, because a starved leader would be replaced before a test's fault. */
const replicatedServices = ['examples/{nats,patroni}/*.test.ts'];
const long = e2e('faults/{many-workers,million,overload,repeated-kills,soak}');
/** Where the failover stories run units. Those of process nodes need user namespaces. */
const unitRuntime =
  process.env['CORRAL_RUNTIME'] !== 'docker' &&
  spawnSync('unshare', ['--user', '--map-root-user', '--mount', 'true']).status === 0
    ? 'process'
    : 'docker';
const faultOptions = { testTimeout: 600_000 };
/** Makes a quick test fail if it starts Node or one of Corral's programs. */
const quickOptions = { setupFiles: ['./tools/testing/quick-tests.ts'] };

/** @type {readonly TestGroup[]} */
export const testGroups = [
  // One group for all packages, so that each worker loads a shared module only once.
  {
    name: 'quick',
    tier: 'quick',
    files: [`${unitTestDirs}/**/*.test.ts`, ...tables],
    except: [slow, isolated, ...costly],
    canUseBuild: true,
    options: quickOptions,
  },
  {
    name: 'quick-isolated',
    tier: 'quick',
    files: [`packages/${isolated}`],
    except: costlyIsolated,
    options: { ...quickOptions, isolate: true },
  },
  { name: 'smoke', tier: 'quick', files: smoke, canUseBuild: true },
  { name: 'costly', tier: 'slow', files: costly, canUseBuild: true, options: quickOptions },
  {
    name: 'costly-isolated',
    tier: 'slow',
    files: costlyIsolated,
    options: { ...quickOptions, isolate: true },
  },
  { name: 'slow', tier: 'slow', files: [`${unitTestDirs}/${slow}`], except: [slowIsolated] },
  {
    name: 'slow-isolated',
    tier: 'slow',
    files: [`packages/${slowIsolated}`],
    options: { isolate: true },
  },
  // Isolated, as for users. Otherwise `test.override` would leak into the worker's next file.
  {
    name: 'examples',
    tier: 'slow',
    files: ['examples/**/*.test.ts'],
    except: replicatedServices,
    options: { isolate: true },
  },
  { name: 'e2e-light', tier: 'slow', files: light },
  {
    name: 'packaging',
    tier: 'slow',
    files: packaging,
    options: { globalSetup: ['./e2e/tests/install/support/build-package.ts'] },
  },
  // Every other end-to-end test. They may boot containers or depend on timeouts, so few run at once.
  {
    name: 'e2e',
    tier: 'slow',
    files: e2e('**/*'),
    except: [
      ...tables,
      ...smoke,
      ...light,
      ...packaging,
      ...exclusive,
      ...e2e('{failover,faults}/**/*'),
    ],
    phase: 1,
    workers: 3,
    options: {
      globalSetup: ['./packages/harness/cluster/test/support/reserve-released-numbers.ts'],
    },
  },
  {
    name: 'exclusive',
    tier: 'slow',
    files: exclusive,
    phase: 2,
    workers: 1,
  },
  {
    name: 'replicated-services',
    tier: 'slow',
    files: replicatedServices,
    phase: 2,
    workers: 1,
    options: { isolate: true, testTimeout: 600_000, hookTimeout: 600_000 },
  },
  // Four clusters, or three of containers, keep two cores busy. More only add idle time and missed TTLs.
  // In containers on a busy machine, compacting a log takes minutes.
  {
    name: 'failover',
    tier: 'slow',
    files: e2e('failover/**/*'),
    phase: 3,
    workers: unitRuntime === 'docker' ? 3 : 4,
    options: {
      maxConcurrency: availableParallelism() < 4 ? 1 : 2,
      testTimeout: 400_000,
      env: { CORRAL_TEST_UNITS: unitRuntime },
    },
  },
  // These judge durations, so nothing else runs beside them.
  {
    name: 'fault-sample',
    tier: 'slow',
    files: e2e('faults/{disk-errors,quorum-loss,support/measurements}'),
    phase: 4,
    workers: 2,
    options: faultOptions,
  },
  {
    name: 'faults',
    tier: 'matrix',
    files: e2e('faults/**/*'),
    except: long,
    workers: 2,
    options: faultOptions,
  },
  // CORRAL_MINUTES sets the duration of most, and each wait has its own timeout.
  { name: 'long', tier: 'matrix', files: long, phase: 1, workers: 1, options: { testTimeout: 0 } },
];

/**
 * The part of the slow tier that the gate, `.ci/run`, runs after `npm test`. Each entry is the start of
 * a path. The gate must stay below 25 minutes on two cores: see durations.json before you add a test.
 * If it needs a program, add that to `gate_packages` in .ci/run.
 */
export const gateTests = [
  ...costly,
  ...costlyIsolated,
  // A sample of the failover suite, because all of it can take half of the gate's time.
  ...[
    'aimed-sequences',
    'article',
    'discovery',
    'durability',
    'elections',
    'fleet-machines',
    'production',
    'proxies',
    'transactions',
    'ttls',
  ].map((name) => `e2e/tests/failover/${name}`),
  // What releases have promised.
  'tools/released/',
  'e2e/tests/store/released-data',
  // The five packages that become images, and those images.
  'packages/cli/test/cluster/default-cluster',
  'packages/cli/test/cluster/outdated-daemon',
  'packages/cli/test/cluster/up-changes',
  'packages/cli/test/commands/all-commands',
  'packages/cli/test/commands/check-client',
  'packages/cli/test/commands/dev',
  'packages/cli/test/commands/fault-signals',
  'packages/cli/test/commands/help',
  'packages/cloudinit/',
  'packages/discovery-service/',
  // The failover suite tests whole clusters of the store, so its longest tests run only in `.ci/run all`.
  ...['api/', 'bootstrap/', 'config/', 'disk-errors', 'member/', 'metrics', 'start', 'tls/'].map(
    (path) => `packages/kv-raft/test/${path}`,
  ),
  ...['backup', 'exits', 'restore', 'security'].map(
    (name) => `packages/kv-raft/test/process/${name}`,
  ),
  'packages/proxy/',
  'e2e/tests/install/images',
  // The whole stack and the harness, on both runtimes.
  'e2e/tests/coreos/article',
  'e2e/tests/coreos/cloud-configs',
  'e2e/tests/coreos/fleet',
  'e2e/tests/harness/client-faults',
  'e2e/tests/harness/own-application',
  'e2e/tests/reach/sample',
  'examples/app/',
  'packages/harness/cluster/test/daemon/daemon',
  'packages/harness/cluster/test/nodes/process/',
  'packages/harness/cluster/test/nodes/runtimes',
  'packages/try/test-environment/test/etcd-protocol/store-and-hold',
  'packages/harness/cluster/test/testing/fail',
  // The installed package.
  'e2e/tests/install/corral',
  // Many cases for their time.
  'packages/coreos/',
  'packages/etcd/etcd-client/test/etcdctl3/golden',
  'packages/harness/check/',
  'packages/harness/fault-proxy/',
  'packages/testing/sim/test/runs/seeds',
  'tools/ci/workflows',
  'tools/testing/test-plan',
];

/**
 * @param {string | undefined} selection CORRAL_TESTS: a tier, `e2e`, `all` for the quick and slow tiers, or
 * `unit` for the quick tier and the costly tests
 * @param {readonly string[]} args vitest's command line
 */
export function selectGroups(selection, args) {
  // A failed test prints a plain vitest command with its path, which must find the test.
  const namesMatrixFile = args.some((arg) => /e2e\/tests\/faults\b/.test(arg));
  const wanted = selection ?? (namesMatrixFile ? 'matrix' : 'all');
  return testGroups.filter(({ name, tier, files }) => {
    if (wanted === 'unit') return tier === 'quick' || name.startsWith('costly');
    if (wanted === 'all') return tier !== 'matrix';
    if (wanted === 'e2e') return tier !== 'matrix' && files[0]?.startsWith('e2e/');
    return tier === wanted;
  });
}
