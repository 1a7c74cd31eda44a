// Extracts the keys that a v3 request refers to, and the keys that it changed.
import type { MessageOf, RpcName, requestOp, responseOp } from '@corral/etcd3';
import { oneKey } from '../../names/key-ranges.js';
import type { KeyRange } from '../../names/key-ranges.js';
import type { ResponseOf } from './v3-answers.js';
import type { RequestOf } from './v3-requests.js';

type Operation = MessageOf<typeof requestOp>;
type OperationResult = MessageOf<typeof responseOp>;

/**
 * Returns the keys that a request may change or, if it is read-only, the keys that it reads. Keys
 * that appear only in a condition are ignored.
 */
export function keysAskedFor(name: RpcName, request: object): readonly KeyRange[] {
  if (name === 'put') return [oneKey((request as RequestOf<'put'>).key)];
  if (name === 'range' || name === 'deleteRange') return [rangeOf(request as WireRange)];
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
  if (requestTxn !== undefined) return keysAskedFor('txn', requestTxn);
  if (requestPut !== undefined) return [oneKey(requestPut.key)];
  const range = requestRange ?? requestDeleteRange;
  return range === undefined ? [] : [rangeOf(range)];
}

/**
 * A put or a delete. `lease` is the put's lease ID (0 for none), `kept` if the key keeps its lease,
 * or `deleted`.
 */
export type Change = { readonly keys: KeyRange; readonly lease: bigint | 'kept' | 'deleted' };

/** Returns the changes that a request made, according to its response. */
export function changesOf(name: RpcName, request: object, response: object): readonly Change[] {
  switch (name) {
    case 'put': {
      const { key, lease, ignoreLease } = request as RequestOf<'put'>;
      return [createChange(key, ignoreLease ? 'kept' : lease)];
    }
    case 'deleteRange': {
      const { deleted } = response as ResponseOf<'deleteRange'>;
      return deleted > 0 ? [{ keys: rangeOf(request as WireRange), lease: 'deleted' }] : [];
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
        createChange((response as ResponseOf<'lock'>).key, (request as RequestOf<'lock'>).lease),
      ];
    case 'unlock':
      return [createChange((request as RequestOf<'unlock'>).key, 'deleted')];
    case 'campaign': {
      const { leader } = response as ResponseOf<'campaign'>;
      return leader === undefined ? [] : [createChange(leader.key, leader.lease)];
    }
    case 'resign': {
      const { leader } = request as RequestOf<'resign'>;
      return leader === undefined ? [] : [createChange(leader.key, 'deleted')];
    }
    default:
      return [];
  }
}

function createChange(key: string, lease: Change['lease']): Change {
  return { keys: oneKey(key), lease };
}

function getOperationChanges(
  { requestPut, requestDeleteRange, requestTxn }: Operation,
  result: OperationResult | undefined,
): readonly Change[] {
  if (requestPut !== undefined) return changesOf('put', requestPut, {});
  const { responseDeleteRange, responseTxn } = result ?? {};
  if (requestDeleteRange !== undefined && responseDeleteRange !== undefined) {
    return changesOf('deleteRange', requestDeleteRange, responseDeleteRange);
  }
  return requestTxn !== undefined && responseTxn !== undefined
    ? changesOf('txn', requestTxn, responseTxn)
    : [];
}

/** A key range as it appears in v3 messages. */
export type WireRange = { readonly key: string; readonly rangeEnd: string };

export function rangeOf({ key, rangeEnd }: WireRange): KeyRange {
  if (rangeEnd === '') return oneKey(key);
  return rangeEnd === '\0' ? { from: key } : { from: key, to: rangeEnd };
}
