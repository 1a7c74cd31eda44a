// Generates histories that are linearizable by construction. Clients send overlapping requests, and
// each takes effect at a random time between its invocation and its response, in a sequential
// store.
import type { Prng } from '@corral/kit';
import type { Action, History, Operation, Version } from '../../src/history/history.js';
import { Register } from './register.js';

export type Shape = {
  readonly operations: number;
  readonly clients: number;
  readonly keys: number;
  /** The fraction of requests that get no response. */
  readonly unknown: number;
  /** The number of distinct values. If undefined, every write has a unique value. */
  readonly values?: number;
  /** Rounds times to whole milliseconds, so that many of them are equal. */
  readonly whole?: boolean;
  /** Makes compares use only values, never indexes. */
  readonly byValue?: boolean;
  /** The fraction of reads. Defaults to 0.5. */
  readonly reads?: number;
};

type Request = {
  readonly client: number;
  readonly key: string;
  readonly action: Action;
  readonly call: number;
  /** When the request takes effect. */
  readonly point: number;
  /** When the client receives the response. Undefined if it never does. */
  readonly end?: number;
};

export function makeHistory(random: Prng, shape: Shape): History {
  return { operations: new Maker(random, shape).run(), marks: [] };
}

class Maker {
  readonly #random: Prng;
  readonly #shape: Shape;
  readonly #register = new Register();
  readonly #operations: Operation[] = [];
  readonly #waiting: Request[] = [];
  readonly #lastSeen = new Map<string, Version>();
  #clients: number;
  #asked = 0;

  constructor(random: Prng, shape: Shape) {
    this.#random = random;
    this.#shape = shape;
    this.#clients = shape.clients;
  }

  run(): Operation[] {
    for (let client = 0; client < this.#shape.clients; client += 1) this.#ask(client, 0);
    while (this.#waiting.length > 0) {
      let first = 0;
      for (let at = 1; at < this.#waiting.length; at += 1) {
        if (this.#waiting[at]!.point < this.#waiting[first]!.point) first = at;
      }
      const request = this.#waiting[first]!;
      this.#waiting[first] = this.#waiting.at(-1)!;
      this.#waiting.pop();
      this.#answer(request);
    }
    return this.#operations.sort((a, b) => a.invokedAt - b.invokedAt);
  }

  #ask(client: number, now: number): void {
    if (this.#asked >= this.#shape.operations) return;
    this.#asked += 1;
    const key = `k${this.#random.below(this.#shape.keys)}`;
    const call = now + this.#duration(1);
    const point = call + this.#duration(2);
    const lost = this.#random.next() < this.#shape.unknown;
    const request = { client, key, action: this.#action(key), call };
    if (!lost) {
      this.#waiting.push({ ...request, point, end: point + this.#duration(2) });
      return;
    }
    const fate = this.#random.below(3);
    if (fate === 0) this.#forget(request);
    else this.#waiting.push({ ...request, point: fate === 1 ? point : point + this.#duration(40) });
    this.#clients += 1;
    this.#ask(this.#clients - 1, call + 5);
  }

  #answer(request: Request): void {
    const { client, key, action, call, end } = request;
    const outcome = this.#register.apply(key, action);
    if (end === undefined) {
      this.#forget(request);
      return;
    }
    if (outcome.kind === 'ok' && outcome.node !== undefined) this.#lastSeen.set(key, outcome.node);
    this.#operations.push({ client, key, action, invokedAt: call, returnedAt: end, outcome });
    this.#ask(client, end);
  }

  #forget({ client, key, action, call }: Omit<Request, 'point'>): void {
    const outcome = { kind: 'unknown' } as const;
    this.#operations.push({ client, key, action, invokedAt: call, returnedAt: undefined, outcome });
  }

  #duration(about: number): number {
    const length = this.#random.next() * 2 * about;
    return this.#shape.whole === true ? Math.floor(length) : length;
  }

  #action(key: string): Action {
    if (this.#random.next() < (this.#shape.reads ?? 0.5)) return { kind: 'get', quorum: true };
    const { values } = this.#shape;
    const value = values === undefined ? `v${this.#asked}` : `v${this.#random.below(values)}`;
    const seen = this.#lastSeen.get(key);
    const previous =
      this.#random.below(2) === 0 || seen === undefined || this.#shape.byValue === true
        ? { value: seen?.value ?? 'v0' }
        : { modifiedIndex: seen.modifiedIndex };
    const dice = this.#random.below(10);
    if (dice < 5) return { kind: 'set', value };
    if (dice === 5) return { kind: 'create', value };
    if (dice === 6) return { kind: 'update', value };
    if (dice === 7) return { kind: 'delete' };
    if (dice === 8) return { kind: 'compareAndDelete', previous };
    return { kind: 'compareAndSwap', value, previous };
  }
}
