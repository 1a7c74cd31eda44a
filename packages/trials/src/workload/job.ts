// The interface between a workload's clients and the work that they do. This file has the job for
// ordinary keys; see also queue.ts and lock.ts.
import type { Action, LockAttempt, Operation } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { Performed, StoreClient } from '../store/store-api.js';
import type { Draws, Place } from './draw.js';

/** One request of a client, with its result. */
export type Turn = Performed & {
  readonly key: string;
  readonly action: Action;
  readonly invokedAt: number;
};

/** The work of one client. */
export interface Worker {
  /** Performs the next operation. `clientNumber` is the client's current number in the history. Never rejects. */
  turn(client: StoreClient, clientNumber: number): Promise<Turn>;
  /** Cleans up after the last operation. Never rejects. */
  end?(client: StoreClient): Promise<void>;
}

export interface Job {
  /** Creates the worker for one client. `prng` belongs to that client alone. */
  begin(prng: Prng): Worker;
  /** Called after the last response. Returns the operations, completed with what is known only now. */
  settle(operations: readonly Operation[]): readonly Operation[];
  /** Returns all keys that were touched, grouped by directory. */
  places(operations: readonly Operation[]): Iterable<Place>;
  /** The clients' lock attempts, as far as the clients know. */
  readonly holds?: readonly LockAttempt[];
  /** Called after the last response. Waits for anything that expires by itself. Never rejects. */
  drain?(client: StoreClient, withinMs: number): Promise<void>;
}

export async function take(client: StoreClient, key: string, action: Action): Promise<Turn> {
  const invokedAt = systemClock.now();
  return { key, action, invokedAt, ...(await client.perform(key, action)) };
}

/** A job whose clients share a few keys, or write each key once. */
export class KeysJob implements Job {
  readonly #createGenerator: (prng: Prng) => Draws;
  readonly #listKeys: () => Iterable<Place>;

  constructor(createGenerator: (prng: Prng) => Draws, listKeys: () => Iterable<Place>) {
    this.#createGenerator = createGenerator;
    this.#listKeys = listKeys;
  }

  begin(prng: Prng): Worker {
    const generator = this.#createGenerator(prng);
    return {
      turn: (client) => {
        const { key, action } = generator.next();
        return take(client, key, action);
      },
    };
  }

  settle(operations: readonly Operation[]): readonly Operation[] {
    return operations;
  }

  places(): Iterable<Place> {
    return this.#listKeys();
  }
}
