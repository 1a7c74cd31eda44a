// The pending proposals of this member's clients. A proposal stays here until its entry is applied
// locally or it times out. failover.ts decides whether to resend it when the leader is lost.
// Resending is safe, because duplicates are detected by session and sequence number.
import type { Clock } from '@corral/kit';
import type { ProposalOutcome, RequestFailure } from '../common/backend.js';
import type { MemberMetrics } from '../common/member-metrics.js';
import { encodeRequest } from '../../disk/request-codec.js';
import type { Request } from '../../disk/request-codec.js';

export type PendingProposal = {
  readonly data: Uint8Array;
  readonly startedAt: number;
  /** When the proposal was last sent to a leader. From then on, its outcome is unknown until it is applied. */
  readonly sentAt: number | undefined;
};

type TrackedProposal = PendingProposal & {
  readonly sequence: number;
  readonly data: Buffer;
  readonly resolve: (outcome: ProposalOutcome) => void;
  sentAt: number | undefined;
  /** How many times the proposal was sent to a leader. */
  attempts: number;
  /**
   * Whether a snapshot was installed after the proposal was sent. If the snapshot includes the
   * proposal, this member never sees its result.
   */
  mayBeInSnapshot: boolean;
};

type ProposalLimits = {
  readonly timeoutMs: number;
  /** How long a proposal waits for a response before it is resent to the leader. Infinity disables resending. */
  readonly resendMs: number;
  /**
   * Enables two behaviors of etcd:
   * - A proposal that was already sent may be applied after this member is removed, because other
   *   members relay it.
   * - A result that arrives after the deadline is ignored, even if `expire` has not run yet. This
   *   happens after the process was paused.
   */
  readonly emulatesEtcd?: boolean;
  /** New proposals are rejected while the pending ones exceed this many bytes. */
  readonly pendingBytesMax: number;
};

type ProposalsOptions = {
  readonly session: number;
  readonly clock: Clock;
  readonly limits: ProposalLimits;
  readonly metrics?: Pick<MemberMetrics, 'proposals' | 'proposalsFailed'> | undefined;
};

