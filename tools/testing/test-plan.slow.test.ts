// Checks that no test file drops out of CI, by comparing the repository with what vitest would run.
import { execFileSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { gateTests, selectGroups } from './test-plan.js';

const root = join(import.meta.dirname, '../..');
const filesByTier = {
  quick: [] as string[],
  slow: [] as string[],
  matrix: [] as string[],
  unit: [] as string[],
};

beforeAll(() => {
  for (const [tier, files] of Object.entries(filesByTier)) {
    const args = ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'];
    const env = { ...process.env, CORRAL_TESTS: tier };
    const output = execFileSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
    for (const { file } of JSON.parse(output) as { file: string }[])
      files.push(relative(root, file));
  }
});

it('runs every test file once, except that the slow tier repeats a sample of the matrix', () => {
  const { quick, slow, matrix } = filesByTier;
  const args = ['ls-files', '--cached', '--others', '--exclude-standard', '*.test.ts'];
  const testFiles = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim().split('\n');

  const planned = [...quick, ...slow, ...matrix.filter((file) => !slow.includes(file))];

  expect(planned.sort()).toEqual(testFiles.sort());
});

it("gives `nx test` all of a package's tests that are not named slow", () => {
  const { quick, slow, unit } = filesByTier;
  const costly = slow.filter((file) => file.startsWith('packages/') && !file.includes('.slow.'));

  expect(unit.toSorted()).toEqual([...quick, ...costly].sort());
});

it('has a slow test for each entry of the gate', () => {
  const matchesNothing = (entry: string): boolean =>
    !filesByTier.slow.some((file) => file.startsWith(entry));

  expect(gateTests.filter(matchesNothing)).toEqual([]);
});

it.each(['all', 'matrix'])(
  'gives each phase of %s one number of workers, as vitest requires',
  (tier) => {
    const groups = selectGroups(tier, []);

    expect(new Set(groups.map(({ phase, workers }) => `${phase} ${workers}`)).size).toBe(
      new Set(groups.map(({ phase }) => phase)).size,
    );
  },
);
