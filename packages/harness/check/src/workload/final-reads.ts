// Reads back every key that a workload touched, so that a lost write cannot go unnoticed. It lists
// each directory linearizably, and records that as one read per key. Keys that no client is known
// to have written are recorded too.
import type { Operation, KeyVersion } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import type { KeyLocation } from './task-generator.js';

const listTimeoutMs = 10_000;

/**
 * Reads the final value of each key, and returns these reads as history operations. `locations` must be
 * grouped by directory. Rejects if no member responds.
 */
export async function readFinalValues(
  client: StoreClient,
  clientNumber: number,
  locations: Iterable<KeyLocation>,
): Promise<readonly Operation[]> {
  const operations: Operation[] = [];
  let listing: Listing | undefined;
  const record = (key: string, snapshot: Listing): void => {
    const { invokedAt, returnedAt, index } = snapshot;
    const version = snapshot.nodes.get(key);
    snapshot.nodes.delete(key);
    const outcome: Operation['outcome'] =
      version === undefined
        ? { kind: 'refused', reason: 'not-found', index }
        : { kind: 'ok', node: version, previous: undefined, index };
    const action = { kind: 'get', quorum: true } as const;
    operations.push({ client: clientNumber, key, action, invokedAt, returnedAt, outcome });
  };
  const recordRemaining = (snapshot: Listing | undefined): void => {
    for (const key of [...(snapshot?.nodes.keys() ?? [])]) record(key, snapshot as Listing);
  };
  for (const { dir, key } of locations) {
    if (listing?.dir !== dir) {
      recordRemaining(listing);
      listing = await list(client, dir);
    }
    record(key, listing);
  }
  recordRemaining(listing);
  return operations;
}

type Listing = {
  readonly dir: string;
  readonly nodes: Map<string, KeyVersion>;
  readonly index: number;
  readonly invokedAt: number;
  readonly returnedAt: number;
};

async function list(client: StoreClient, dir: string): Promise<Listing> {
  const invokedAt = systemClock.now();
  const { keys, index } = await client.list(dir, listTimeoutMs);
  return { dir, nodes: new Map(keys), index, invokedAt, returnedAt: systemClock.now() };
}
