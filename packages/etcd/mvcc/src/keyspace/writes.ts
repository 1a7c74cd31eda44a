// Write operations on keys: put and delete, alone or in a transaction, and lease revocation.
import type { MvccError } from '../requests/errors.js';
import { keyRange } from '../requests/key-range.js';
import type { KeyRange } from '../requests/key-range.js';
import type { Keyspace } from './keyspace.js';
import type {
  Bytes,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
} from '../requests/requests.js';
import type { Incremental } from './incremental.js';
import type { Version } from './version.js';

export type WriteOptions = { readonly revision: number; readonly stepsMax: number };

export function validatePut(keyspace: Keyspace, request: PutRequest): MvccError | undefined {
  return validateLease(keyspace, request) ?? validateKeyExists(keyspace, request);
}

/** Like `validatePut`, but checks the key before the lease, as etcd does in a transaction. */
export function validatePutInTxn(keyspace: Keyspace, request: PutRequest): MvccError | undefined {
  return validateKeyExists(keyspace, request) ?? validateLease(keyspace, request);
}

export function putKey(keyspace: Keyspace, request: PutRequest, revision: number): PutResponse {
  const { key, prevKv, ignoreValue, ignoreLease } = request;
  const previous = keyspace.index.get(key)?.live;
  const value = ignoreValue ? (previous?.value ?? '') : request.value;
  const lease = ignoreLease ? (previous?.lease ?? 0n) : request.lease;
  keyspace.put(key, value, lease, revision);
  return { header: { revision }, prevKv: prevKv ? previous : undefined };
}

export function* deleteKeys(
  keyspace: Keyspace,
  request: DeleteRangeRequest,
  { revision, stepsMax }: WriteOptions,
): Incremental<DeleteRangeResponse> {
  const prevKvs: Version[] = [];
  const options = { revision, stepsMax, prevKvs: request.prevKv ? prevKvs : undefined };
  let range: KeyRange | undefined = keyRange(request.key, request.rangeEnd);
  let deleted = 0;
  while (range !== undefined) {
    const batch = keyspace.deleteRange(range, options);
    deleted += batch.deleted;
    range = batch.next === undefined ? undefined : { ...range, from: batch.next };
    if (range !== undefined) yield;
  }
  return { header: { revision: keyspace.revision }, deleted, prevKvs };
}

/** Removes a lease and deletes its keys in key order. */
export function* revokeLease(
  keyspace: Keyspace,
  id: bigint,
  { revision, stepsMax }: WriteOptions,
): Incremental<void> {
  const keys = keyspace.leases.get(id)?.keys ?? new Set();
  if (keys.size <= stepsMax) {
    for (const key of [...keys].sort()) {
      const current = keyspace.index.get(key)?.live;
      if (current !== undefined) keyspace.delete(current, revision);
    }
  } else {
    // With this many keys, scanning the whole index in order is faster than sorting them.
    const options = { revision, stepsMax, lease: id };
    let from: Bytes | undefined = '';
    while (from !== undefined) {
      from = keyspace.deleteRange({ from, to: undefined }, options).next;
      if (from !== undefined) yield;
    }
  }
  keyspace.leases.remove(id);
}

function validateLease(keyspace: Keyspace, { lease }: PutRequest): MvccError | undefined {
  const isMissing = lease !== 0n && keyspace.leases.get(lease) === undefined;
  return isMissing ? 'leaseNotFound' : undefined;
}

/** `ignoreValue` and `ignoreLease` keep a field of the existing key, so the key must exist. */
function validateKeyExists(keyspace: Keyspace, request: PutRequest): MvccError | undefined {
  if (!request.ignoreValue && !request.ignoreLease) return undefined;
  return keyspace.index.get(request.key)?.live === undefined ? 'keyNotFound' : undefined;
}
