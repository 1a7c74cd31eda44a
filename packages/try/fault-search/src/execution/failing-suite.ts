// Ends a search in which every test fails without a fault for the same reason.
import { ClusterError } from '@corral/kit';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { findCommonFailure } from '../state/common-failure.js';
import type { CommonFailure } from '../state/common-failure.js';
import type { SearchState } from '../state/search-state.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { ListDependencies } from './list-tests.js';
import type { SearchOptions } from './options.js';

/**
 * Checks whether tests that all fail individually for the same reason pass when the whole command runs. Returns
 * undefined without running anything if there is no such common failure, or if it is a hang. `guard` protects
 * the user's report files during the run.
 */
export async function checkWholeCommand(
  state: SearchState,
  { say: print }: SearchOptions,
  { monitor, deadline, whole }: ListDependencies,
  guard: <T>(work: () => Promise<T>) => Promise<T>,
): Promise<boolean | undefined> {
  const failure = findConfirmedFailure(state);
  if (failure === undefined || failure.run.isHung) return undefined;
  print(
    `${describeFailure(failure, state.tests.length)}\nchecking whether the tests pass as a whole\n`,
  );
  const invocation = whole.tests[0]?.start().invocation;
  const { code } = await guard(() =>
    monitor.run({ invocation, limitMs: Infinity, signal: deadline.signal }),
  );
  return code === 0 && !deadline.hasPassed;
}

/** Throws ClusterError E_FAILED if all tests, or all sampled tests, fail without a fault for the same reason. */
export function rejectFailingSuite(
  state: SearchState,
  { protocol, signal }: SearchOptions,
  monitor: ConnectionMonitor,
): void {
  const { tests } = state;
  const failure = findConfirmedFailure(state);
  if (failure === undefined || signal.aborted) return;
  const message = describeFailure(failure, tests.length);
  if (!monitor.isConnected && protocol.unreachable !== undefined) {
    throw monitor.createNoRequestError(
      `, and ${message}\nIf the cause is not the connection, fix that first`,
    );
  }
  throw new ClusterError('E_FAILED', message, {
    remedies: [
      ...(failure.run.isHung ? (['increase --run-timeout'] as const) : []),
      monitor.suggestBaselineRun('them'),
      ...(failure.failedCount < tests.length
        ? (['--test ID  # searches one test that you know to pass'] as const)
        : []),
    ],
  });
}

function findConfirmedFailure({ tests }: SearchState): CommonFailure | undefined {
  const failure = findCommonFailure(tests);
  return failure?.nextSample === undefined ? failure : undefined;
}

function describeFailure({ run, failedCount }: CommonFailure, testCount: number): string {
  const subject =
    failedCount === testCount
      ? `all ${testCount} tests`
      : `all ${failedCount} tests that were sampled from the ${testCount}`;
  const summary = summarizeFailure(run);
  const location = formatLocation(summary);
  const lines = [...summary.message, ...(location === undefined ? [] : [`at ${location}`])];
  const problem = run.isHung
    ? 'timed out without a fault'
    : 'failed without a fault, for the same reason';
  return `${subject} ${problem}. For example, ${run.test}:${lines.map((line) => `\n  ${line}`).join('')}`;
}
