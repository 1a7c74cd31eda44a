// Answers of the v3 API as the history has them: a revision is an index, and create revisions are left out, since a
// put keeps them where v2's set does not.
import type { Outcome, KeyVersion } from '@corral/checker';
import type { KeyValue } from '@corral/etcd-client/v3';
import type { Performed } from './store-api.js';

type Refusal = Extract<Outcome, { kind: 'refused' }>['reason'];
type Found = Pick<KeyValue, 'value' | 'modRevision'>;

/** `after`: the key afterwards, or why the action did not take place. */
export function done(
  { revision: index, endpoint }: { readonly revision: number; readonly endpoint: string },
  left: Found | Refusal | undefined,
  before?: Found,
): Performed {
  if (typeof left === 'string') {
    return { outcome: { kind: 'refused', reason: left, index }, endpoint };
  }
  const node = left && versionOf(left);
  const previous = before && versionOf(before);
  return { outcome: { kind: 'ok', node, previous, index }, endpoint };
}

export function written(value: string, modRevision: number): Found {
  return { value, modRevision };
}

export function versionOf({ value, modRevision }: Found): KeyVersion {
  return { value, modifiedIndex: modRevision, createdIndex: 0 };
}
