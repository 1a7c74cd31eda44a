// Linearizable reads as etcd serves them for the v3 API. Only one ReadIndex request is in flight at
// a time, and the reads that arrive meanwhile share the next one. The request is retried until it
// gets a response. If the leader changes first, its reads fail, and the queued reads get a new
// request. (etcd 3.4, etcdserver/v3_server.go, linearizableReadLoop)
//
// etcd lets a read wait for as long as the member takes to apply the read index. A bad disk can make
// that forever, so in that case each read gets a deadline of its own.
import type { Clock } from '@corral/kit';
import type { RequestFailure } from '../common/backend.js';
import type { MemberMetrics } from '../common/member-metrics.js';
import { resolveAll } from './read-barrier.js';
import type { PendingRead, ReadOutcome, ReadQueue } from './read-barrier.js';

type ReadIndexRequest = {
  readonly round: number;
  reads: readonly PendingRead[];
  /**
   * How many of `reads` fail if this request fails. The rest are queued again.
   * When several reads arrive together, etcd sends a request for only the first, so only that read
   * can fail. Corral sends one request for all of them, which is cheaper, and uses this count to
   * fail the same reads as etcd.
   */
  readonly failCount: number;
  readonly startedAt: number;
  sentAt: number;
  /** The read index from the response. This member must apply up to it before it serves the reads. */
  index: number | undefined;
};

type EtcdReadQueueOptions = {
  readonly clock: Clock;
  /**
   * The timeout of a ReadIndex request, from when it is first sent. Time that a read spends in the
   * queue does not count, unless `hasDiskProblem`.
   */
  readonly timeoutMs: number;
  /** Returns the ID for a new ReadIndex request. IDs must be unique across restarts. */
  readonly nextRound: () => number;
  readonly requestReadIndex: (round: number) => boolean;
  readonly appliedIndex: () => number;
  /** Whether this member's disk is full or slow. */
  readonly hasDiskProblem: () => boolean;
  readonly metrics?: Pick<MemberMetrics, 'readsFailed' | 'readsSlow'> | undefined;
};

/** The interval between retries of a ReadIndex request. */
const retryMs = 500;

export class EtcdReadQueue implements ReadQueue {
  readonly #options: EtcdReadQueueOptions;
  #waiting: PendingRead[] = [];
  #request: ReadIndexRequest | undefined;
  /** The ID (`round`) of the last ReadIndex request that finished. */
  #lastRound: number | undefined;

  constructor(options: EtcdReadQueueOptions) {
    this.#options = options;
  }

  wait(): Promise<ReadOutcome> {
    return new Promise((resolve) => {
      this.#waiting.push({ resolve, startedAt: this.#options.clock.now() });
    });
  }

  flush(): void {
    this.#startRequest(1);
  }

  /** Starts a ReadIndex request for the waiting reads, even if there is no leader. */
  #startRequest(failCount: number): void {
    if (this.#waiting.length === 0 || this.#request !== undefined) return;
    const { clock, nextRound, requestReadIndex } = this.#options;
    const round = nextRound();
    const now = clock.now();
    const reads = this.#waiting;
    this.#request = { round, reads, failCount, startedAt: now, sentAt: now, index: undefined };
    this.#waiting = [];
    requestReadIndex(round);
  }

  confirm(round: number, index: number): void {
    // Count a slow read if this request has already finished. A second response means that the first one was
    // slow enough to cause a retry.
    if (this.#lastRound === round) this.#options.metrics?.readsSlow.add();
    if (this.#request?.round !== round) return;
    this.#request.index ??= index;
    this.onApplied();
  }

  fail(): void {
    // Do nothing, because etcd is never told that a ReadIndex request failed. `expire` retries it
    // later.
  }

  /** Called when there is a new leader, or the same leader in a later term. */
  onLeaderChanged(): void {
    const request = this.#request;
    if (request === undefined || request.index !== undefined) return;
    this.#options.metrics?.readsFailed.add();
    this.#fail(request, 'E_RAFT_LEADER_CHANGED');
  }

  onApplied(): void {
    const { index = Infinity, reads = [] } = this.#request ?? {};
    if (index <= this.#options.appliedIndex()) this.#finishRequest(reads, { ok: true });
  }

  expire(): void {
    const request = this.#request;
    if (request === undefined) return;
    const { clock, timeoutMs, requestReadIndex, hasDiskProblem } = this.#options;
    if (hasDiskProblem()) {
      request.reads = this.#failExpired(request.reads);
      this.#waiting = this.#failExpired(this.#waiting);
    }
    if (request.index !== undefined) return;
    const now = clock.now();
    if (now - request.startedAt >= timeoutMs) {
      this.#options.metrics?.readsSlow.add();
      this.#fail(request, 'E_RAFT_TIMEOUT');
    } else if (now - request.sentAt >= retryMs) {
      request.sentAt = now;
      requestReadIndex(request.round);
    }
  }

  failConfirmed(failure: RequestFailure): void {
    if (this.#request?.index !== undefined)
      this.#finishRequest(this.#request.reads, { ok: false, failure });
  }

  failAll(failure: RequestFailure): void {
    const reads = [...(this.#request?.reads ?? []), ...this.#waiting];
    this.#request = undefined;
    this.#waiting = [];
    resolveAll(reads, { ok: false, failure });
  }

  /** Fails those of `reads` that have waited for `timeoutMs`, and returns the others. */
  #failExpired(reads: readonly PendingRead[]): PendingRead[] {
    const { clock, timeoutMs } = this.#options;
    const now = clock.now();
    const isExpired = ({ startedAt }: PendingRead): boolean => now - startedAt >= timeoutMs;
    resolveAll(reads.filter(isExpired), { ok: false, failure: 'E_RAFT_TIMEOUT' });
    return reads.filter((read) => !isExpired(read));
  }

  #fail({ reads, failCount }: ReadIndexRequest, failure: RequestFailure): void {
    this.#waiting = [...reads.slice(failCount), ...this.#waiting];
    this.#finishRequest(reads.slice(0, failCount), { ok: false, failure });
  }

  /** Resolves `reads`, then starts one request for all waiting reads. */
  #finishRequest(reads: readonly PendingRead[], outcome: ReadOutcome): void {
    this.#lastRound = this.#request?.round;
    this.#request = undefined;
    resolveAll(reads, outcome);
    this.#startRequest(Infinity);
  }
}
