// Validates requests independently of the store's content, so that the server can reject them
// before proposing. Each check returns the first error, in the order in which etcd checks, or
// undefined.
import type { MvccError } from './requests/errors.js';
import type { KeyRange } from './requests/key-range.js';
import {
  isEmptyRange,
  isInUnion,
  keyRange,
  unboundedRangeEnd,
  unionRanges,
} from './requests/key-range.js';
import type {
  Bytes,
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
} from './requests/requests.js';
import { createWatchFilter } from './watch/watch-filter.js';

/** The maximum lease TTL in seconds, about 285 years. */
const leaseTtlMax = 9_000_000_000;

export function checkRange(request: RangeRequest): MvccError | undefined {
  if (request.key === '') return 'emptyKey';
  const { sortOrder, sortTarget } = request;
  const isValid = sortOrder >= 0 && sortOrder <= 2 && sortTarget >= 0 && sortTarget <= 4;
  return isValid ? undefined : 'invalidSortOption';
}

export function checkPut(request: PutRequest): MvccError | undefined {
  if (request.key === '') return 'emptyKey';
  if (request.ignoreValue && request.value !== '') return 'valueProvided';
  if (request.ignoreLease && request.lease !== 0n) return 'leaseProvided';
  return undefined;
}

export function checkDeleteRange(request: DeleteRangeRequest): MvccError | undefined {
  return request.key === '' ? 'emptyKey' : undefined;
}

export function checkLeaseGrant(request: LeaseGrantRequest): MvccError | undefined {
  return request.ttl > leaseTtlMax ? 'leaseTtlTooLarge' : undefined;
}

export function checkWatch(request: WatchCreateRequest): MvccError | undefined {
  return isEmptyRange(createWatchFilter(request).range) ? 'emptyRange' : undefined;
}

/**
 * Validates a transaction and its operations. `maxOps` limits the length of each list: compare,
 * success and failure. For a nested transaction, the limit is reduced by the length of its parent's
 * longest list.
 */
export function checkTxn(request: TxnRequest, maxOps: number): MvccError | undefined {
  return (
    checkOperations(request, maxOps) ??
    checkOverlaps(request.success) ??
    checkOverlaps(request.failure)
  );
}

/**
 * Rejects a branch that writes the same key twice. Most branches have fewer than two writes, and
 * skip the full check.
 */
function checkOverlaps(branch: readonly RequestOp[]): MvccError | undefined {
  let changes = 0;
  for (const { requestRange, requestTxn } of branch) {
    if (requestRange === undefined) changes += requestTxn === undefined ? 1 : 2;
  }
  return changes < 2 ? undefined : collectWrites(branch).error;
}

function checkOperations(request: TxnRequest, maxOps: number): MvccError | undefined {
  const { compare, success, failure } = request;
  const remainingOps = maxOps - Math.max(compare.length, success.length, failure.length);
  if (remainingOps < 0) return 'tooManyOperations';
  if (compare.some(({ key }) => key === '')) return 'emptyKey';
  for (const branch of [success, failure]) {
    for (const operation of branch) {
      const error = checkOperation(operation, remainingOps);
      if (error !== undefined) return error;
    }
  }
  return undefined;
}

function checkOperation(operation: RequestOp, maxOps: number): MvccError | undefined {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
  if (requestRange !== undefined) return checkRange(requestRange);
  if (requestPut !== undefined) return checkPut(requestPut);
  if (requestDeleteRange !== undefined) return checkDeleteRange(requestDeleteRange);
  if (requestTxn !== undefined) return checkOperations(requestTxn, maxOps);
  return 'keyNotFound';
}

type BranchWrites = {
  readonly puts: ReadonlySet<Bytes>;
  readonly deleted: readonly KeyRange[];
  readonly error?: MvccError;
};

/**
 * Collects a branch's puts and deletions, and rejects a key that is put twice, or both put and
 * deleted. As in etcd, two conflicts go undetected:
 * - a put inside a deleted range that has no end;
 * - a put in one nested transaction, and a deletion in a later one.
 */
function collectWrites(branch: readonly RequestOp[]): BranchWrites {
  const directRanges: KeyRange[] = [];
  for (const { requestDeleteRange } of branch) {
    if (requestDeleteRange === undefined || requestDeleteRange.rangeEnd === unboundedRangeEnd)
      continue;
    const range = keyRange(requestDeleteRange.key, requestDeleteRange.rangeEnd);
    if (!isEmptyRange(range)) directRanges.push(range);
  }
  let deleted = unionRanges(directRanges, []);
  const puts = new Set<Bytes>();
  const addPuts = (keys: Iterable<Bytes>): boolean => {
    for (const key of keys) {
      if (puts.has(key) || isInUnion(deleted, key)) return false;
      puts.add(key);
    }
    return true;
  };
  for (const { requestTxn } of branch) {
    if (requestTxn === undefined) continue;
    const success = collectWrites(requestTxn.success);
    if (success.error !== undefined) return success;
    const failure = collectWrites(requestTxn.failure);
    if (failure.error !== undefined) return failure;
    // Merge the puts of both branches before checking for duplicates. Only one branch runs, so both may put
    // the same key.
    if (!addPuts(new Set([...success.puts, ...failure.puts]))) return duplicateKeyResult;
    deleted = unionRanges(unionRanges(deleted, success.deleted), failure.deleted);
  }
  for (const { requestPut } of branch) {
    if (requestPut !== undefined && !addPuts([requestPut.key])) return duplicateKeyResult;
  }
  return { puts, deleted };
}

const duplicateKeyResult: BranchWrites = { puts: new Set(), deleted: [], error: 'duplicateKey' };
