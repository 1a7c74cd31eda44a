// One place in the queue for a lock, as etcd's own clients take it: a key below the lock's name, which goes with a
// lease. The oldest key holds the lock, and its create revision guards what its client writes.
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

/** Undefined when the lease has a key there already. */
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

/** The create revision of the key that holds the lock at `revision`; undefined when nobody does. */
export async function holderOf(
  etcd3: Etcd3Client,
  lock: string,
): Promise<{ readonly createRevision: number | undefined; readonly revision: number }> {
  const oldest = { sortBy: 'createRevision', limit: 1 } as const;
  const { kvs, revision } = await etcd3.list({ prefix: `${lock}/` }, oldest);
  return { createRevision: kvs[0]?.createRevision, revision };
}

/** `revision` is one at which the key is gone; `wasDeleted` tells whether this has removed it. */
export async function leave(
  etcd3: Etcd3Client,
  { key, createRevision }: Place,
): Promise<{ readonly wasThere: boolean; readonly revision: number }> {
  const removal = { if: [{ key, createRevision }], then: [{ delete: key }] };
  const { succeeded, revision } = await etcd3.txn(removal);
  return { wasThere: succeeded, revision };
}

/** Whether the key is there, at `revision`. */
export async function isThere(
  etcd3: Etcd3Client,
  { key, createRevision }: Place,
): Promise<{ readonly isThere: boolean; readonly revision: number }> {
  const { kvs, revision } = await etcd3.list(key);
  return { isThere: kvs[0]?.createRevision === createRevision, revision };
}

export type Guarded = Performed & {
  /** Undefined where no answer tells. */
  readonly isThere: boolean | undefined;
  readonly revision: number;
};

/** Writes if the key of the place is still there, and reads if not; never rejects. */
export async function writeGuarded(
  etcd3: Etcd3Client,
  { key: guard, createRevision }: Place,
  key: string,
  value: string,
): Promise<Guarded> {
  try {
    const answer = await etcd3.txn({
      if: [{ key: guard, createRevision }],
      then: [{ put: key, value, previous: true }],
      else: [{ get: key }],
    });
    const { succeeded, revision } = answer;
    const found = answer.results[0]?.kvs[0];
    const performed = succeeded
      ? done(answer, written(value, revision), found)
      : done(answer, found ?? 'not-found');
    return { ...performed, isThere: succeeded, revision };
  } catch (error) {
    const failure = failureOf(error, error instanceof Etcd3ApiError);
    return { ...failure, isThere: undefined, revision: 0 };
  }
}
