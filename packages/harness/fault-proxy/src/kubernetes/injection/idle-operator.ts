// Waits between two tests of one process, until the operator has finished the work of the first.
import type { Clock } from '@corral/kit';
import { findActivityEnd, findFaultEnd } from '../requests/timeline.js';
import type { RunView } from './test-pauser.js';

const quietMs = 100;
/** Some operators are never idle. The next test then starts anyway. */
const busyWaitMaxMs = 1_000;
/** Informers back off for up to 5 s before they reopen a watch. */
const recoveryWaitMaxMs = 6_000;
const pollMs = 20;

/** Returns false if the operator has not recovered from the fault, so that the next test would be affected too. */
export async function waitUntilIdle(clock: Clock, run: RunView): Promise<boolean> {
  const { requests } = run;
  // If the test started the operator, it has also stopped it, and the closed watches will never be reopened.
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
