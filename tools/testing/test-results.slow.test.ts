import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { formatSuiteSummary, formatSummary, readResult, mergeResults } from './test-results.js';

const noEngineReason = 'containers are not tested here: no engine';
const passingRun = {
  passed: 2,
  failed: 0,
  skipped: 1,
  proven: ['it boots'],
  notTested: [noEngineReason],
  durations: {},
};
const failingRun = {
  passed: 3,
  failed: 1,
  skipped: 0,
  proven: [],
  notTested: ['keys are not read back', noEngineReason],
  durations: {},
};

it('sums the counts of two runs and prints each skip reason once', () => {
  expect(formatSummary(mergeResults([passingRun, failingRun]), false)).toBe(
    `${noEngineReason}\nkeys are not read back\nverified: it boots\n5 passed, 1 failed, 1 skipped\n`,
  );
  expect(formatSummary(mergeResults([]), false)).toBe('0 passed, 0 failed\n');
});

it('prints how to run the remaining tests after a partial run', () => {
  expect(formatSummary(passingRun, true)).toMatch(
    /\n.*`npm run test:all`.*\n2 passed, 0 failed, 1 skipped\n$/,
  );
});

it('names the components that a suite did not cover in its last line', () => {
  const notTested = ['not covered: fleet', noEngineReason, 'not covered: flannel'];

  expect(formatSuiteSummary({ ...failingRun, notTested })).toBe(
    `${noEngineReason}\n3 passed, 1 failed\nnot covered: flannel, fleet\n`,
  );
  expect(formatSuiteSummary(failingRun)).toMatch(/\n3 passed, 1 failed\n$/);
});

it('writes the counts, skip reasons, durations and passed smoke tests to the result file', () => {
  const root = mkdtempSync(join(tmpdir(), 'corral-results-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const test = {
    globals: true,
    reporters: [join(import.meta.dirname, 'summary-reporter.js')],
    projects: ['quick', 'smoke'].map((name) => ({
      extends: true,
      test: { name, include: [`${name}/*.js`] },
    })),
  };
  writeFileSync(join(root, 'vitest.config.js'), `export default ${JSON.stringify({ test })};\n`);
  const files = {
    'quick/one.js': "test('one', () => {});",
    'quick/two.js': `test('two', ({ skip }) => skip('${noEngineReason}'));`,
    'quick/three.js':
      "describe('a', () => { beforeAll(() => { throw 1; }); test('b', () => {}); });",
    'smoke/boot.js':
      "describe('it', () => { test('boots', () => {}); test('ends', () => { throw 1; }); });",
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(root, name, '..'), { recursive: true });
    writeFileSync(join(root, name), text);
  }

  const vitest = join(import.meta.dirname, '../../node_modules/vitest/vitest.mjs');
  const { stderr } = spawnSync(process.execPath, [vitest, 'run'], {
    cwd: root,
    env: { ...process.env, CORRAL_TEST_RESULTS: join(root, 'result.json') },
    encoding: 'utf8',
  });

  expect(readResult(join(root, 'result.json')), stderr).toEqual({
    passed: 2,
    failed: 2,
    skipped: 2,
    proven: ['it boots'],
    notTested: [noEngineReason],
    durations: Object.fromEntries(
      Object.keys(files).map((name) => [name, expect.any(Number) as number]),
    ),
  });
});

it('counts a run without a result file as a failure', () => {
  expect(readResult('/none')).toMatchObject({ passed: 0, failed: 1 });
});
