// Clients that watch: each wants every event of all keys, once and in order, wherever it has to go for
// it. What it got is compared with the one order of events that all members share.
import type { Prng } from '@corral/kit';
import type { StoreJudge } from '../judges/store-judge.js';
import type { Cluster } from '../machine/machine.js';
import type { HttpAnswer } from '../network/http.js';
import { listen } from './listen.js';

type Seen = {
  readonly action: string;
  readonly node: { readonly key: string; readonly modifiedIndex: number };
};

/** Events that a member keeps for those who come back. */
const historyMax = 1_000;

export class Watcher {
  readonly #world: Cluster;
  readonly #judge: StoreJudge;
  readonly #prng: Prng;
  readonly #name: string;
  /** The first index that it has not heard of. */
  #next = 1;
  /** The present answer has begun. */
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

  /** What it has not heard of yet, if anything. */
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

  /** An answer without an event says that there was none up to the index in its head. */
  #ended({ status, headers }: HttpAnswer): void {
    // A member that is being stopped turns everybody away.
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
