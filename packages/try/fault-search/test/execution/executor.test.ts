import { once } from 'node:events';
import { expect, it } from 'vitest';
import { executeRun } from '../../src/execution/executor.js';
import type { TestEnvironment, TestRun } from '../../src/index.js';
import type { PreparedRun, TestResult } from '../../src/runners/runner.js';
import { parseRun } from '../support/runs.js';

const crash: TestResult = { status: 'failed', failure: { kind: 'crash', message: 'SIGTERM' } };

function execute(run: TestEnvironment['run'], runner: Omit<PreparedRun, 'invocation'>) {
  const test = { id: 'a', group: '', start: () => ({ invocation: { words: ['a'] }, ...runner }) };
  return executeRun(
    { run },
    { test, purpose: 'baseline', isExclusive: false, needsNewServer: false, timeoutMs: Infinity },
    { protocol: 'etcd', signal: new AbortController().signal },
  );
}

it.concurrent.each<[TestResult, number]>([
  [{ status: 'passed' }, 0],
  [{ status: 'failed', failure: { kind: 'assertion', message: 'wrong' } }, 1],
])(
  'kills a process that keeps running after its test has finished, and keeps the result %j',
  async (result, code) => {
    const linger: TestEnvironment['run'] = async ({ signal }) => {
      await once(signal!, 'abort');
      return parseRun('', { code: 143, isHung: true });
    };
    let polls = 0;

    const run = await execute(linger, { read: () => result, hasFinished: () => (polls += 1) > 1 });

    expect([polls, run]).toMatchObject([2, { code, isHung: false, result }]);
  },
);

it.each<[string, Partial<TestRun>, TestResult, Partial<TestRun>]>([
  ['a failed test with exit code 0', { code: 0 }, { status: 'failed' }, { code: 1 }],
  ['a skipped test with exit code 5', { code: 5 }, { status: 'skipped' }, { code: 0 }],
  [
    'a hang that looks like a crash',
    { code: 143, isHung: true },
    crash,
    { result: { status: 'failed' } },
  ],
])('reconciles the exit code with the test result for %s', async (_, exit, result, expected) => {
  const run = await execute(() => Promise.resolve(parseRun('', exit)), { read: () => result });

  expect(run).toEqual(expect.objectContaining(expected));
});

it('keeps the real exit code when the process had already exited before Corral tried to kill it', async () => {
  const readStoreSlowly: TestEnvironment['run'] = async ({ signal }) => {
    await once(signal!, 'abort');
    return parseRun('', { code: 1 });
  };

  const run = await execute(readStoreSlowly, {
    read: () => ({ status: 'passed' }),
    hasFinished: () => true,
  });

  expect(run?.code).toBe(1);
});
