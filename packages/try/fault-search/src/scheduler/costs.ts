// Estimates how long runs take, including the time to start the process of a batch.
import type { Test } from '../runners/runner.js';
import type { LogEntry } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';

/** A process that runs a batch of tests (see `TestBatch`), and is waiting for its next test. */
export type RunningBatch = {
  /** The sequence of ordered tests (see `Test.sequence`) that the process has started but not finished, if any. */
  readonly sequence: Test['sequence'];
  canRun(test: Test): boolean;
};

export function measureEntryMs({ run }: LogEntry): number {
  return run.lengthMs + (run.batch?.startupMs ?? 0);
}

/** Returns how long the latest batch took to start, or 0 if none has started. */
export function estimateStartupMs({ log }: SearchState): number {
  return log.findLast(({ run }) => (run.batch?.startupMs ?? 0) > 0)?.run.batch?.startupMs ?? 0;
}

/** Whether running this test next would require starting a new batch process, or stopping the running one. */
export function switchesBatch(
  { test, isolated }: TestState,
  runningBatch: RunningBatch | undefined,
): boolean {
  if (test === undefined || isolated === undefined) return runningBatch !== undefined;
  return runningBatch?.canRun(test) !== true;
}
