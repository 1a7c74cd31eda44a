// Converts v3 responses to history outcomes. A revision becomes an index. Create revisions are
// omitted, because a v3 put preserves them whereas a v2 set does not.
import type { Outcome, KeyVersion } from '@corral/checker';
import type { KeyValue } from '@corral/etcd-client/v3';
import type { Performed } from './store-api.js';

type Refusal = Extract<Outcome, { kind: 'refused' }>['reason'];
type Found = Pick<KeyValue, 'value' | 'modRevision'>;

/** `after` is the key's state after the action, or the reason why the action did not take place. */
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