export class Proposals {
  readonly #options: ProposalsOptions;
  #session: number;
  readonly #pending = new Map<number, TrackedProposal>();
  /**
   * Proposals waiting to be sent. Finished ones are removed immediately, or the queue could grow
   * without bound while there is no leader.
   */
  #queue = new Set<TrackedProposal>();
  #nextSequence = 1;
  /** No proposal with a lower sequence number is pending. */
  #lowestPending = 1;
  #pendingBytes = 0;
  #isRemoved = false;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#session = options.session;
  }

  /** Whether `session` is the current session of this process, or one of its earlier ones. */
  ownsSession(session: number): boolean {
    return session >= this.#options.session && session <= this.#session;
  }

  /**
   * Starts a new session for future proposals. Each proposal tells the state machine to ignore the
   * earlier proposals of its session that are no longer pending. So a timed-out proposal can still
   * be applied later if the newer ones use another session.
   */
  startSession(): void {
    this.#session += 1;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** The promise never rejects. */
  add(request: Request): Promise<ProposalOutcome> {
    if (this.#isRemoved) return Promise.resolve({ ok: false, failure: 'E_RAFT_REMOVED' });
    if (this.#pendingBytes > this.#options.limits.pendingBytesMax) {
      return Promise.resolve({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    }
    return new Promise((resolve) => {
      const sequence = this.#nextSequence;
      this.#nextSequence += 1;
      const low = this.#findLowestPending();
      const data = encodeRequest({ session: this.#session, sequence, low }, request);
      const startedAt = this.#options.clock.now();
      const pending = {
        sequence,
        data,
        startedAt,
        resolve,
        sentAt: undefined,
        attempts: 0,
        mayBeInSnapshot: false,
      };
      this.#pending.set(sequence, pending);
      this.#pendingBytes += data.length;
      this.#queue.add(pending);
    });
  }

  /** Allocates a sequence number for a request that is not a store command (a membership change). */
  allocateSequence(): number {
    const sequence = this.#nextSequence;
    this.#nextSequence += 1;
    return sequence;
  }

  get hasQueued(): boolean {
    return this.#queue.size > 0;
  }

  /** Removes and returns the queued proposals. The caller must send them to the leader immediately. */
  takeQueued(): readonly Buffer[] {
    const now = this.#options.clock.now();
    const data: Buffer[] = [];
    for (const pending of this.#queue) {
      pending.sentAt = now;
      pending.attempts += 1;
      data.push(pending.data);
    }
    this.#queue.clear();
    return data;
  }

  /** Queues all pending proposals again. Used when a leader loss or change makes their outcome unknown. */
  requeueAll(): void {
    this.#queue = new Set(this.#pending.values());
  }

  /**
   * Empties the queue without sending anything, after the leader was lost. The proposals stay
   * pending until they time out.
   */
  dropQueued(): void {
    this.takeQueued();
  }

  dataOf(sequence: number): Uint8Array | undefined {
    return this.#pending.get(sequence)?.data;
  }

  /** Queues a proposal again after a leader declined to append it. */
  requeue(sequence: number): void {
    const pending = this.#pending.get(sequence);
    if (pending !== undefined) this.#queue.add(pending);
  }

  /**
   * Rejects a proposal because the leader is overloaded. A resent proposal is not rejected, because
   * its earlier copy may still be applied.
   */
  rejectOverloaded(sequence: number): void {
    this.rejectIfFirstAttempt(sequence, 'E_RAFT_TOO_MANY_REQUESTS');
  }

  /** Rejects a proposal unless it has been resent, in which case the earlier copy may still be applied. */
  rejectIfFirstAttempt(sequence: number, failure: RequestFailure, message?: string): void {
    if (this.#pending.get(sequence)?.attempts === 1) {
      this.reject(sequence, failure, message);
    }
  }

  reject(sequence: number, failure: RequestFailure, message?: string): void {
    this.#finish(sequence, { ok: false, failure, message });
  }

  /** Resolves a local proposal that has been applied. */
  settle(sequence: number, result: unknown): void {
    const pending = this.#pending.get(sequence);
    if (this.#options.limits.emulatesEtcd && pending !== undefined && this.#hasTimedOut(pending))
      return;
    this.#finish(sequence, { ok: true, answer: result });
  }

  /** Fails the proposals that have timed out, and requeues those that may have been lost. */
  expire(classifyTimeout: (request: PendingProposal) => RequestFailure): void {
    const now = this.#options.clock.now();
    for (const pending of this.#pending.values()) {
      if (this.#hasTimedOut(pending)) {
        this.reject(pending.sequence, classifyTimeout(pending));
      } else if (
        pending.sentAt !== undefined &&
        now - pending.sentAt >= this.#options.limits.resendMs
      ) {
        this.requeue(pending.sequence);
      }
    }
  }

  /**
   * Fails all pending proposals, once this member has applied its own removal. No leader appends
   * proposals from a removed member, so they are known to have failed. The outcome is unknown only
   * if a snapshot may include the proposal, or another member may relay it.
   */
  onRemoved(): void {
    this.#isRemoved = true;
    const { emulatesEtcd = false } = this.#options.limits;
    for (const { sequence, mayBeInSnapshot, attempts } of [...this.#pending.values()]) {
      const isOutcomeUnknown = mayBeInSnapshot || (emulatesEtcd && attempts > 0);
      this.reject(sequence, isOutcomeUnknown ? 'E_RAFT_STOPPED' : 'E_RAFT_REMOVED');
    }
  }

  /**
   * Called when a snapshot from the leader has replaced log entries, which may include proposals
   * that were already sent.
   */
  onRestored(): void {
    for (const pending of this.#pending.values()) {
      if (pending.attempts > 0) pending.mayBeInSnapshot = true;
    }
  }

  failAll(failure: RequestFailure): void {
    for (const sequence of [...this.#pending.keys()]) this.reject(sequence, failure);
  }

  #hasTimedOut({ startedAt }: TrackedProposal): boolean {
    return this.#options.clock.now() - startedAt >= this.#options.limits.timeoutMs;
  }

  #finish(sequence: number, outcome: ProposalOutcome): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return;
    this.#pending.delete(sequence);
    this.#queue.delete(pending);
    this.#pendingBytes -= pending.data.length;
    if (outcome.ok)
      this.#options.metrics?.proposals.add(this.#options.clock.now() - pending.startedAt);
    else this.#options.metrics?.proposalsFailed.add();
    pending.resolve(outcome);
  }

  /**
   * Returns the lowest pending sequence number. Reading the map's first key would be slower,
   * because iteration has to skip every entry deleted since the map last grew.
   */
  #findLowestPending(): number {
    while (this.#lowestPending < this.#nextSequence - 1 && !this.#pending.has(this.#lowestPending))
      this.#lowestPending += 1;
    return this.#lowestPending;
  }
}
