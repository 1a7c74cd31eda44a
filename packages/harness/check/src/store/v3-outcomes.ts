// Converts v3 responses to history outcomes. A revision becomes an index. Create revisions are
// omitted, because a v3 put preserves them whereas a v2 set does not.
import type { Outcome, KeyVersion } from '@corral/history-checker';
import type { KeyValue } from '@corral/etcd-client/v3';
import type { OperationResult } from './store-api.js';

type RejectionReason = Extract<Outcome, { kind: 'refused' }>['reason'];
type VersionedValue = Pick<KeyValue, 'value' | 'modRevision'>;

/**
 * Builds the result of an operation from a v3 response. `after` is the key's state after the action
 * (undefined if deleted), or the reason why the action was rejected.
 */
export function toResult(
  { revision: index, endpoint }: { readonly revision: number; readonly endpoint: string },
  after: VersionedValue | RejectionReason | undefined,
  before?: VersionedValue,
): OperationResult {
  if (typeof after === 'string') {
    return { outcome: { kind: 'refused', reason: after, index }, endpoint };
  }
  const node = after && toKeyVersion(after);
  const previous = before && toKeyVersion(before);
  return { outcome: { kind: 'ok', node, previous, index }, endpoint };
}

export function writtenValue(value: string, modRevision: number): VersionedValue {
  return { value, modRevision };
}

export function toKeyVersion({ value, modRevision }: VersionedValue): KeyVersion {
  return { value, modifiedIndex: modRevision, createdIndex: 0 };
}
