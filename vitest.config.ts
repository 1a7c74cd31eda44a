// The vitest configuration for the whole repository. Packages resolve to their sources through the
// "@corral/source" export condition, so unit tests need no build.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defaultServerConditions } from 'vite';
import { defineConfig } from 'vitest/config';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { packageNames } from './packages/kit/src/programs/workspace-packages.js';
import { excludedTestGlobs } from './tools/testing/linux-only-tests.js';
import './tools/testing/test-temp-dir.js';

/** The group of tests that `tools/testing/test.js` or nx requests: quick, others, e2e, matrix or all. */
const testGroup = process.env['CORRAL_TESTS'] ?? 'all';
/** Resolves Corral's packages to their sources, both in tests and in the code under test. */
const ssr = { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } };
const excludedGlobs = ['**/node_modules/**', '**/dist/**', '**/dist-test/**', ...excludedTestGlobs];
/**
 * Tests that start Node or Corral's programs, need programs installed on the host, or take longer
 * than a few seconds.
 */
const slowGlob = '**/*.slow.test.ts';
/** Tests that change the state of their process or mock modules. */
const isolatedGlob = '**/*.isolated.test.ts';
const slowIsolatedGlob = '**/*.isolated.slow.test.ts';

// Loading these certificates costs every Node process 40 ms at startup, and nearly all tests
// connect only to the local machine.
delete process.env['NODE_EXTRA_CA_CERTS'];
// nx sets this variable, which would make the programs under test color the output that tests compare.
delete process.env['FORCE_COLOR'];

const defaults = {
  // Reuse each worker process and its loaded modules for many test files. Loading the modules takes
  // longer than most tests.
  isolate: false,
  unstubEnvs: true,
  exclude: [...excludedGlobs, isolatedGlob, slowIsolatedGlob],
  retry: 0,
  // These timeouts only stop hung tests. A test that boots nodes takes about 30 seconds, and
  // several times as long on a busy machine.
  testTimeout: 180_000,
  hookTimeout: 180_000,
  // By default `expect.poll` gives up after one second, which is too short on a busy machine.
  expect: { poll: { timeout: 30_000 } },
};

/**
 * The key of the module cache. Cached modules contain resolved import paths, so a change to any
 * package.json must invalidate them.
 */
const manifestsHash = createHash('sha256');
for (const name of packageNames(import.meta.dirname)) {
  manifestsHash.update(readFileSync(new URL(`./packages/${name}/package.json`, import.meta.url)));
}
const moduleCache = `.cache/modules/${manifestsHash.digest('hex').slice(0, 16)}`;

/** The examples import the `corral` package by its published name, as users do. */
const resolve = { alias: { 'corral/vitest': '@corral/cluster/vitest' } };

/**
 * Test files that are small but slow, in the order in which they should start. Until vitest has
 * recorded durations, it starts the largest files first, so these would start late.
 */
const longestFiles = [
  '/packaging/npm-package.test.ts',
  '/packaging/archive.test.ts',
  '/packaging/single-container.test.ts',
  '/scenarios/runbooks.test.ts',
  '/scenarios/runtimes.test.ts',
  '/scenarios/debugger.test.ts',
  '/scenarios/docker-setups.test.ts',
  '/scenarios/machine-faults.test.ts',
  '/scenarios/fleet.test.ts',
  '/scenarios/production.test.ts',
  '/etcd/conformance.test.ts',
  '/try/sample-programs.test.ts',
  '/patroni/patroni.test.ts',
  '/bench/test/large-requests.slow.test.ts',
  '/try/languages.slow.test.ts',
  '/both-apis.slow.test.ts',
  '/images/component-images.slow.test.ts',
  '/try/wrappers.slow.test.ts',
  '/remedies/damaged-nodes.slow.test.ts',
  '/remedies/containers.slow.test.ts',
  '/remedies/processes.slow.test.ts',
];

/** A long file that starts last leaves the other workers idle. */
class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const longFiles = longestFiles.flatMap((suffix) =>
      sorted.filter(({ moduleId }) => moduleId.endsWith(suffix)),
    );
    const ordered = [...new Set([...longFiles, ...sorted])];
    const projects = new Set(ordered.map(({ project }) => project));
    return [...projects].flatMap((project) => ordered.filter((file) => file.project === project));
  }
}

function project(
  name: string,
  dir: string,
  include: string,
  overrides: TestProjectInlineConfiguration['test'] = {},
): TestProjectInlineConfiguration {
  const test = { name, include: [`${dir}/${include}`], ...defaults, ...overrides };
  // Do not extend the root config, because vitest would then load this file again for each project.
  return { extends: false, resolve, ssr, test };
}

const isolatedOptions = { isolate: true, exclude: excludedGlobs };
/** Makes a quick test fail if it starts Node or one of Corral's programs. */
const quickTestOptions = { setupFiles: ['./tools/testing/quick-tests.ts'] };
const clusterTestOptions = { setupFiles: ['./e2e/support/destroy-shared-cluster.ts'] };
const hasDocker = (): boolean => spawnSync('docker', ['version']).status === 0;

