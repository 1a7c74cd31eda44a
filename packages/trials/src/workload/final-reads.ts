// The final reads of every key that a workload touched. Without them, a write that is never read
// again could be lost unnoticed. Each linearizable listing counts as one read of each of its keys,
// including keys that no client is known to have written.
import type { Operation, KeyVersion } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import type { Place } from './draw.js';

const listingMs = 10_000;

/** Reads all keys in `locations`, which must be grouped by directory. Rejects if no member responds. */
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
