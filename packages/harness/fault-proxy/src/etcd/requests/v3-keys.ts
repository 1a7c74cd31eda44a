// Extracts the keys that a v3 request refers to, and the keys that it changed.
import type { MessageOf, RpcName, requestOp, responseOp } from '@corral/v3-protocol';
import { singleKeyRange } from '../../requests/key-ranges.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import { digestValue } from './digest.js';
import type { KeyWrite } from './request-record.js';
import type { ResponseOf } from './v3-responses.js';
import { formatLeaseId } from './v3-requests.js';
import type { RequestOf } from './v3-requests.js';

type Operation = MessageOf<typeof requestOp>;
type OperationResult = MessageOf<typeof responseOp>;

/**
 * Returns the keys that a request may change or, if it is read-only, the keys that it reads. Keys
 * that appear only in a condition are ignored.
 */
export function getRequestKeys(name: RpcName, request: object): readonly KeyRange[] {
  if (name === 'put') return [singleKeyRange((request as RequestOf<'put'>).key)];
  if (name === 'range' || name === 'deleteRange') return [toKeyRange(request as WireRange)];
  if (name !== 'txn') return [];
  const { success, failure } = request as RequestOf<'txn'>;
  const operations = [...success, ...failure];
  const writes = operations.flatMap((operation) =>
    operation.requestRange === undefined ? getOperationKeys(operation) : [],
  );
  return writes.length > 0 ? writes : operations.flatMap(getOperationKeys);
}

function getOperationKeys(operation: Operation): readonly KeyRange[] {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
  if (requestTxn !== undefined) return getRequestKeys('txn', requestTxn);
  if (requestPut !== undefined) return [singleKeyRange(requestPut.key)];
  const range = requestRange ?? requestDeleteRange;
  return range === undefined ? [] : [toKeyRange(range)];
}

/**
 * A put or a delete. For a put, `lease` is the lease ID (0 for none), or `kept` if the key keeps its lease. For
 * a delete, `lease` is `deleted`.
 */
export type KeyChange = {
  readonly keys: KeyRange;
  readonly lease: bigint | 'kept' | 'deleted';
  /**
   * The written value, with one character per byte. Undefined for a delete, and for a put that keeps the key's
   * value.
   */
  readonly value?: string | undefined;
};

export function toKeyWrite({ keys, lease, value }: KeyChange): KeyWrite {
  return {
    keys,
    isDelete: lease === 'deleted',
    ...(typeof lease === 'bigint' && lease !== 0n && { lease: formatLeaseId(lease) }),
    ...(lease === 'kept' && { keepsLease: true }),
    ...(value !== undefined && { digest: digestValue(Buffer.from(value, 'latin1')) }),
  };
}

export function getChanges(name: RpcName, request: object, response: object): readonly KeyChange[] {
  switch (name) {
    case 'put': {
      const { key, value, lease, ignoreValue, ignoreLease } = request as RequestOf<'put'>;
      return [createChange(key, ignoreLease ? 'kept' : lease, ignoreValue ? undefined : value)];
    }
    case 'deleteRange': {
      const { deleted } = response as ResponseOf<'deleteRange'>;
      return deleted > 0 ? [{ keys: toKeyRange(request as WireRange), lease: 'deleted' }] : [];
    }
    case 'txn': {
      const { success, failure } = request as RequestOf<'txn'>;
      const { succeeded, responses } = response as ResponseOf<'txn'>;
      return (succeeded ? success : failure).flatMap((operation, i) =>
        getOperationChanges(operation, responses[i]),
      );
    }
    case 'lock':
      return [
        createChange(
          (response as ResponseOf<'lock'>).key,
          (request as RequestOf<'lock'>).lease,
          '',
        ),
      ];
    case 'unlock':
      return [createChange((request as RequestOf<'unlock'>).key, 'deleted')];
    case 'campaign': {
      const { leader } = response as ResponseOf<'campaign'>;
      const { value } = request as RequestOf<'campaign'>;
      return leader === undefined ? [] : [createChange(leader.key, leader.lease, value)];
    }
    case 'proclaim': {
      const { leader, value } = request as RequestOf<'proclaim'>;
      return leader === undefined ? [] : [createChange(leader.key, leader.lease, value)];
    }
    case 'resign': {
      const { leader } = request as RequestOf<'resign'>;
      return leader === undefined ? [] : [createChange(leader.key, 'deleted')];
    }
    default:
      return [];
  }
}

function createChange(key: string, lease: KeyChange['lease'], value?: string): KeyChange {
  return { keys: singleKeyRange(key), lease, value };
}

function getOperationChanges(
  { requestPut, requestDeleteRange, requestTxn }: Operation,
  result: OperationResult | undefined,
): readonly KeyChange[] {
  if (requestPut !== undefined) return getChanges('put', requestPut, {});
  const { responseDeleteRange, responseTxn } = result ?? {};
  if (requestDeleteRange !== undefined && responseDeleteRange !== undefined) {
    return getChanges('deleteRange', requestDeleteRange, responseDeleteRange);
  }
  return requestTxn !== undefined && responseTxn !== undefined
    ? getChanges('txn', requestTxn, responseTxn)
    : [];
}

/** A key range as it appears in v3 messages. */
type WireRange = { readonly key: string; readonly rangeEnd: string };

export function toKeyRange({ key, rangeEnd }: WireRange): KeyRange {
  if (rangeEnd === '') return singleKeyRange(key);
  return rangeEnd === '\0' ? { from: key } : { from: key, to: rangeEnd };
}
