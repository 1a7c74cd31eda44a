// A lease-based lock that is compatible with etcd's own clients and etcdctl. Each contender creates
// a key under the lock's name, and the oldest key holds the lock.
import { toByteString, endOfPrefix } from './bytes.js';
import type { Bytes } from './bytes.js';
import type { Etcd3Caller } from './caller.js';
import type { Lease } from './lease.js';
import { waitForChange } from './watch.js';

type QueueEntry = {
  /** The contender's key, with one character per byte. */
  readonly key: string;
  readonly createRevision: number;
};

/** Sorts by create revision, descending. */
const latestFirst = { sortTarget: 2, sortOrder: 2 };

/**
 * Joins the queue for the lock `name` by creating a key with `value`, and resolves once that key is
 * the oldest. A caller that gives up early must delete the key or revoke the lease.
 */
export async function enqueueAndWait(
  caller: Etcd3Caller,
  {
    name,
    lease,
    value = '',
  }: { readonly name: Bytes; readonly lease: Lease; readonly value?: Bytes },
  signal?: AbortSignal,
): Promise<QueueEntry> {
  const prefix = `${toByteString(name)}/`;
  const range = { key: prefix, rangeEnd: endOfPrefix(prefix) };
  const key = `${prefix}${BigInt.asUintN(64, lease.id).toString(16)}`;
  const enqueueRequest = {
    compare: [{ key, target: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value: toByteString(value), lease: lease.id } }],
    failure: [{ requestRange: { key } }],
  };
  // A retry is safe, because the transaction writes nothing if the key already exists.
  const enqueued = await caller.call('txn', enqueueRequest, { signal, repeats: true });
  const existingKey = enqueued.responses[0]?.responseRange?.kvs[0];
  const createRevision = existingKey?.createRevision ?? enqueued.header?.revision ?? 0;
  // Read our own key along with its predecessor, to check that it still exists. If its lease
  // expired or someone deleted it, an empty queue would not mean that we hold the lock.
  const predecessorRequest = {
    ...range,
    maxCreateRevision: createRevision,
    ...latestFirst,
    limit: 2,
  };
  for (;;) {
    const response = await caller.call('range', predecessorRequest, { signal });
    const [newest, predecessor] = response.kvs;
    if (newest?.key !== key) {
      throw new Error(
        `${Buffer.from(key, 'latin1').toString()} was deleted while waiting for the lock`,
      );
    }
    if (predecessor === undefined) return { key, createRevision };
    const startRevision = (response.header?.revision ?? 0) + 1;
    await waitForChange(caller, { key: predecessor.key, startRevision, filters: [0] }, signal);
  }
}
