import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { formatSuiteSummary, formatSummary, readResult, mergeResults } from './test-results.js';

const noEngineReason = 'containers are not tested here: no engine';
const passingRun = {
  passed: 2,
  skipped: 1,
  failures: [],
  proven: ['it boots'],
  notTested: [noEngineReason],
  durations: {},
};
const failingRun = {
  passed: 3,
  skipped: 0,
  failures: ['a.test.ts > it ends: timed out'],
  proven: [],
  notTested: ['keys are not read back', noEngineReason],
  durations: {},
};

it('sums the counts of two runs and prints each skip reason and failure once', () => {
  expect(formatSummary(mergeResults([passingRun, failingRun]), false)).toBe(
    `${noEngineReason}\nkeys are not read back\nverified: it boots\nfailed: a.test.ts > it ends: timed out\n5 passed, 1 failed, 1 skipped\n`,
  );
  expect(formatSummary(mergeResults([]), false)).toBe('0 passed, 0 failed\n');
});

it('lists at most 20 failures', () => {
  const failures = Array.from({ length: 23 }, (_, index) => `test ${index + 1}`);

  expect(formatSummary({ ...failingRun, failures }, false)).toMatch(
    /\nfailed: test 20\nfailed: 3 more\n3 passed, 23 failed\n$/,
  );
});

it('prints how to run the remaining tests after a partial run', () => {
  expect(formatSummary(passingRun, true)).toMatch(
    /\n.*`npm run test:all`.*\n2 passed, 0 failed, 1 skipped\n$/,
  );
});

it('names the components that a suite did not cover in its last line', () => {
  const notTested = ['not covered: fleet', noEngineReason, 'not covered: flannel'];

  expect(formatSuiteSummary({ ...failingRun, notTested })).toBe(
    `${noEngineReason}\nfailed: a.test.ts > it ends: timed out\n3 passed, 1 failed\nnot covered: flannel, fleet\n`,
  );
  expect(formatSuiteSummary(failingRun)).toMatch(/\n3 passed, 1 failed\n$/);
  expect(formatSuiteSummary(failingRun, 4)).toMatch(/1 failed \(4 skipped as Corral's extras\)\n$/);
});

it('writes the counts, failures, skip reasons, durations and passed smoke tests to the result file', () => {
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
    'quick/one.js':
      "test('one', () => { Promise.reject(Error('lost')); return new Promise(setImmediate); });",
    'quick/two.js': `test('two', ({ skip }) => skip('${noEngineReason}'));`,
    'quick/three.js':
      "describe('a', () => { beforeAll(() => { throw Error('no setup'); }); test('b', () => {}); });",
    'smoke/boot.js':
      "describe('it', () => { test('boots', () => {}); test('ends', () => { throw Error('too late\\ndetails'); }); });",
    'quick/four.js': "throw Error('cannot load');",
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
    failures: [
      'quick/four.js: cannot load',
      'quick/three.js > a: no setup',
      'smoke/boot.js > it > ends: too late',
      'unhandled error: lost',
    ],
    skipped: 2,
    proven: ['it boots'],
    notTested: [noEngineReason],
    durations: Object.fromEntries(
      Object.keys(files).map((name) => [name, expect.any(Number) as number]),
    ),
  });
});

it('counts a run without a result file as a failure', () => {
  expect(formatSummary(readResult('/none'), false)).toBe(
    'failed: a test run ended without a result\n0 passed, 1 failed\n',
  );
});

const killVitestAtExit = `if (process.argv[1].endsWith('vitest.mjs')) process.on('exit', () => process.kill(process.pid, 9));`;
const inBuild = (code: string): string => `if (process.argv[1].endsWith('build.js')) ${code};`;

it.each([
  { preload: inBuild('process.exit(2)'), failure: 'the build exited with 2' },
  { preload: inBuild('process.kill(process.pid, 9)'), failure: 'the build exited with SIGKILL' },
  { failure: 'vitest exited with 1' },
  { preload: killVitestAtExit, failure: 'vitest exited with SIGKILL' },
  { filters: ['test-plan', '-t', 'no such title'], failure: 'no test ran' },
])(
  'lists $failure as the failure of a run',
  ({ preload = '', filters = ['no-such-file'], failure }) => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-results-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const env = {
      PATH: process.env['PATH'],
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}`,
      CORRAL_TEST_RESULTS: join(dir, 'result.json'),
    };

    const args = [join(import.meta.dirname, 'test.js'), 'all', ...filters];
    const { status, stdout } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });

    expect(stdout).toContain(`failed: ${failure}\n0 passed, 1 failed`);
    expect(status).toBe(1);
  },
);
