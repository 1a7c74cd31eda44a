// Linearizable reads with ReadIndex (Raft thesis 6.4). Reads that arrive while a round is in flight
// share the next round. A read is waiting (it has no round yet), in flight (its round has been
// requested) or confirmed (the round's index is known, but may not be applied yet).
//
// A follower sends its requests to the leader, which passes them to its core. A response is valid
// however late it arrives, because the index was confirmed after the round started.
//
// In the `etcd` failover mode, only v2 quorum reads use this class, and v3 reads use etcd-reads.ts.
// etcd puts v2 quorum reads in the log, so a read that was sent to a lost leader times out.
import type { Clock } from '@corral/kit';
import type { RequestFailure } from './backend.js';
import type { MemberMetrics } from './member-metrics.js';

export type ReadOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly failure: RequestFailure };

/** A queue of linearizable reads, which share ReadIndex rounds. */
export interface Reads {
  /** Resolves when this member has applied everything that was acknowledged before the call. */
  wait(): Promise<ReadOutcome>;
  /** Requests a round for all waiting reads, unless too many rounds are in flight. */
  flush(): void;
  /** Confirms a round, whose reads resolve once `index` is applied locally. Ignores the rounds of other queues. */
  confirm(round: number, index: number): void;
  /** Reports that a round failed. */
  fail(round: number): void;
  /** Called when the applied index has advanced. */
  applied(): void;
  /**
   * Retries overdue rounds, and fails the reads that have timed out. `classifyTimeout` chooses the
   * failure from a read's start time.
   */
  expire(causeOf: (startedAt: number) => RequestFailure): void;
  failAll(failure: RequestFailure): void;
}

type Read = { readonly resolve: (outcome: ReadOutcome) => void; readonly startedAt: number };
type Round = { reads: Read[]; readonly askedAt: number };
type Confirmed = { readonly index: number; reads: readonly Read[] };

export type ReadBarrierOptions = {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** How long a round waits for a response before it is retried. Undefined disables retries. */
  readonly retryMs: number | undefined;
  /**
   * Returns a round number that is unique even across restarts, so that a response to a previous
   * process cannot confirm a round of this one.
   */
  readonly nextRound: () => number;
  /** Sends the ReadIndex request for a round. Returns false if no leader can take it. */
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
  /** Reads that will never get a response, and wait only for their timeout. */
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

  /** The round's reads wait for the next round, or for their timeout if retries are disabled. */
  fail(round: number): void {
    const asked = this.#asked.get(round);
    if (asked === undefined) return;
    this.#asked.delete(round);
    if (this.#options.retryMs === undefined) this.#lost.push(...asked.reads);
    else this.#waiting = [...asked.reads, ...this.#waiting];
  }

  /** Fails every in-flight round. Called when the leader is lost or changes. */
  failAllRounds(): void {
    for (const round of [...this.#asked.keys()]) this.fail(round);
  }

  /** Gives up on all unconfirmed reads, which were meant for a leader that is now lost. */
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
    // A confirmed read can also time out while it waits for this member to catch up.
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
