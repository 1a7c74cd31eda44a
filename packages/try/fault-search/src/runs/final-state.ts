// Reads the contents of etcd at the end of a run. Rules must use `observeKeys` for this, because its result
// forces them to handle a run whose final contents are unknown.
import { singleKeyRange } from '@corral/fault-proxy';
import type { KeyRange } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type { StoredKey, TestRun } from './test-run.js';

/**
 * Returns the keys that etcd held at the end of the run, filtered by `isRelevant`. The result has the kind
 * `missing` if the contents of a relevant key range are unknown.
 */
export function observeKeys(
  { finalState }: Pick<TestRun, 'finalState'>,
  isRelevant: (range: KeyRange) => boolean,
): Observation<readonly StoredKey[]> {
  const state =
    finalState ?? notObserved('the test environment did not report the contents of etcd');
  if (state.kind === 'missing') return state;
  const { keys, gaps } = state.value;
  const gap = gaps.find(({ range }) => isRelevant(range));
  if (gap !== undefined) return notObserved(gap.reason);
  return observed(keys.filter(({ key }) => isRelevant(singleKeyRange(key))));
}
