// A lock by lease, as etcd's own clients and etcdctl take it: each who wants it has a key below its name, and
// the oldest key holds it.
import { bytesOf, endOfPrefix } from './bytes.js';
import type { Bytes } from './bytes.js';
import type { Etcd3Caller } from './caller.js';
import type { Lease } from './lease.js';
import { waitForChange } from './watch.js';

export type Place = {
  /** The key that stands in the queue, with one character for each byte. */
  readonly key: string;
  readonly createRevision: number;
};

/** By create revision, descending. */
const latestFirst = { sortTarget: 2, sortOrder: 2 };

/**
 * Puts a key into the queue `name`, with `value`, and resolves when it is the oldest. A caller that gives up
 * meanwhile has to delete the key, or to end the lease.
 */
export async function queueUp(
  caller: Etcd3Caller,
  {
    name,
    lease,
    value = '',
  }: { readonly name: Bytes; readonly lease: Lease; readonly value?: Bytes },
  signal?: AbortSignal,
): Promise<Place> {
  const prefix = `${bytesOf(name)}/`;
  const range = { key: prefix, rangeEnd: endOfPrefix(prefix) };
  const key = `${prefix}${BigInt.asUintN(64, lease.id).toString(16)}`;
  const enter = {
    compare: [{ key, target: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value: bytesOf(value), lease: lease.id } }],
    failure: [{ requestRange: { key } }],
  };
  // It does nothing the second time.
  const entered = await caller.call('txn', enter, { signal, repeats: true });
  const mine = entered.responses[0]?.responseRange?.kvs[0];
  const createRevision = mine?.createRevision ?? entered.header?.revision ?? 0;
  // Its own key goes with the lease, and could be deleted by anybody: then others hold the lock.
  const upToMine = { ...range, maxCreateRevision: createRevision, ...latestFirst, limit: 2 };
  for (;;) {
    const asked = await caller.call('range', upToMine, { signal });
    const [own, next] = asked.kvs;
    if (own?.key !== key) {
      throw new Error(
        `${Buffer.from(key, 'latin1').toString()} was deleted while waiting for the lock`,
      );
    }
    if (next === undefined) return { key, createRevision };
    const startRevision = (asked.header?.revision ?? 0) + 1;
    await waitForChange(caller, { key: next.key, startRevision, filters: [0] }, signal);
  }
}
