// A v3 client that watches the clients' keys, reconnecting to any member as needed. It must receive
// each change once and in order, and all changes of one revision together.
import { readJson, rpcs, writeJson } from '@corral/etcd3';
import type { Prng } from '@corral/kit';
import type { KeyValue } from '@corral/mvcc';
import { listen } from '../clients/listen.js';
import type { V3Judge } from '../judges/v3-judge.js';
import type { Cluster } from '../machine/machine.js';
import { clientKeys } from './clients.js';

export class V3Watcher {
  readonly #world: Cluster;
  readonly #judge: V3Judge;
  readonly #prng: Prng;
  readonly #name: string;
  /** The first revision that this watcher has not received. */
  #next = 1;

  constructor(world: Cluster, judge: V3Judge, number: number) {
    this.#world = world;
    this.#judge = judge;
    this.#name = `v3 watcher ${number}`;
    this.#prng = world.prng.fork(this.#name);
  }

  /** The revision of the next change that this watcher has yet to receive, or undefined if it is up to date. */
  get missing(): number | undefined {
    for (let at = this.#next; at <= this.#judge.revision; at += 1) {
      if (this.#wanted(at).length > 0) return at;
    }
    return undefined;
  }

  start(): void {
    listen(this.#world, this.#prng, {
      ask: () => {
        const createRequest = { ...clientKeys, startRevision: this.#next };
        const body = writeJson(rpcs.watch.request, { createRequest });
        return { method: 'POST', url: '/v3/watch', body };
      },
      onText: (text) => {
        for (const line of text.trim().split('\n')) this.#heard(line);
      },
    });
  }

  #heard(line: string): void {
    const { result } = JSON.parse(line) as { result?: object };
    if (result === undefined) return;
    const message = readJson(rpcs.watch.response, JSON.stringify(result));
    const { compactRevision, events } = message;
    const { verdicts } = this.#world;
    if (compactRevision > 0) {
      verdicts.expect(compactRevision > this.#next, 'v3 history is kept until a compaction', () => {
        return `${this.#name} requested revision ${this.#next} and was rejected, although the compact revision is only ${compactRevision}`;
      });
      this.#next = Math.max(this.#next, compactRevision);
      return;
    }
    const seen = events.flatMap(({ kv }) => (kv === undefined ? [] : [describe(kv)]));
    const last = events.at(-1)?.kv?.modRevision ?? 0;
    const expected: string[] = [];
    for (let at = this.missing; at !== undefined && at <= last; at = this.missing) {
      for (const kv of this.#wanted(at)) expected.push(describe(kv));
      this.#next = at + 1;
    }
    verdicts.expect(seen.join() === expected.join(), 'v3 watchers see each change once', () => {
      return `${this.#name} received ${seen.join()}; expected ${expected.join()}`;
    });
    if (events.length > 0) verdicts.count('v3 news watched');
  }

  #wanted(revision: number) {
    const { key: first, rangeEnd } = clientKeys;
    return this.#judge.changesOf(revision).filter(({ key }) => key >= first && key < rangeEnd);
  }
}

function describe({ modRevision, key, value }: KeyValue): string {
  return `${modRevision} ${key}=${value}`;
}
