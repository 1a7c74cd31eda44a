// A queue as etcd 2 applications build it. Entries are in-order keys, and a client dequeues one by
// removing it with compare-and-delete. The history records an enqueue as a create of the key that
// the store chose.
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import type { Job, CompletedOperation, Worker } from './job.js';
import { performOperation } from './job.js';
import type { KeyLocation } from './task-generator.js';

/**
 * The prefix of the placeholder key that is recorded when an enqueue's real key is unknown. No real key has
 * this prefix.
 */
const unknownKeyPrefix = '?';

export class QueueJob implements Job {
  readonly #directory: string;
  readonly #nextValue: () => string;

  constructor(directory: string, nextValue: () => string) {
    this.#directory = directory;
    this.#nextValue = nextValue;
  }

  createWorker(prng: Prng): Worker {
    const performNext = async (client: StoreClient): Promise<CompletedOperation> => {
      const shouldEnqueue = prng.next() < 0.5;
      const first = shouldEnqueue ? undefined : await client.first(this.#directory);
      if (first === undefined) return this.#enqueue(client);
      const { key, modifiedIndex } = first;
      return performOperation(client, key, {
        kind: 'compareAndDelete',
        previous: { modifiedIndex },
      });
    };
    return { performNext };
  }

  /**
   * Replaces the placeholder keys of enqueues that got no response. If another operation saw the
   * enqueued value, that reveals the real key.
   */
  finalize(operations: readonly Operation[]): readonly Operation[] {
    const hasUnknownKey = ({ key }: Operation): boolean =>
      key.startsWith(`${this.#directory}/${unknownKeyPrefix}`);
    if (!operations.some(hasUnknownKey)) return operations;
    const keyByValue = new Map<string, string>();
    for (const { key, action, outcome } of operations) {
      if (outcome.kind !== 'ok' || action.kind === 'create') continue;
      for (const version of [outcome.node, outcome.previous]) {
        if (version !== undefined && !keyByValue.has(version.value))
          keyByValue.set(version.value, key);
      }
    }
    return operations.map((operation) => {
      const { action, key } = operation;
      if (!hasUnknownKey(operation) || action.kind !== 'create') return operation;
      return { ...operation, key: keyByValue.get(action.value) ?? key };
    });
  }

  *listKeys(operations: readonly Operation[]): Iterable<KeyLocation> {
    const dir = this.#directory;
    const keys = new Set(operations.map(({ key }) => key));
    for (const key of keys) if (!key.startsWith(`${dir}/${unknownKeyPrefix}`)) yield { dir, key };
  }

  async #enqueue(client: StoreClient): Promise<CompletedOperation> {
    const value = this.#nextValue();
    const action = { kind: 'create', value } as const;
    const invokedAt = systemClock.now();
    const { key = `${this.#directory}/${unknownKeyPrefix}${value}`, ...result } =
      await client.enqueue(this.#directory, value);
    return { key, action, invokedAt, ...result };
  }
}
