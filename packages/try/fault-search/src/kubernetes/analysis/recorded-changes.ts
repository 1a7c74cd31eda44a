// Reads the object changes that the test environment has recorded for a run.
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { notObserved } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type { TestRun } from '../../runs/test-run.js';

export function observeChanges({ objectChanges }: TestRun): Observation<readonly ObjectChange[]> {
  return objectChanges ?? notObserved('the objects were not recorded');
}

/**
 * Returns the reason why one of the runs has recorded only the names of some objects, and not their fields.
 * Returns undefined if no fields were omitted.
 */
export function findOmissionReason(runs: readonly TestRun[]): string | undefined {
  return runs
    .map(observeChanges)
    .flatMap((changes) => (changes.kind === 'present' ? changes.value : []))
    .find(({ omissionReason }) => omissionReason !== undefined)?.omissionReason;
}
