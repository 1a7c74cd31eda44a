// Creates the errors that explain why a search found no fault to try. Running out of time is not one of these
// errors.
import { ClusterError } from '@corral/kit';
import { exclusionReasons } from '../report/wording.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { SearchState } from '../state/search-state.js';
import type { Exclusion, TestState } from '../state/test-state.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { Deadline } from './deadline.js';
import { isKillableWrite, listKillableProcesses } from './kill-targets.js';
import type { SearchOptions } from './options.js';
import { getTestName } from './progress.js';

const outputLinesMax = 20;

/** Throws ClusterError if the search found no fault to try. */
export function rejectEmptySearch(
  { tests, settings }: SearchState,
  { protocol, kill, shard, signal, say: print }: SearchOptions,
  monitor: ConnectionMonitor,
  deadline: Deadline,
): void {
  if (signal.aborted) return;
  const runs = tests.flatMap(({ baselines }) => baselines);
  // A shard whose tests send no requests is not an error, because the tests that do may all belong to other
  // shards.
  const hasOtherTests = (shard?.count ?? 1) > 1 && settings.ownsFault === undefined;
  if (hasOtherTests && tests.every(isIdle)) return;
  if (!monitor.isConnected && protocol.unreachable !== undefined) {
    if (runs.length > 0 || monitor.hasPrintedAdvice)
      throw createNoRequestError(runs, monitor, deadline);
    monitor.printAdvice();
    return;
  }
  const requests = runs.flatMap(({ code, seen }) => (code === 0 ? seen : []));
  if (kill !== undefined && !requests.some(isKillableWrite)) {
    if (deadline.hasPassed) {
      print(
        `--kill ${kill}: no matching process sent a write before the search stopped, so none was killed\n`,
      );
    } else if (requests.length > 0) listKillableProcesses(requests, kill);
  }
  if (deadline.hasPassed || tests.some(({ trials, pending }) => trials.length + pending.length > 0))
    return;
  const excluded = tests.filter(({ exclusion }) => exclusion !== undefined);
  const [first] = excluded;
  if (first?.exclusion !== undefined && excluded.length === tests.length) {
    throw createExclusionError(first, first.exclusion, monitor);
  }
  if (first === undefined && shard === undefined) throw protocol.unasked(runs);
}

/** Whether the test was skipped, or passed without a request. */
function isIdle({ needsBaseline, exclusion, baselines }: TestState): boolean {
  if (exclusion !== undefined) return exclusion.reason === 'skipped';
  return !needsBaseline && baselines.every(({ seen }) => seen.length === 0);
}

function createNoRequestError(
  runs: readonly TestRun[],
  monitor: ConnectionMonitor,
  deadline: Deadline,
): ClusterError {
  const failed = runs.findLast(({ code }) => code !== 0);
  if (failed !== undefined) {
    return monitor.createNoRequestError(
      ', and the tests failed. If the cause in the output below is not the connection, fix that first',
      getOutputLines(failed).slice(-outputLinesMax),
    );
  }
  const result =
    runs.length === 0
      ? 'did not finish'
      : `passed or were skipped${deadline.hasPassed ? ' until time ran out' : ''}`;
  return monitor.createNoRequestError(`, and the tests ${result}`);
}

function createExclusionError(
  state: TestState,
  { reason, shown: run }: Exclusion,
  monitor: ConnectionMonitor,
): ClusterError {
  const name = getTestName(state);
  const runCount = state.baselines.length;
  if (reason === 'flaky') {
    const failedCount = state.baselines.filter(({ code }) => code !== 0).length;
    const message = `${name} failed ${failedCount} of ${runCount} runs without a fault, and it has no concurrent writes that Corral could reorder`;
    return new ClusterError('E_FAILED', message, {
      remedies: [monitor.suggestBaselineRun('it', '--repeat 20')],
    });
  }
  const problem =
    reason === 'fails-alone'
      ? `exited with ${run.code} without a fault, ${runCount === 2 ? 'twice' : `${runCount} times`} in a row`
      : exclusionReasons[reason];
  const lines = getOutputLines(run).slice(-outputLinesMax);
  return new ClusterError(
    'E_FAILED',
    `${name} ${problem}:\n${lines.map((line) => `  ${line}`).join('\n')}`,
    {
      remedies: [monitor.suggestBaselineRun('it')],
    },
  );
}
