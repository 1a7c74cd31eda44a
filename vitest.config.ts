// One vitest configuration for the whole repository. Sources are resolved through the "@corral/source"
// export condition, so unit tests need no build.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defaultServerConditions } from 'vite';
import { defineConfig } from 'vitest/config';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { packageNames } from './packages/kit/src/bundle/package-names.js';
import './tools/temporary-of-tests.js';

/** Which part `tools/test.js` or nx asks for: quick, others, e2e or all. */
const part = process.env['CORRAL_TESTS'] ?? 'all';
/** Programs and tests run on the sources of our packages. */
const ssr = { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } };
const excludedFromSearch = ['**/node_modules/**', '**/dist/**', '**/dist-test/**'];
/** Tests that start programs, need some on the machine, or take longer than a few seconds. */
const slow = '**/*.slow.test.ts';
/** Tests that change their process or replace modules. */
const isolated = '**/*.isolated.test.ts';
const slowIsolated = '**/*.isolated.slow.test.ts';

// Each program of Node would read these at its start, for 40 ms. Tests speak to this machine alone.
delete process.env['NODE_EXTRA_CA_CERTS'];
// nx sets it, and the programs under test would color the output that tests compare.
delete process.env['FORCE_COLOR'];

const usual = {
  // One process runs many files, with modules that it has loaded once: to load them takes longer than most tests.
  isolate: false,
  unstubEnvs: true,
  exclude: [...excludedFromSearch, isolated, slowIsolated],
  retry: 0,
  // They end what hangs. A test that boots nodes takes half a minute here, and several times as long on a busy machine.
  testTimeout: 180_000,
  hookTimeout: 180_000,
  // Without this what a test waits for has to come within a second, which a busy machine does not promise.
  expect: { poll: { timeout: 30_000 } },
};

/** Kept modules know where others lay, which manifests decide. */
const manifests = createHash('sha256');
for (const name of packageNames(import.meta.dirname)) {
  manifests.update(readFileSync(new URL(`./packages/${name}/package.json`, import.meta.url)));
}
const moduleCache = `.cache/modules/${manifests.digest('hex').slice(0, 16)}`;

/** Examples import the package, as their readers do. */
const resolve = { alias: { 'corral/vitest': '@corral/cluster/vitest' } };

/**
 * Small files that take long, in the order in which they begin. Until vitest has seen how long each takes, it begins
 * with the largest.
 */
const long = [
  '/shipped/package.test.ts',
  '/shipped/archive.test.ts',
  '/shipped/one-container.test.ts',
  '/scenarios/fleet.test.ts',
  '/scenarios/production.test.ts',
  '/members/answers.test.ts',
  '/members/programs.test.ts',
  '/patroni/patroni.test.ts',
  '/bench/test/large.slow.test.ts',
  '/try/languages.slow.test.ts',
  '/both-apis.slow.test.ts',
  '/docker/component-images.slow.test.ts',
  '/remedies/containers.slow.test.ts',
  '/remedies/processes.slow.test.ts',
];

/** Begins with the longest files, and their projects: one that comes last leaves the other processes idle. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const first = long.flatMap((end) => sorted.filter(({ moduleId }) => moduleId.endsWith(end)));
    const all = [...new Set([...first, ...sorted])];
    const projects = new Set(all.map(({ project }) => project));
    return [...projects].flatMap((project) => all.filter((file) => file.project === project));
  }
}

/** The tests below a folder. */
function project(
  name: string,
  folder: string,
  include: string,
  more: TestProjectInlineConfiguration['test'] = {},
): TestProjectInlineConfiguration {
  const test = { name, include: [`${folder}/${include}`], ...usual, ...more };
  // What would extend this file would read it anew for each project.
  return { extends: false, resolve, ssr, test };
}

const alone = { isolate: true, exclude: excludedFromSearch };
/** These start no program of ours, or say so. */
const guarded = { setupFiles: ['./tools/quick-tests.ts'] };
const ofClusters = { setupFiles: ['./e2e/support/end-shared.ts'] };
const hasContainers = (): boolean => spawnSync('docker', ['version']).status === 0;

/** `npm test`: what needs only the sources, and the main job. */
const quick = (): TestProjectInlineConfiguration[] => [
  // One project: its processes load a module once, however many packages need it.
  project('quick', '{packages/*/test,bench/test,tools}', '**/*.test.ts', {
    ...guarded,
    exclude: [...usual.exclude, slow],
  }),
  project('quick-isolated', 'packages', isolated, { ...guarded, ...alone }),
  project('main-job', 'e2e/tests', 'main-job/*.test.ts'),
];

const others = (): TestProjectInlineConfiguration[] => [
  project('slow', '{packages/*/test,bench/test,tools}', slow),
  project('slow-isolated', 'packages', slowIsolated, alone),
  // As vitest runs them for a user: `test.override` would hold in the next file of the same process.
  project('examples', 'examples', '**/*.test.ts', { isolate: true }),
  // Behind all others: these promise times. A cluster of containers waits less than one of processes.
  project('e2e', 'e2e/tests', 'scenarios/**/*.test.ts', {
    ...ofClusters,
    maxWorkers: hasContainers() ? 2 : 3,
    sequence: { groupOrder: 1 },
  }),
  // Small clusters of process nodes, which mostly wait, and promise no time: beside all others.
  project('members', 'e2e/tests', 'members/**/*.test.ts', ofClusters),
  project('shipped', 'e2e/tests', 'shipped/**/*.test.ts', {
    globalSetup: ['./e2e/tests/shipped/support/lay-out.ts'],
  }),
  // Nothing else may run beside these.
  project('alone', 'e2e/tests', 'alone/**/*.test.ts', {
    ...ofClusters,
    fileParallelism: false,
    sequence: { groupOrder: 2 },
  }),
];

function projectsOfPart(): TestProjectInlineConfiguration[] {
  if (part === 'quick') return quick();
  if (part === 'others') return others();
  const all = [...quick(), ...others()];
  return part === 'e2e' ? all.filter(({ test }) => test?.include?.[0]?.startsWith('e2e/')) : all;
}

export default defineConfig({
  test: {
    reporters: ['default', './tools/closing-line-reporter.js'],
    // A module that many projects load is compiled once. They share it since they have one root.
    experimental: { fsModuleCache: true, fsModuleCachePath: moduleCache },
    // Most tests wait for other processes or for time, and leave a core idle now and then.
    maxWorkers: availableParallelism() + 2,
    sequence: { sequencer: LongestFirst },
    projects: projectsOfPart(),
  },
});
