// A v2 client that watches all keys, reconnecting to any member as needed. It must receive every
// event once and in order, which is checked against the event sequence that all members share.
import type { Prng } from '@corral/kit';
import type { StoreJudge } from '../judges/store-judge.js';
import type { Cluster } from '../machine/machine.js';
import type { HttpAnswer } from '../network/http.js';
import { listen } from './listen.js';

type Seen = {
  readonly action: string;
  readonly node: { readonly key: string; readonly modifiedIndex: number };
};

/** The number of events that a member keeps for watchers that resume. */
const historyMax = 1_000;

export class Watcher {
  readonly #world: Cluster;
  readonly #judge: StoreJudge;
  readonly #prng: Prng;
  readonly #name: string;
  /** The first store index that this watcher has not received. */
  #next = 1;
  /** Whether any body text has arrived on the current connection. */
  #hears = false;

  constructor(world: Cluster, judge: StoreJudge, number: number) {
    this.#world = world;
    this.#judge = judge;
    this.#name = `watcher ${number}`;
    this.#prng = world.prng.fork(this.#name);
  }

  start(): void {
    listen(this.#world, this.#prng, {
      ask: () => {
        const stream = this.#prng.next() < 0.5;
        const how = `wait=true&recursive=true&waitIndex=${this.#next}&stream=${stream}`;
        this.#hears = false;
        return { method: 'GET', url: `/v2/keys/?${how}` };
      },
      onText: (text) => {
        this.#hears = true;
        this.#heard(text);
      },
      onEnd: (answer) => {
        if (!this.#hears || answer.status !== 200) this.#ended(answer);
      },
    });
  }

  /** The index of the next event that this watcher has yet to receive, or undefined if it is up to date. */
  get missing(): number | undefined {
    return this.#judge.nextUserEvent(this.#next);
  }

  #heard(text: string): void {
    const { verdicts } = this.#world;
    for (const line of text.trim().split('\n')) {
      const event = JSON.parse(line) as Partial<Seen> & { errorCode?: number };
      if (event.node === undefined) continue;
      const { modifiedIndex } = event.node;
      const skipped = this.#judge.nextUserEvent(this.#next);
      const rule = 'watchers see every event once, in order';
      verdicts.expect(skipped === modifiedIndex, rule, () => {
        return `${this.#name} expected index ${skipped}, but received ${modifiedIndex}`;
      });
      verdicts.count('events watched');
      this.#next = modifiedIndex + 1;
    }
  }

  /**
   * Handles a response without an event. A 200 means that there was no event up to the index in its
   * `X-Etcd-Index` header.
   */
  #ended({ status, headers }: HttpAnswer): void {
    // A member that is shutting down rejects all requests.
    if (status === 503) return;
    const { verdicts } = this.#world;
    const lost = this.#judge.index - this.#next;
    const rule = 'history is kept for those who come back';
    verdicts.expect(status === 200 || lost >= historyMax, rule, () => {
      return `${this.#name} requested index ${this.#next} and got HTTP status ${status}`;
    });
    const index = Number(headers.get('x-etcd-index'));
    if (status === 200) this.#next = Math.max(this.#next, Math.min(index, this.#judge.index) + 1);
  }
}
