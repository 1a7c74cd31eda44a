// Lock primitives that work like those of etcd's own clients. A client queues for a lock by
// creating a leased key under the lock's name. The oldest key holds the lock, and its create
// revision guards the holder's writes.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import { toFailedResult } from './failed-result.js';
import type { OperationResult } from './store-api.js';
import { toResult, writtenValue } from './v3-outcomes.js';

export type LockKey = {
  readonly lock: string;
  readonly key: string;
  readonly createRevision: number;
};

/** Queues for the lock. Returns undefined if the lease already has a key for this lock. */
export async function createLockKey(
  etcd3: Etcd3Client,
  lock: string,
  lease: bigint,
): Promise<LockKey | undefined> {
  const key = `${lock}/${BigInt.asUintN(64, lease).toString(16)}`;
  const { succeeded, revision } = await etcd3.txn({
    if: [{ key, createRevision: 0 }],
    then: [{ put: key, value: '', lease }],
  });
  return succeeded ? { lock, key, createRevision: revision } : undefined;
}

/**
 * Returns the create revision of the key that currently holds the lock (undefined if the lock is
 * free), and the store revision of this read.
 */
export async function findLockHolder(
  etcd3: Etcd3Client,
  lock: string,
): Promise<{ readonly createRevision: number | undefined; readonly revision: number }> {
  const oldestFirst = { sortBy: 'createRevision', limit: 1 } as const;
  const { kvs, revision } = await etcd3.list({ prefix: `${lock}/` }, oldestFirst);
  return { createRevision: kvs[0]?.createRevision, revision };
}

/**
 * Releases the lock by deleting its key. Whether or not this call deleted the key, it is gone at the returned
 * `revision`.
 */
export async function deleteLockKey(
  etcd3: Etcd3Client,
  { key, createRevision }: LockKey,
): Promise<{ readonly wasDeleted: boolean; readonly revision: number }> {
  const removal = { if: [{ key, createRevision }], then: [{ delete: key }] };
  const { succeeded, revision } = await etcd3.txn(removal);
  return { wasDeleted: succeeded, revision };
}

export async function checkLockKey(
  etcd3: Etcd3Client,
  { key, createRevision }: LockKey,
): Promise<{ readonly exists: boolean; readonly revision: number }> {
  const { kvs, revision } = await etcd3.list(key);
  return { exists: kvs[0]?.createRevision === createRevision, revision };
}

type GuardedWriteResult = OperationResult & {
  /** Whether the lock key existed. Undefined if the request failed. */
  readonly lockKeyExists: boolean | undefined;
  readonly revision: number;
};

/** Writes `key` if the lock key still exists, and reads it otherwise. Never rejects. */
export async function writeGuarded(
  etcd3: Etcd3Client,
  { key: guard, createRevision }: LockKey,
  key: string,
  value: string,
): Promise<GuardedWriteResult> {
  try {
    const response = await etcd3.txn({
      if: [{ key: guard, createRevision }],
      then: [{ put: key, value, previous: true }],
      else: [{ get: key }],
    });
    const { succeeded, revision } = response;
    const existing = response.results[0]?.kvs[0];
    const result = succeeded
      ? toResult(response, writtenValue(value, revision), existing)
      : toResult(response, existing ?? 'not-found');
    return { ...result, lockKeyExists: succeeded, revision };
  } catch (error) {
    const failure = toFailedResult(error, error instanceof Etcd3ApiError);
    return { ...failure, lockKeyExists: undefined, revision: 0 };
  }
}
