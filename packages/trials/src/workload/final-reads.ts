// The last word on every key that a workload touched: without it a write that nobody read again could
// be lost unseen. A listing is taken linearizably, and counts as one read of each of its keys; what it
// shows and nobody is known to have written counts, too.
import type { Operation, KeyVersion } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import type { Place } from './draw.js';

const listingMs = 10_000;

/** Reads all keys of `locations`, which come folder by folder; rejects when no member answers. */
export async function readAll(
  client: StoreClient,
  reader: number,
  places: Iterable<Place>,
): Promise<readonly Operation[]> {
  const operations: Operation[] = [];
  let listing: Listing | undefined;
  const record = (key: string, seen: Listing): void => {
    const { invokedAt, returnedAt, index } = seen;
    const found = seen.nodes.get(key);
    seen.nodes.delete(key);
    const outcome: Operation['outcome'] =
      found === undefined
        ? { kind: 'refused', reason: 'not-found', index }
        : { kind: 'ok', node: found, previous: undefined, index };
    const action = { kind: 'get', quorum: true } as const;
    operations.push({ client: reader, key, action, invokedAt, returnedAt, outcome });
  };
  const finish = (seen: Listing | undefined): void => {
    for (const key of [...(seen?.nodes.keys() ?? [])]) record(key, seen as Listing);
  };
  for (const { folder, key } of places) {
    if (listing?.folder !== folder) {
      finish(listing);
      listing = await list(client, folder);
    }
    record(key, listing);
  }
  finish(listing);
  return operations;
}

type Listing = {
  readonly folder: string;
  readonly nodes: Map<string, KeyVersion>;
  readonly index: number;
  readonly invokedAt: number;
  readonly returnedAt: number;
};

async function list(client: StoreClient, folder: string): Promise<Listing> {
  const invokedAt = systemClock.now();
  const { keys, index } = await client.list(folder, listingMs);
  return { folder, nodes: new Map(keys), index, invokedAt, returnedAt: systemClock.now() };
}
