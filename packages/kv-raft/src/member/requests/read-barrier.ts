// Linearizable reads with ReadIndex (Raft thesis 6.4). A round is one ReadIndex request, shared by
// all the reads that were waiting when it was sent. A read is waiting (it has no round yet), in
// flight, or confirmed (its index is known, but may not be applied yet).
//
// A follower sends its requests to the leader, which passes them to its core. A response is valid
// however late it arrives, because the index was confirmed after the round started.
//
// In the `etcd` failover mode, v3 reads use etcd-read-queue.ts instead. v2 quorum reads use this class
// without retries, because etcd treats them like writes, which time out if the leader is lost.
import type { Clock } from '@corral/kit';
import type { RequestFailure } from '../common/backend.js';
import type { MemberMetrics } from '../common/member-metrics.js';

export type ReadOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly failure: RequestFailure };

/** A queue of linearizable reads. Reads are batched into rounds, with one ReadIndex request per round. */
export interface ReadQueue {
  /** Resolves when this member has applied everything that was acknowledged before the call. */
  wait(): Promise<ReadOutcome>;
  /** Sends one ReadIndex request for all waiting reads, unless too many are already in flight. */
  flush(): void;
  /**
   * Handles a ReadIndex response. The reads of that round resolve once `index` is applied locally.
   * Unknown rounds are ignored.
   */
  confirm(round: number, index: number): void;
  fail(round: number): void;
  onApplied(): void;
  /**
   * Retries overdue ReadIndex requests, and fails the reads that have timed out. `classifyTimeout`
   * returns the error for a read that started at the given time.
   */
  expire(classifyTimeout: (startedAt: number) => RequestFailure): void;
  /** Fails the reads that know their index, and wait for this member to apply it. */
  failConfirmed(failure: RequestFailure): void;
  failAll(failure: RequestFailure): void;
}

export type PendingRead = {
  readonly resolve: (outcome: ReadOutcome) => void;
  readonly startedAt: number;
};
type Round = { reads: PendingRead[]; readonly sentAt: number };
type ConfirmedRound = { readonly index: number; reads: readonly PendingRead[] };

type ReadBarrierOptions = {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** How long to wait for a ReadIndex response before retrying. Undefined disables retries. */
  readonly retryMs: number | undefined;
  /**
   * Returns the ID for a new ReadIndex request. IDs must be unique across restarts, so that a late
   * response meant for the previous process is ignored.
   */
  readonly nextRound: () => number;
  /** Sends a ReadIndex request with the ID `round`. Returns false if no leader is available. */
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
  /** Reads that will never get a response. They stay here until they time out. */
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

  /**
   * Handles a failed ReadIndex request. Its reads are queued again, or left to time out if retries
   * are disabled.
   */
  fail(round: number): void {
    const inFlight = this.#inFlight.get(round);
    if (inFlight === undefined) return;
    this.#inFlight.delete(round);
    if (this.#options.retryMs === undefined) this.#lost.push(...inFlight.reads);
    else this.#waiting = [...inFlight.reads, ...this.#waiting];
  }

  /** Treats every ReadIndex request in flight as failed. Called when the leader is lost or changes. */
  failAllRounds(): void {
    for (const round of [...this.#inFlight.keys()]) this.fail(round);
  }

  /** Leaves all unconfirmed reads to time out, because the leader that they were meant for is lost. */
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

  failConfirmed(failure: RequestFailure): void {
    for (const { reads } of this.#confirmed.splice(0)) resolveAll(reads, { ok: false, failure });
  }

  failAll(failure: RequestFailure): void {
    this.failAllRounds();
    resolveAll([...this.#waiting.splice(0), ...this.#lost.splice(0)], { ok: false, failure });
    this.failConfirmed(failure);
  }
}

export function resolveAll(reads: readonly PendingRead[], outcome: ReadOutcome): void {
  for (const read of reads) read.resolve(outcome);
}
