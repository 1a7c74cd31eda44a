// A v3 client that watches the clients' keys, reconnecting to any member as needed. It must receive
// each change once and in order, and all changes of one revision together.
import { readJson, rpcs, writeJson } from '@corral/v3-protocol';
import type { Prng } from '@corral/kit';
import type { KeyValue } from '@corral/mvcc';
import { streamForever } from '../clients/stream.js';
import type { V3Checker } from '../checkers/v3-checker.js';
import type { SimContext } from '../machine/machine.js';
import { clientKeyRange } from './clients.js';

export class V3Watcher {
  readonly #sim: SimContext;
  readonly #checker: V3Checker;
  readonly #prng: Prng;
  readonly #name: string;
  /** The first revision that this watcher has not received. */
  #nextRevision = 1;

  constructor(sim: SimContext, checker: V3Checker, number: number) {
    this.#sim = sim;
    this.#checker = checker;
    this.#name = `v3 watcher ${number}`;
    this.#prng = sim.prng.fork(this.#name);
  }

  /** Undefined if this watcher has received all changes. */
  get missingRevision(): number | undefined {
    for (let revision = this.#nextRevision; revision <= this.#checker.revision; revision += 1) {
      if (this.#expectedChanges(revision).length > 0) return revision;
    }
    return undefined;
  }

  start(): void {
    streamForever(this.#sim, this.#prng, {
      buildRequest: () => {
        const createRequest = { ...clientKeyRange, startRevision: this.#nextRevision };
        const body = writeJson(rpcs.watch.request, { createRequest });
        return { method: 'POST', url: '/v3/watch', body };
      },
      onText: (text) => {
        for (const line of text.trim().split('\n')) this.#checkMessage(line);
      },
    });
  }

  #checkMessage(line: string): void {
    const { result } = JSON.parse(line) as { result?: object };
    if (result === undefined) return;
    const message = readJson(rpcs.watch.response, JSON.stringify(result));
    const { compactRevision, events } = message;
    const { verdicts } = this.#sim;
    if (compactRevision > 0) {
      verdicts.expect(
        compactRevision > this.#nextRevision,
        'v3 history is kept until a compaction',
        () => {
          return `${this.#name} requested revision ${this.#nextRevision} and was rejected, although the compact revision is only ${compactRevision}`;
        },
      );
      this.#nextRevision = Math.max(this.#nextRevision, compactRevision);
      return;
    }
    const received = events.flatMap(({ kv }) => (kv === undefined ? [] : [describeChange(kv)]));
    const lastRevision = events.at(-1)?.kv?.modRevision ?? 0;
    const expected: string[] = [];
    for (
      let revision = this.missingRevision;
      revision !== undefined && revision <= lastRevision;
      revision = this.missingRevision
    ) {
      for (const kv of this.#expectedChanges(revision)) expected.push(describeChange(kv));
      this.#nextRevision = revision + 1;
    }
    verdicts.expect(received.join() === expected.join(), 'v3 watchers see each change once', () => {
      return `${this.#name} received ${received.join()}; expected ${expected.join()}`;
    });
    if (events.length > 0) verdicts.count('v3 news watched');
  }

  #expectedChanges(revision: number) {
    const { key: rangeStart, rangeEnd } = clientKeyRange;
    return this.#checker
      .getChanges(revision)
      .filter(({ key }) => key >= rangeStart && key < rangeEnd);
  }
}

function describeChange({ modRevision, key, value }: KeyValue): string {
  return `${modRevision} ${key}=${value}`;
}
