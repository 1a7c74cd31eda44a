// Says how test files share the machine, whatever their tier. vitest.config.ts creates one project for
// each group, and a file belongs to the first group that matches it.
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { tierGlobs, unitTestDirs } from './test-tiers.js';

/**
 * @typedef {object} TestGroup
 * @property {string} name the name of its vitest project
 * @property {readonly string[]} files globs
 * @property {number} [phase] phases run one after another, and the groups of one phase side by side
 * @property {number} [workers] how many files run at once, by default two more than there are cores
 * @property {'nothing' | 'cluster'} [needs] the group of tools/build/outputs.js that is built first, by default `package`
 * @property {boolean} [canUseBuild] whether its tests may import compiled modules, which `vi.mock` cannot reach
 * @property {import('vitest/config').TestProjectInlineConfiguration['test']} [options]
 */

/** @param {readonly string[]} globs */
const e2e = (...globs) => globs.map((glob) => `e2e/tests/${glob}*.test.ts`);
/** Where the failover stories run units. Those of process nodes need user namespaces. */
const unitRuntime =
  process.env['CORRAL_RUNTIME'] !== 'docker' &&
  spawnSync('unshare', ['--user', '--map-root-user', '--mount', 'true']).status === 0
    ? 'process'
    : 'docker';
/** Makes a quick test fail if it starts Node or one of Corral's programs. */
const quickOptions = { setupFiles: ['./tools/testing/quick-tests.ts'] };
const alone = { phase: 4, workers: 1 };

/** @type {readonly TestGroup[]} */
export const testGroups = [
  { name: 'smoke', files: e2e('harness/smoke'), canUseBuild: true },
  {
    name: 'quick-isolated',
    files: [`${unitTestDirs}/**/*.isolated{,.unit.gate}.test.ts`],
    needs: 'nothing',
    options: { ...quickOptions, isolate: true },
  },
  // One group for all packages, so that each worker loads a shared module only once.
  {
    name: 'quick',
    files: [...tierGlobs.quick, `${unitTestDirs}/**/*.unit.gate.test.ts`],
    needs: 'nothing',
    canUseBuild: true,
    options: quickOptions,
  },
  // An imitated Mac cannot see which ports other tests use on the host. The newcomer's build causes
  // elections in other clusters, and a starved database would replace its leader before a test's fault.
  // The single container needs the host's port 2379, which tests of `corral try` may open. The kernel
  // flushes all disks if other tests write a lot, and a power loss then finds no unsynced data to count.
  // A check reports a failed recovery as undecided if the host is overloaded.
  {
    name: 'exclusive',
    files: [
      ...e2e(
        'install/macos/',
        'install/{newcomer,single-container}',
        'harness/{docker-restart,disk-reports}',
      ),
      'examples/{nats,patroni,shop}/*.test.ts',
      'packages/cli/test/commands/compose-restart.slow.test.ts',
    ],
    ...alone,
    options: { isolate: true },
  },
  // Examples are isolated, as they are for users. Otherwise `test.override` would leak into the next file.
  {
    name: 'isolated',
    files: [`${unitTestDirs}/**/*.isolated.*.test.ts`, 'examples/**/*.test.ts'],
    options: { isolate: true },
  },
  // These tests start programs, but do not depend on timing. The two end-to-end tests of images are left
  // to a later phase, because a test of the cluster package replaces the same images.
  {
    name: 'programs',
    files: [`${unitTestDirs}/**/*.test.ts`, ...e2e('try/**/', 'install/!(images|cli-image)')],
  },
  // Four clusters, or three of containers, keep two cores busy. More only add idle time and missed TTLs.
  // In containers on a busy machine, compacting a log takes minutes.
  {
    name: 'failover',
    files: e2e('failover/**/'),
    needs: 'cluster',
    canUseBuild: true,
    phase: 2,
    workers: unitRuntime === 'docker' ? 3 : 4,
    options: {
      maxConcurrency: availableParallelism() < 4 ? 1 : 2,
      testTimeout: 400_000,
      env: { CORRAL_TEST_UNITS: unitRuntime },
    },
  },
  // CORRAL_MINUTES sets the duration of most, and each wait has its own timeout.
  {
    name: 'long',
    files: e2e('faults/{many-workers,million,overload,repeated-kills,soak}'),
    ...alone,
    options: { testTimeout: 0 },
  },
  // These tests measure outages, so no other group runs beside them.
  {
    name: 'faults',
    files: e2e('faults/**/'),
    phase: 3,
    workers: 2,
    options: { testTimeout: 600_000 },
  },
  // The remaining end-to-end tests may boot containers or depend on timeouts, so few run at once.
  {
    name: 'e2e',
    files: e2e('**/'),
    phase: 1,
    workers: 3,
    options: {
      globalSetup: ['./packages/harness/cluster/test/support/reserve-released-numbers.ts'],
    },
  },
];
