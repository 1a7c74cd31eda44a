// Waits between two tests of one process, until the operator has finished the work of the first.
import type { Clock } from '@corral/kit';
import { findActivityEnd, findFaultEnd } from '../requests/timeline.js';
import type { RunView } from './test-pauser.js';

const quietMs = 100;
/** How long to wait for the operator to become idle. Some operators never do, so the next test then starts anyway. */
const busyWaitMaxMs = 1_000;
/**
 * How long to wait for the operator to recover from a fault. Informers back off for up to 5 s before they
 * reopen a watch.
 */
const recoveryWaitMaxMs = 6_000;
const pollMs = 20;

/**
 * Waits until the operator has recovered from the fault and is idle. Returns false if it does not recover in
 * time, in which case the fault would affect the next test too.
 */
export async function waitUntilIdle(clock: Clock, run: RunView): Promise<boolean> {
  const { requests } = run;
  // Wait for closed watches to reopen only if the operator was already watching before the test. Otherwise the
  // test has started and stopped the operator itself, and the watches will never reopen.
  const outlivesTest = requests.some(({ isCarriedOver }) => isCarriedOver === true);
  const hasRecovered = (): boolean => {
    const faultEnd = findFaultEnd(requests);
    return faultEnd <= run.now() || (faultEnd === Infinity && !outlivesTest);
  };
  const waitUntil = async (isDone: () => boolean, maxMs: number): Promise<boolean> => {
    const deadline = run.now() + maxMs;
    while (!isDone() && run.now() < deadline) await clock.sleep(pollMs);
    return isDone();
  };
  if (!(await waitUntil(hasRecovered, recoveryWaitMaxMs))) return false;
  const startedAt = run.now();
  await waitUntil(
    () => Math.max(startedAt, findActivityEnd(requests)) + quietMs <= run.now(),
    busyWaitMaxMs,
  );
  return true;
}
