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
import type { RequestFailure } from '../common/backend.js';
import type { MemberMetrics } from '../common/member-metrics.js';

export type ReadOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly failure: RequestFailure };

/** A queue of linearizable reads, which share ReadIndex rounds. */
export interface ReadQueue {
  /** Resolves when this member has applied everything that was acknowledged before the call. */
  wait(): Promise<ReadOutcome>;
  /** Requests a round for all waiting reads, unless too many rounds are in flight. */
  flush(): void;
  /** Confirms a round, whose reads resolve once `index` is applied locally. Ignores the rounds of other queues. */
  confirm(round: number, index: number): void;
  /** Reports that a round failed. */
  fail(round: number): void;
  /** Called when the applied index has advanced. */
  onApplied(): void;
  /**
   * Retries overdue rounds, and fails the reads that have timed out. `classifyTimeout` chooses the
   * failure from a read's start time.
   */
  expire(classifyTimeout: (startedAt: number) => RequestFailure): void;
  failAll(failure: RequestFailure): void;
}

type PendingRead = { readonly resolve: (outcome: ReadOutcome) => void; readonly startedAt: number };
type Round = { reads: PendingRead[]; readonly sentAt: number };
type ConfirmedRound = { readonly index: number; reads: readonly PendingRead[] };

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
  readonly requestReadIndex: (round: number) => boolean;
  readonly appliedIndex: () => number;
  readonly metrics?: Pick<MemberMetrics, 'readsSlow'> | undefined;
};

const roundsInFlightMax = 2;

export class ReadBarrier implements ReadQueue {
  readonly #options: ReadBarrierOptions;
  #waiting: PendingRead[] = [];
  readonly #inFlight = new Map<number, Round>();
  #confirmed: ConfirmedRound[] = [];
  /** Reads that will never get a response, and wait only for their timeout. */
  #lost: PendingRead[] = [];

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
  }

  wait(): Promise<ReadOutcome> {
    return new Promise((resolve) => {
      this.#waiting.push({ resolve, startedAt: this.#options.clock.now() });
    });
  }

  flush(): void {
    if (this.#waiting.length === 0 || this.#inFlight.size >= roundsInFlightMax) return;
    const round = this.#options.nextRound();
    if (!this.#options.requestReadIndex(round)) return;
    this.#inFlight.set(round, { reads: this.#waiting, sentAt: this.#options.clock.now() });
    this.#waiting = [];
  }

  confirm(round: number, index: number): void {
    const inFlight = this.#inFlight.get(round);
    if (inFlight === undefined) return;
    this.#inFlight.delete(round);
    this.#confirmed.push({ index, reads: inFlight.reads });
    this.onApplied();
    this.flush();
  }

  /** The round's reads wait for the next round, or for their timeout if retries are disabled. */
  fail(round: number): void {
    const inFlight = this.#inFlight.get(round);
    if (inFlight === undefined) return;
    this.#inFlight.delete(round);
    if (this.#options.retryMs === undefined) this.#lost.push(...inFlight.reads);
    else this.#waiting = [...inFlight.reads, ...this.#waiting];
  }

  /** Fails every in-flight round. Called when the leader is lost or changes. */
  failAllRounds(): void {
    for (const round of [...this.#inFlight.keys()]) this.fail(round);
  }

  /** Gives up on all unconfirmed reads, which were meant for a leader that is now lost. */
  dropAll(): void {
    this.failAllRounds();
    this.#lost.push(...this.#waiting.splice(0));
  }

  onApplied(): void {
    const appliedIndex = this.#options.appliedIndex();
    this.#confirmed = this.#confirmed.filter(({ index, reads }) => {
      if (index > appliedIndex) return true;
      resolveAll(reads, { ok: true });
      return false;
    });
  }

  expire(classifyTimeout: (startedAt: number) => RequestFailure): void {
    const { clock, retryMs, timeoutMs, metrics } = this.#options;
    const now = clock.now();
    const failExpired = (
      reads: readonly PendingRead[],
      classify = classifyTimeout,
    ): PendingRead[] =>
      reads.filter((read) => {
        const hasTimedOut = now - read.startedAt >= timeoutMs;
        if (!hasTimedOut) return true;
        metrics?.readsSlow.add();
        read.resolve({ ok: false, failure: classify(read.startedAt) });
        return false;
      });
    for (const [round, inFlight] of this.#inFlight) {
      if (retryMs === undefined) inFlight.reads = failExpired(inFlight.reads);
      else if (now - inFlight.sentAt >= retryMs) this.fail(round);
      if (inFlight.reads.length === 0) this.#inFlight.delete(round);
    }
    this.#waiting = failExpired(this.#waiting);
    this.#lost = failExpired(this.#lost);
    // A confirmed read can also time out while it waits for this member to catch up.
    for (const confirmed of this.#confirmed) {
      confirmed.reads = failExpired(confirmed.reads, () => 'E_RAFT_TIMEOUT');
    }
    this.flush();
  }

  failAll(failure: RequestFailure): void {
    this.failAllRounds();
    const confirmed = this.#confirmed.splice(0).flatMap(({ reads }) => reads);
    const reads = [...this.#waiting.splice(0), ...this.#lost.splice(0), ...confirmed];
    resolveAll(reads, { ok: false, failure });
  }
}

function resolveAll(reads: readonly PendingRead[], outcome: ReadOutcome): void {
  for (const read of reads) read.resolve(outcome);
}
