// Reads the object changes that the test environment has recorded for a run.
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';

/**
 * The fields of a `TestRun` that hold its object changes. A test environment that was written for an earlier
 * release only sets `changes`.
 */
type RecordedFields = {
  readonly objectChanges?: Observation<readonly ObjectChange[]>;
  readonly changes?: readonly ObjectChange[] | undefined;
};

export function observeChanges({
  objectChanges,
  changes,
}: RecordedFields): Observation<readonly ObjectChange[]> {
  if (objectChanges !== undefined) return objectChanges;
  return changes === undefined ? notObserved('the objects were not recorded') : observed(changes);
}

/**
 * Returns the reason why one of the runs has recorded only the names of some objects, and not their fields.
 * Returns undefined if no fields were omitted.
 */
export function findOmissionReason(runs: readonly RecordedFields[]): string | undefined {
  return runs
    .map(observeChanges)
    .flatMap((changes) => (changes.kind === 'present' ? changes.value : []))
    .find(({ omissionReason }) => omissionReason !== undefined)?.omissionReason;
}
