// Generates histories that are linearizable by construction. Clients send overlapping requests.
// Each is applied to a sequential store at a random time between its invocation and its response.
import type { Prng } from '@corral/kit';
import { observedIndex } from '../../src/history/describe.js';
import type {
  Action,
  History,
  Operation,
  Outcome,
  KeyVersion,
  Watcher,
} from '../../src/history/history.js';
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
  /** Makes half of the reads serializable. They are served by a member that lags. */
  readonly serializableReads?: boolean;
  /** Ends the history with a linearizable read of each key. */
  readonly finalReads?: boolean;
  /** The number of watchers. The first one watches all keys for the whole run. */
  readonly watchers?: number;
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
  const generator = new HistoryGenerator(random, shape);
  const operations = generator.run();
  const watchers = Array.from({ length: shape.watchers ?? 0 }, (_, i) => generator.watch(i));
  return { operations, marks: [], ...(watchers.length === 0 ? {} : { watchers }) };
}

/** Removes all indexes from the response, as if the store reported none. */
export function withoutIndexes(operation: Operation): Operation {
  const { outcome } = operation;
  if (outcome.kind === 'refused')
    return { ...operation, outcome: { ...outcome, index: undefined } };
  if (outcome.kind !== 'ok') return operation;
  const { node } = outcome;
  const nodeWithoutIndexes = node && { value: node.value, modifiedIndex: 0, createdIndex: 0 };
  return { ...operation, outcome: { kind: 'ok', node: nodeWithoutIndexes, previous: undefined } };
}

class HistoryGenerator {
  readonly #random: Prng;
  readonly #shape: HistoryShape;
  readonly #register = new Register();
  readonly #operations: Operation[] = [];
  readonly #pending: Request[] = [];
  readonly #lastSeen = new Map<string, KeyVersion>();
  readonly #highestIndexByClient = new Map<number, number>();
  #now = 0;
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
    if (this.#shape.finalReads === true) this.#readAllKeys();
    return this.#operations.sort((a, b) => a.invokedAt - b.invokedAt);
  }

  /** Returns a watcher that saw every change in its range, including those of indeterminate writes. */
  watch(number: number): Watcher {
    const { log, index: lastIndex } = this.#register;
    const recursive = number === 0;
    const key = recursive ? '/' : this.#keyName(this.#random.below(this.#shape.keys));
    const from = recursive ? 1 : 1 + this.#random.below(lastIndex);
    const until = recursive ? lastIndex : from + this.#random.below(lastIndex - from + 1);
    const changes = log
      .filter((change) => recursive || change.key === key)
      .filter(({ index }) => index >= from && index <= until)
      .map(({ node, ...change }) => ({ ...change, value: node?.value }));
    return { name: `w${number}`, key, recursive, from, until, changes };
  }

  /** A recursive watch needs keys below a directory. */
  #keyName(number: number): string {
    return `${this.#shape.watchers === undefined ? '' : '/'}k${number}`;
  }

  #readAllKeys(): void {
    const invokedAt = this.#now + 1;
    for (let number = 0; number < this.#shape.keys; number += 1) {
      const [key, action] = [this.#keyName(number), { kind: 'get', quorum: true } as const];
      const outcome = this.#register.apply(key, action);
      const client = this.#clientCount + number;
      this.#operations.push({ client, key, action, invokedAt, returnedAt: invokedAt + 1, outcome });
    }
  }

  #evaluate({ client, key, action }: Request): Outcome {
    if (action.kind !== 'get' || action.quorum) return this.#register.apply(key, action);
    const laggingIndex = this.#register.index - this.#random.below(10);
    const index = Math.max(1, laggingIndex, this.#highestIndexByClient.get(client) ?? 0);
    return this.#register.readAt(key, index);
  }

  #sendRequest(client: number, now: number): void {
    if (this.#requestCount >= this.#shape.operations) return;
    this.#requestCount += 1;
    const key = this.#keyName(this.#random.below(this.#shape.keys));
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
    const outcome = this.#evaluate(request);
    this.#now = Math.max(this.#now, returnedAt ?? request.appliedAt);
    if (returnedAt === undefined) {
      this.#recordUnknown(request);
      return;
    }
    if (outcome.kind === 'ok' && outcome.node !== undefined) this.#lastSeen.set(key, outcome.node);
    const operation = { client, key, action, invokedAt, returnedAt, outcome };
    this.#operations.push(operation);
    this.#highestIndexByClient.set(client, observedIndex(operation));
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
    if (this.#random.next() < (this.#shape.readRate ?? 0.5))
      return {
        kind: 'get',
        quorum: this.#shape.serializableReads !== true || this.#random.below(2) === 0,
      };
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