/** The projects of `npm test`: the tests that need only the sources, and the end-to-end smoke tests. */
const quickProjects = (): TestProjectInlineConfiguration[] => [
  // Use one project for all packages, so that each worker loads a shared module only once.
  project('quick', '{packages/*/test,packages/*/*/test,bench/test,tools}', '**/*.test.ts', {
    ...quickTestOptions,
    exclude: [...defaults.exclude, slowGlob],
  }),
  project('quick-isolated', 'packages', isolatedGlob, { ...quickTestOptions, ...isolatedOptions }),
  project('smoke', 'e2e/tests', 'smoke/*.test.ts'),
];

/** The sample of the fault matrix that runs with the other end-to-end tests. */
const sampledFaultsGlob = 'faults/{disk-errors,quorum-loss,support/measurements}.test.ts';

const faultsProject = (include: string, maxWorkers: number): TestProjectInlineConfiguration =>
  project('faults', 'e2e/tests', include, {
    testTimeout: 600_000,
    maxWorkers,
    sequence: { groupOrder: 3 },
  });

/** The projects of `npm run matrix`. */
function matrixProjects(): TestProjectInlineConfiguration[] {
  return [
    // Container clusters are idle less often than process clusters.
    faultsProject('faults/**/*.test.ts', hasDocker() ? 2 : 3),
    project('long', 'e2e/tests', 'long/*.test.ts', {
      // CORRAL_MINUTES sets the duration, and each wait has its own timeout.
      testTimeout: 0,
      fileParallelism: false,
      sequence: { groupOrder: 4 },
    }),
  ];
}

const slowProjects = (): TestProjectInlineConfiguration[] => [
  project('slow', '{packages/*/test,packages/*/*/test,bench/test,tools}', slowGlob),
  project('slow-isolated', 'packages', slowIsolatedGlob, isolatedOptions),
  // Isolate the examples, as vitest does by default for users. Otherwise `test.override` would leak
  // into the next file in the same process.
  project('examples', 'examples', '**/*.test.ts', { isolate: true }),
  // These tests have tighter timeouts, so they run after the other parallel projects, with fewer workers.
  project('e2e', 'e2e/tests', 'scenarios/**/*.test.ts', {
    ...clusterTestOptions,
    maxWorkers: 3,
    sequence: { groupOrder: 1 },
  }),
  // These tests judge durations, so they run beside the failover tests, which are light.
  faultsProject(sampledFaultsGlob, 2),
  // The failover tests mostly wait for elections and timeouts, so a few of them run side by side.
  project('failover', 'e2e/tests', 'failover/**/*.test.ts', {
    maxWorkers: 2,
    maxConcurrency: 2,
    // In containers on a busy machine, compacting a log can take minutes.
    testTimeout: 400_000,
    sequence: { groupOrder: 3 },
  }),
  // These tests can run in parallel with the other projects. Their process clusters are small and
  // mostly idle, and they do not assert timing.
  project(
    'e2e-process',
    'e2e/tests',
    '{etcd,etcd-bugs,kubernetes,try}/**/*.test.ts',
    clusterTestOptions,
  ),
  project('packaging', 'e2e/tests', 'packaging/**/*.test.ts', {
    globalSetup: ['./e2e/tests/install/support/build-package.ts'],
  }),
  // These tests must not run concurrently with any other test. An imitated Mac cannot see which ports
  // other tests use on the host, where Docker publishes its ports. The newcomer's `npm test` loads the
  // machine enough to cause elections in other clusters.
  project('serial', 'e2e/tests', '{macos,newcomer,serial}/**/*.test.ts', {
    ...clusterTestOptions,
    fileParallelism: false,
    sequence: { groupOrder: 2 },
  }),
];

function selectProjects(): TestProjectInlineConfiguration[] {
  // A failed test prints a plain vitest command with its path, which must find the test.
  const namesMatrixFile =
    process.env['CORRAL_TESTS'] === undefined &&
    process.argv.some((arg) => /e2e\/tests\/(faults|long)\b/.test(arg));
  if (testGroup === 'matrix' || namesMatrixFile) return matrixProjects();
  if (testGroup === 'quick') return quickProjects();
  if (testGroup === 'others') return slowProjects();
  const projects = [...quickProjects(), ...slowProjects()];
  return testGroup === 'e2e'
    ? projects.filter(({ test }) => test?.include?.[0]?.startsWith('e2e/'))
    : projects;
}

export default defineConfig({
  test: {
    reporters: ['default', './tools/testing/summary-reporter.js'],
    // Cache compiled modules on disk, so that a module is compiled once even if many projects load
    // it. The projects can share the cache because they have the same root.
    experimental: { fsModuleCache: true, fsModuleCachePath: moduleCache },
    // Use more workers than cores, because most tests wait for other processes or for timers.
    maxWorkers: availableParallelism() + 2,
    sequence: { sequencer: LongestFirstSequencer },
    projects: selectProjects(),
  },
});
