// Generates histories that are linearizable by construction. Clients send overlapping requests.
// Each is applied to a sequential store at a random time between its invocation and its response.
import type { Prng } from '@corral/kit';
import type { Action, History, Operation, KeyVersion } from '../../src/history/history.js';
import { Register } from './register.js';

export type HistoryShape = {
  readonly operations: number;
  readonly clients: number;
  readonly keys: number;
  /** The fraction of requests that get no response. */
  readonly unknownRate: number;
  /** The number of distinct values. If undefined, every write has a unique value. */
  readonly values?: number;
  /** Rounds times to whole milliseconds, so that many of them are equal. */
  readonly integerTimes?: boolean;
  /** Makes compares use only values, never indexes. */
  readonly compareByValue?: boolean;
  /** The fraction of reads. Defaults to 0.5. */
  readonly readRate?: number;
};

type Request = {
  readonly client: number;
  readonly key: string;
  readonly action: Action;
  readonly invokedAt: number;
  readonly appliedAt: number;
  /** When the client receives the response. Undefined if it never does. */
  readonly returnedAt?: number;
};

export function makeHistory(random: Prng, shape: HistoryShape): History {
  return { operations: new HistoryGenerator(random, shape).run(), marks: [] };
}

class HistoryGenerator {
  readonly #random: Prng;
  readonly #shape: HistoryShape;
  readonly #register = new Register();
  readonly #operations: Operation[] = [];
  readonly #pending: Request[] = [];
  readonly #lastSeen = new Map<string, KeyVersion>();
  #clientCount: number;
  #requestCount = 0;

  constructor(random: Prng, shape: HistoryShape) {
    this.#random = random;
    this.#shape = shape;
    this.#clientCount = shape.clients;
  }

  run(): Operation[] {
    for (let client = 0; client < this.#shape.clients; client += 1) this.#sendRequest(client, 0);
    while (this.#pending.length > 0) {
      let earliest = 0;
      for (let i = 1; i < this.#pending.length; i += 1) {
        if (this.#pending[i]!.appliedAt < this.#pending[earliest]!.appliedAt) earliest = i;
      }
      const request = this.#pending[earliest]!;
      this.#pending[earliest] = this.#pending.at(-1)!;
      this.#pending.pop();
      this.#applyRequest(request);
    }
    return this.#operations.sort((a, b) => a.invokedAt - b.invokedAt);
  }

  #sendRequest(client: number, now: number): void {
    if (this.#requestCount >= this.#shape.operations) return;
    this.#requestCount += 1;
    const key = `k${this.#random.below(this.#shape.keys)}`;
    const invokedAt = now + this.#randomDuration(1);
    const appliedAt = invokedAt + this.#randomDuration(2);
    const isLost = this.#random.next() < this.#shape.unknownRate;
    const request = { client, key, action: this.#randomAction(key), invokedAt };
    if (!isLost) {
      this.#pending.push({
        ...request,
        appliedAt,
        returnedAt: appliedAt + this.#randomDuration(2),
      });
      return;
    }
    // A request without a response is never applied (0), applied on time (1), or applied late (2).
    const scenario = this.#random.below(3);
    if (scenario === 0) this.#recordUnknown(request);
    else
      this.#pending.push({
        ...request,
        appliedAt: scenario === 1 ? appliedAt : appliedAt + this.#randomDuration(40),
      });
    this.#clientCount += 1;
    this.#sendRequest(this.#clientCount - 1, invokedAt + 5);
  }

  #applyRequest(request: Request): void {
    const { client, key, action, invokedAt, returnedAt } = request;
    const outcome = this.#register.apply(key, action);
    if (returnedAt === undefined) {
      this.#recordUnknown(request);
      return;
    }
    if (outcome.kind === 'ok' && outcome.node !== undefined) this.#lastSeen.set(key, outcome.node);
    this.#operations.push({ client, key, action, invokedAt, returnedAt, outcome });
    this.#sendRequest(client, returnedAt);
  }

  #recordUnknown({ client, key, action, invokedAt }: Omit<Request, 'appliedAt'>): void {
    const outcome = { kind: 'unknown' } as const;
    this.#operations.push({ client, key, action, invokedAt, returnedAt: undefined, outcome });
  }

  #randomDuration(mean: number): number {
    const duration = this.#random.next() * 2 * mean;
    return this.#shape.integerTimes === true ? Math.floor(duration) : duration;
  }

  #randomAction(key: string): Action {
    if (this.#random.next() < (this.#shape.readRate ?? 0.5)) return { kind: 'get', quorum: true };
    const { values: valueCount } = this.#shape;
    const value =
      valueCount === undefined ? `v${this.#requestCount}` : `v${this.#random.below(valueCount)}`;
    const lastSeen = this.#lastSeen.get(key);
    const previous =
      this.#random.below(2) === 0 || lastSeen === undefined || this.#shape.compareByValue === true
        ? { value: lastSeen?.value ?? 'v0' }
        : { modifiedIndex: lastSeen.modifiedIndex };
    const roll = this.#random.below(10);
    if (roll < 5) return { kind: 'set', value };
    if (roll === 5) return { kind: 'create', value };
    if (roll === 6) return { kind: 'update', value };
    if (roll === 7) return { kind: 'delete' };
    if (roll === 8) return { kind: 'compareAndDelete', previous };
    return { kind: 'compareAndSwap', value, previous };
  }
}
