// The seam between clients that work and what they do: plain keys here, a queue in queue.ts, locks in lock.ts.
import type { Action, LockAttempt, Operation } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { Performed, StoreClient } from '../store/store-api.js';
import type { Draws, Place } from './draw.js';

/** One request of a client, and what came of it. */
export type Turn = Performed & {
  readonly key: string;
  readonly action: Action;
  readonly invokedAt: number;
};

/** The work of one client. */
export interface Worker {
  /** Again and again; `clientNumber` is the client's at that time. Never rejects. */
  turn(client: StoreClient, number: number): Promise<Turn>;
  /** After its last turn. Never rejects. */
  end?(client: StoreClient): Promise<void>;
}

export interface Job {
  /** `prng` is the client's own. */
  begin(prng: Prng): Worker;
  /** After the last answer: the record with what is known only now. */
  settle(operations: readonly Operation[]): readonly Operation[];
  /** All keys that were touched, folder by folder. */
  places(operations: readonly Operation[]): Iterable<Place>;
  /** The locks that clients took, as far as they know. */
  readonly holds?: readonly LockAttempt[];
  /** After the last answer: waits for what ends by itself. Never rejects. */
  drain?(client: StoreClient, withinMs: number): Promise<void>;
}

export async function take(client: StoreClient, key: string, action: Action): Promise<Turn> {
  const invokedAt = systemClock.now();
  return { key, action, invokedAt, ...(await client.perform(key, action)) };
}

/** Clients that share keys, or write each once. */
export class KeysJob implements Job {
  readonly #draws: (prng: Prng) => Draws;
  readonly #places: () => Iterable<Place>;

  constructor(draws: (prng: Prng) => Draws, places: () => Iterable<Place>) {
    this.#draws = draws;
    this.#places = places;
  }

  begin(prng: Prng): Worker {
    const draws = this.#draws(prng);
    return {
      turn: (client) => {
        const { key, action } = draws.next();
        return take(client, key, action);
      },
    };
  }

  settle(operations: readonly Operation[]): readonly Operation[] {
    return operations;
  }

  places(): Iterable<Place> {
    return this.#places();
  }
}
