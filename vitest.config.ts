// The vitest configuration for the whole repository. In tools/testing, test-tiers.js says which tests run,
// and test-plan.js says how. Packages resolve to their sources through the "@corral/source" export condition,
// so unit tests need no build. `npm test` and the failover tests use the compiled modules, which load faster.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defaultServerConditions } from 'vite';
import { defineConfig } from 'vitest/config';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import { findPackages } from './packages/kit/src/programs/workspace-packages.js';
import { requireOwnPackages } from './tools/build/workspace-links.js';
import { buildBeforeTests } from './tools/testing/build-before-tests.js';
import type { OutputGroup } from './tools/testing/build-before-tests.js';
import { builtModulePattern, builtModulesPlugin } from './tools/testing/built-modules.js';
import { excludedTestGlobs } from './tools/testing/linux-only-tests.js';
import { DurationSequencer } from './tools/testing/sequencer.js';
import { testGroups } from './tools/testing/test-plan.js';
import type { TestGroup } from './tools/testing/test-plan.js';
import './tools/testing/test-temp-dir.js';
import { listUnselectedGlobs } from './tools/testing/test-tiers.js';

const root = import.meta.dirname;
requireOwnPackages(root);

// Loading these certificates costs every Node process 40 ms at startup, and nearly all tests
// connect only to the local machine.
delete process.env['NODE_EXTRA_CA_CERTS'];
// nx sets this variable, which would make the programs under test color the output that tests compare.
delete process.env['FORCE_COLOR'];

// A failed test prints a plain vitest command with its path, which must find the test.
const namedDir = /e2e\/tests\/(engines|faults)\b/.exec(process.argv.join(' '))?.[1];
const selection =
  process.env['CORRAL_TESTS'] ?? (namedDir === 'faults' ? 'matrix' : (namedDir ?? 'all'));
const excludedGlobs = [
  '**/{node_modules,dist,dist-test}/**',
  ...excludedTestGlobs,
  ...listUnselectedGlobs(selection),
];
/** tools/testing/test.js sets this variable, because it runs many files. */
const prefersBuild = process.env['CORRAL_TEST_MODULES'] === 'built';
// A vitest run that a test starts does not inherit this choice.
delete process.env['CORRAL_TEST_MODULES'];

/** Cached modules contain resolved import paths, so a change to any package.json must invalidate them. */
const manifestsHash = createHash('sha256');
for (const dir of findPackages(root).values())
  manifestsHash.update(dir).update(readFileSync(join(root, dir, 'package.json')));
const moduleCache = `.cache/modules/${manifestsHash.digest('hex').slice(0, 16)}`;

function findNeed({ needs, canUseBuild }: TestGroup): OutputGroup | undefined {
  if (needs !== 'nothing') return needs ?? 'package';
  return prefersBuild && canUseBuild === true ? 'modules' : undefined;
}

const buildPlugin = buildBeforeTests(
  new Map(testGroups.map((group) => [group.name, findNeed(group)])),
);

/** Projects do not extend the root config, because vitest would then load this file again for each. */
function toProject(group: TestGroup, index: number): TestProjectInlineConfiguration {
  const { name, files, phase = 0, workers, options } = group;
  const need = findNeed(group);
  const usesBuild = group.canUseBuild === true && need !== undefined;
  // The harness imports the bundles of `corral dev`, which would take seconds to transform.
  const external = [/\/(dev|programs|corral-dev-\w+)\/[\w-]+\.mjs/];
  if (usesBuild) external.push(builtModulePattern);
  return {
    // Tests import the `corral` package by its published name, as users do.
    resolve: { alias: { 'corral/vitest': '@corral/cluster/vitest' } },
    plugins: usesBuild ? [buildPlugin, builtModulesPlugin] : [buildPlugin],
    ...(!usesBuild && {
      ssr: { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } },
    }),
    test: {
      name,
      include: [...files],
      exclude: [
        ...excludedGlobs,
        ...testGroups.slice(0, index).flatMap((earlier) => earlier.files),
      ],
      sequence: { groupOrder: phase },
      ...(workers !== undefined && { maxWorkers: workers }),
      // Reuse each worker process and its loaded modules for many test files. Loading the modules
      // takes longer than most tests.
      isolate: false,
      unstubEnvs: true,
      retry: 0,
      server: { deps: { external } },
      // These timeouts only stop hung tests. A test that boots nodes takes about 30 seconds, and
      // several times as long on a busy machine.
      testTimeout: 180_000,
      hookTimeout: 180_000,
      // By default `expect.poll` gives up after one second, which is too short on a busy machine.
      expect: { poll: { timeout: 30_000 } },
      ...options,
      setupFiles: [
        need === undefined ? [] : './tools/testing/require-build.ts',
        './tools/testing/restore-environment.ts',
        options?.setupFiles ?? [],
      ].flat(),
    },
  };
}

export default defineConfig({
  test: {
    reporters: [
      selection === 'quick' ? './tools/testing/progress-reporter.js' : 'default',
      './tools/testing/summary-reporter.js',
    ],
    // Cache compiled modules on disk, so that a module is compiled once even if many projects load
    // it. The projects can share the cache because they have the same root.
    fsModuleCache: true,
    fsModuleCachePath: moduleCache,
    // Use more workers than cores, because most tests wait for other processes or for timers.
    maxWorkers: availableParallelism() + 2,
    sequence: { sequencer: DurationSequencer },
    projects: testGroups.map(toProject),
  },
});
