// Linearizable reads (ReadIndex, Raft dissertation 6.4). Reads that arrive while a round is on its
// way share the next one. A read is "waiting" (no round asked yet), "asked" (its round is out) or
// "confirmed" (the round's index is known, and this member may have to apply up to it).
//
// A follower asks the leader; the leader asks its core. An answer stays valid whenever it comes:
// the index was confirmed after the round began.
//
// In the way of etcd, only quorum reads of the v2 API come here, which are entries of the log there: what was
// on its way to a leader that is lost waits in vain. Those of the v3 API have etcd-reads.ts.
import type { Clock } from '@corral/kit';
import type { RequestFailure } from './backend.js';
import type { MemberMetrics } from './member-metrics.js';

export type ReadOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly failure: RequestFailure };

/** Reads that share rounds. */
export interface Reads {
  /** Resolves when this member holds everything that was acknowledged before the call. */
  wait(): Promise<ReadOutcome>;
  /** Asks for a round for everything that waits, unless enough rounds are out. */
  flush(): void;
  /** A round is confirmed; its reads may be answered once `index` is applied here. Others' rounds are ignored. */
  confirm(round: number, index: number): void;
  /** A round came to nothing. */
  fail(round: number): void;
  /** The applied index moved on. */
  applied(): void;
  /** Asks overdue rounds again and ends reads whose time is over; `classifyTimeout` tells why by when one began. */
  expire(causeOf: (startedAt: number) => RequestFailure): void;
  failAll(failure: RequestFailure): void;
}

type Read = { readonly resolve: (outcome: ReadOutcome) => void; readonly startedAt: number };
type Round = { reads: Read[]; readonly askedAt: number };
type Confirmed = { readonly index: number; reads: readonly Read[] };

export type ReadBarrierOptions = {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** A round without an answer for this long is asked again; undefined: none is ever. */
  readonly retryMs: number | undefined;
  /**
   * A number that no other round has, nor one of another life of this member: an answer to a former life's
   * question must confirm nothing in this one.
   */
  readonly nextRound: () => number;
  /** Asks for a round; false when there is nobody to ask now. */
  readonly ask: (round: number) => boolean;
  readonly appliedIndex: () => number;
  readonly metrics?: Pick<MemberMetrics, 'readsSlow'> | undefined;
};

const roundsInFlightMax = 2;

export class ReadBarrier implements Reads {
  readonly #options: ReadBarrierOptions;
  #waiting: Read[] = [];
  readonly #asked = new Map<number, Round>();
  #confirmed: Confirmed[] = [];
  /** They have no answer to wait for, only the end of their time. */
  #lost: Read[] = [];

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
  }

  wait(): Promise<ReadOutcome> {
    return new Promise((resolve) => {
      this.#waiting.push({ resolve, startedAt: this.#options.clock.now() });
    });
  }

  flush(): void {
    if (this.#waiting.length === 0 || this.#asked.size >= roundsInFlightMax) return;
    const round = this.#options.nextRound();
    if (!this.#options.ask(round)) return;
    this.#asked.set(round, { reads: this.#waiting, askedAt: this.#options.clock.now() });
    this.#waiting = [];
  }

  confirm(round: number, index: number): void {
    const asked = this.#asked.get(round);
    if (asked === undefined) return;
    this.#asked.delete(round);
    this.#confirmed.push({ index, reads: asked.reads });
    this.applied();
    this.flush();
  }

  /** Its reads wait for the next one, if there may be one. */
  fail(round: number): void {
    const asked = this.#asked.get(round);
    if (asked === undefined) return;
    this.#asked.delete(round);
    if (this.#options.retryMs === undefined) this.#lost.push(...asked.reads);
    else this.#waiting = [...asked.reads, ...this.#waiting];
  }

  /** The leader is gone or another one appeared: every open round has to be asked anew. */
  failAllRounds(): void {
    for (const round of [...this.#asked.keys()]) this.fail(round);
  }

  /** The leader is gone, and all that was meant for it. */
  loseAll(): void {
    this.failAllRounds();
    this.#lost.push(...this.#waiting.splice(0));
  }

  applied(): void {
    const applied = this.#options.appliedIndex();
    this.#confirmed = this.#confirmed.filter(({ index, reads }) => {
      if (index > applied) return true;
      finish(reads, { ok: true });
      return false;
    });
  }

  expire(causeOf: (startedAt: number) => RequestFailure): void {
    const { clock, retryMs, timeoutMs, metrics } = this.#options;
    const now = clock.now();
    const left = (reads: readonly Read[], cause = causeOf): Read[] =>
      reads.filter((read) => {
        const isLate = now - read.startedAt >= timeoutMs;
        if (!isLate) return true;
        metrics?.readsSlow.add();
        read.resolve({ ok: false, failure: cause(read.startedAt) });
        return false;
      });
    for (const [round, asked] of this.#asked) {
      if (retryMs === undefined) asked.reads = left(asked.reads);
      else if (now - asked.askedAt >= retryMs) this.fail(round);
      if (asked.reads.length === 0) this.#asked.delete(round);
    }
    this.#waiting = left(this.#waiting);
    this.#lost = left(this.#lost);
    // A confirmed read waits for this member to catch up, but not for ever.
    for (const confirmed of this.#confirmed) {
      confirmed.reads = left(confirmed.reads, () => 'E_RAFT_TIMEOUT');
    }
    this.flush();
  }

  failAll(failure: RequestFailure): void {
    this.failAllRounds();
    const confirmed = this.#confirmed.splice(0).flatMap(({ reads }) => reads);
    const reads = [...this.#waiting.splice(0), ...this.#lost.splice(0), ...confirmed];
    finish(reads, { ok: false, failure });
  }
}

function finish(reads: readonly Read[], outcome: ReadOutcome): void {
  for (const read of reads) read.resolve(outcome);
}
