// A v2 client that watches all keys, and reconnects to a random member when a watch ends. It checks
// that it receives every event exactly once and in order.
import type { Prng } from '@corral/kit';
import type { StoreChecker } from '../checkers/store-checker.js';
import type { SimContext } from '../machine/machine.js';
import type { HttpResponseHead } from '../network/http.js';
import { streamForever } from './stream.js';

type WatchEvent = {
  readonly action: string;
  readonly node: { readonly key: string; readonly modifiedIndex: number };
};

/** The number of past events that a member keeps for watches that resume at an earlier index. */
const historyMax = 1_000;

export class Watcher {
  readonly #sim: SimContext;
  readonly #checker: StoreChecker;
  readonly #prng: Prng;
  readonly #name: string;
  /** The first store index that this watcher has not received. */
  #nextIndex = 1;
  /** Whether any body text has arrived on the current connection. */
  #hasReceivedData = false;

  constructor(sim: SimContext, checker: StoreChecker, number: number) {
    this.#sim = sim;
    this.#checker = checker;
    this.#name = `watcher ${number}`;
    this.#prng = sim.prng.fork(this.#name);
  }

  start(): void {
    streamForever(this.#sim, this.#prng, {
      buildRequest: () => {
        const stream = this.#prng.next() < 0.5;
        const query = `wait=true&recursive=true&waitIndex=${this.#nextIndex}&stream=${stream}`;
        this.#hasReceivedData = false;
        return { method: 'GET', url: `/v2/keys/?${query}` };
      },
      onText: (text) => {
        this.#hasReceivedData = true;
        this.#checkEvents(text);
      },
      onEnd: (response) => {
        if (!this.#hasReceivedData || response.status !== 200) this.#checkEmptyResponse(response);
      },
    });
  }

  /** Undefined if this watcher has received all events. */
  get missingIndex(): number | undefined {
    return this.#checker.nextUserEvent(this.#nextIndex);
  }

  #checkEvents(text: string): void {
    const { verdicts } = this.#sim;
    for (const line of text.trim().split('\n')) {
      const event = JSON.parse(line) as Partial<WatchEvent> & { errorCode?: number };
      if (event.node === undefined) continue;
      const { modifiedIndex } = event.node;
      const expectedIndex = this.#checker.nextUserEvent(this.#nextIndex);
      const invariant = 'watchers see every event once, in order';
      verdicts.expect(expectedIndex === modifiedIndex, invariant, () => {
        return `${this.#name} expected index ${expectedIndex}, but received ${modifiedIndex}`;
      });
      verdicts.count('events watched');
      this.#nextIndex = modifiedIndex + 1;
    }
  }

  /**
   * Checks a watch response that contained no event. Status 200 means that nothing changed up to
   * the index in its `X-Etcd-Index` header.
   */
  #checkEmptyResponse({ status, headers }: HttpResponseHead): void {
    // A member that is shutting down rejects all requests.
    if (status === 503) return;
    const { verdicts } = this.#sim;
    const lag = this.#checker.index - this.#nextIndex;
    const invariant = 'history is kept for those who come back';
    verdicts.expect(status === 200 || lag >= historyMax, invariant, () => {
      return `${this.#name} requested index ${this.#nextIndex} and got HTTP status ${status}`;
    });
    const index = Number(headers.get('x-etcd-index'));
    if (status === 200)
      this.#nextIndex = Math.max(this.#nextIndex, Math.min(index, this.#checker.index) + 1);
  }
}
