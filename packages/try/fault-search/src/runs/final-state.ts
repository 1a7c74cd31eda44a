// The contents of etcd at the end of a run. Rules read them through this file, which makes them handle the case
// that the contents are unknown.
import { singleKeyRange } from '@corral/fault-proxy';
import type { KeyRange } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit/internal';
import type { Observation } from '@corral/kit/internal';
import type { FinalState, StoredKey } from './test-run.js';

/** The fields of a `TestRun` that describe the contents. A test environment of an earlier release only sets `store`. */
type RecordedState = {
  readonly finalState?: Observation<FinalState> | undefined;
  readonly store?: readonly StoredKey[] | undefined;
};

/** Returns the final keys for which `isRelevant` is true. They are missing if a relevant range has an unknown state. */
export function observeKeys(
  { finalState, store }: RecordedState,
  isRelevant: (range: KeyRange) => boolean,
): Observation<readonly StoredKey[]> {
  const state = finalState ?? fromStore(store);
  if (state.kind === 'missing') return state;
  const { keys, gaps } = state.value;
  const gap = gaps.find(({ range }) => isRelevant(range));
  if (gap !== undefined) return notObserved(gap.reason);
  return observed(keys.filter(({ key }) => isRelevant(singleKeyRange(key))));
}

function fromStore(keys: readonly StoredKey[] | undefined): Observation<FinalState> {
  return keys === undefined
    ? notObserved('the test environment did not report the contents of etcd')
    : observed({ keys, gaps: [] });
}
