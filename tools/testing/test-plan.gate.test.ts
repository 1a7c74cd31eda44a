// Checks that no test file drops out of CI, by comparing the repository with what vitest would run.
import { execFileSync, spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { testGroups } from './test-plan.js';

const root = join(import.meta.dirname, '../..');

function listTestFiles(): string[] {
  const args = ['ls-files', '--cached', '--others', '--exclude-standard', '*.test.ts'];
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim().split('\n').sort();
}

/** Returns the path and the project of each file that vitest would run. */
function listPlannedFiles(
  selection: string | undefined,
  ...filters: string[]
): (readonly [string, string])[] {
  const args = ['node_modules/vitest/vitest.mjs', 'list', ...filters, '--filesOnly', '--json'];
  const env = { ...process.env, CORRAL_TESTS: selection };
  const output = execFileSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
  const files = JSON.parse(output) as { file: string; projectName: string }[];
  return files.map(({ file, projectName }) => [relative(root, file), projectName]);
}

/** The rule of docs/development/build-test-release.md. */
function findTier(path: string): string {
  const [, suffix] = /\.(quick|gate|slow|nightly)\.test\.ts$/.exec(path) ?? [];
  if (suffix !== undefined) return suffix;
  if (/^(e2e\/tests\/failover|examples\/app)\//.test(path)) return 'gate';
  if (/^examples\/(nats|patroni|shop)\//.test(path)) return 'nightly';
  if (path.startsWith('e2e/tests/faults/')) return 'matrix';
  if (path.startsWith('e2e/tests/engines/')) return 'engines';
  return /^(e2e|examples)\//.test(path) ? 'slow' : 'quick';
}

const isInTier = (path: string): boolean => !['matrix', 'engines'].includes(findTier(path));

it.each<[string, (path: string) => boolean]>([
  ['quick', (path) => findTier(path) === 'quick'],
  // A suffix must not take a failover file out of the gate.
  ['gate', (path) => findTier(path) === 'gate' || path.startsWith('e2e/tests/failover/')],
  ['gate,slow', (path) => ['gate', 'slow'].includes(findTier(path))],
  ['nightly', (path) => findTier(path) === 'nightly'],
  ['unit', (path) => findTier(path) === 'quick' || path.endsWith('.unit.gate.test.ts')],
  ['all', isInTier],
  ['e2e', (path) => isInTier(path) && path.startsWith('e2e/')],
  ['matrix', (path) => path.startsWith('e2e/tests/faults/')],
  ['engines', (path) => findTier(path) === 'engines'],
])('runs each file of the selection %s once, and no other file', (selection, isSelected) => {
  const planned = listPlannedFiles(selection).map(([path]) => path);

  expect(planned.sort()).toEqual(listTestFiles().filter(isSelected));
});

it.each(['e2e/tests/faults/soak.test.ts', 'e2e/tests/faults'])(
  'selects the fault matrix for the path %s',
  (path) => {
    expect(listPlannedFiles(undefined, path)).toContainEqual([
      'e2e/tests/faults/soak.test.ts',
      'long',
    ]);
  },
);

it('gives each isolated file and each example its own process', () => {
  const isolating = testGroups.filter(({ options }) => options?.isolate).map(({ name }) => name);
  const planned = listPlannedFiles(undefined, '.isolated.', 'examples/');

  expect(new Set(planned.map(([, project]) => project))).toEqual(new Set(isolating));
});

it('rejects an unknown tier before it builds', () => {
  const args = ['tools/testing/test.js', 'gate,slwo'];
  const options = { cwd: root, env: { PATH: '/nonexistent' }, encoding: 'utf8' } as const;

  const { status, stderr } = spawnSync(process.execPath, args, options);

  expect(stderr).toMatch(/^Error: unknown selection of tests "gate,slwo".*\n$/);
  expect(status).toBe(2);
});

it("has no file with a mistyped suffix, which would get its directory's tier", () => {
  const namePattern =
    /\/[^./]+(\.model)?(\.property)?(\.isolated)?(\.(quick|unit\.gate|gate|slow|nightly))?\.test\.ts$/;

  expect(listTestFiles().filter((path) => !namePattern.test(path))).toEqual([]);
});

it('gives each phase one number of workers, as vitest requires', () => {
  expect(new Set(testGroups.map(({ phase, workers }) => `${phase} ${workers}`)).size).toBe(
    new Set(testGroups.map(({ phase }) => phase)).size,
  );
});
