// Lock primitives that work like those of etcd's own clients. A client queues for a lock by
// creating a leased key under the lock's name. The oldest key holds the lock, and its create
// revision guards the holder's writes.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import { failureOf } from './failure.js';
import type { Performed } from './store-api.js';
import { done, written } from './v3-outcomes.js';

export type Place = {
  readonly lock: string;
  readonly key: string;
  readonly createRevision: number;
};

/** Queues for the lock. Returns undefined if the lease already has a key for this lock. */
export async function enter(
  etcd3: Etcd3Client,
  lock: string,
  lease: bigint,
): Promise<Place | undefined> {
  const key = `${lock}/${BigInt.asUintN(64, lease).toString(16)}`;
  const { succeeded, revision } = await etcd3.txn({
    if: [{ key, createRevision: 0 }],
    then: [{ put: key, value: '', lease }],
  });
  return succeeded ? { lock, key, createRevision: revision } : undefined;
}

/**
 * Returns the create revision of the key that holds the lock at `revision`. It is undefined if the
 * lock is free.
 */
export async function holderOf(
  etcd3: Etcd3Client,
  lock: string,
): Promise<{ readonly createRevision: number | undefined; readonly revision: number }> {
  const oldestFirst = { sortBy: 'createRevision', limit: 1 } as const;
  const { kvs, revision } = await etcd3.list({ prefix: `${lock}/` }, oldestFirst);
  return { createRevision: kvs[0]?.createRevision, revision };
}

/** The key is gone at the returned `revision`. `wasDeleted` says whether this call deleted it. */
export async function leave(
  etcd3: Etcd3Client,
  { key, createRevision }: Place,
): Promise<{ readonly wasThere: boolean; readonly revision: number }> {
  const removal = { if: [{ key, createRevision }], then: [{ delete: key }] };
  const { succeeded, revision } = await etcd3.txn(removal);
  return { wasThere: succeeded, revision };
}

/** Returns whether the lock key exists at the returned `revision`. */
export async function isThere(
  etcd3: Etcd3Client,
  { key, createRevision }: Place,
): Promise<{ readonly isThere: boolean; readonly revision: number }> {
  const { kvs, revision } = await etcd3.list(key);
  return { isThere: kvs[0]?.createRevision === createRevision, revision };
}

export type GuardedWriteResult = Performed & {
  /** Whether the lock key existed. Undefined if the request failed. */
  readonly isThere: boolean | undefined;
  readonly revision: number;
};

/** Writes `key` if the lock key still exists, and reads it otherwise. Never rejects. */
export async function writeGuarded(
  etcd3: Etcd3Client,
  { key: guard, createRevision }: Place,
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
      ? done(response, written(value, revision), existing)
      : done(response, existing ?? 'not-found');
    return { ...result, isThere: succeeded, revision };
  } catch (error) {
    const failure = failureOf(error, error instanceof Etcd3ApiError);
    return { ...failure, isThere: undefined, revision: 0 };
  }
}
