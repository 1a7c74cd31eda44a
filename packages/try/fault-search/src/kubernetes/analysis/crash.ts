// Detects that an operator has crashed or stopped in a failed run.
import { findWatchesEnd } from '@corral/fault-proxy/kubernetes';
import { hasCrashedOutsideTest } from '../../runners/output.js';
import { findFaultedRequest, getOutputLines } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { findCheckTime, getRequests } from './timeline.js';

/** An operator counts as stopped if it had no open watch for this long before the test failed. */
const stoppedAfterMs = 5_000;
/**
 * Matches the kinds of fault that close the operator's watches. After these, a closed watch is not a sign of a
 * crash.
 */
const watchClosingKindPattern = /^(killed-|watch-|restarted)/;

/**
 * Describes how the operator crashed or stopped, or returns undefined if it kept running. A panic in the test's
 * own code does not count, because the test may just have used an object that was not ready.
 */
export function describeCrash(run: TestRun, baselines: readonly TestRun[]): string | undefined {
  if (run.code === 0) return undefined;
  if (!run.isHung && hasCrashedOutsideTest(getOutputLines(run))) return 'The operator crashed.';
  const request = findFaultedRequest(run);
  if (watchClosingKindPattern.test(request?.failure ?? '') || request?.sort === 'watch') {
    return undefined;
  }
  return hasStoppedWatching(run) && !baselines.some(hasStoppedWatching)
    ? 'The operator stopped: it closed all its watches and did not reopen them.'
    : undefined;
}

function hasStoppedWatching(run: TestRun): boolean {
  const failedAt = run.result?.failure?.at;
  const end = failedAt === undefined ? findCheckTime(run) : failedAt - run.from;
  return end - findWatchesEnd(getRequests(run)) >= stoppedAfterMs;
}
