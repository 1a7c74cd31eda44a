// Requests of this member's clients that have no answer yet. A request stays here until its entry
// was applied on this member or its time is over. Whether it is proposed again when its leader is lost is
// the business of failover.ts: the session and sequence inside make a second copy harmless.
import type { Clock } from '@corral/kit';
import type { ProposalOutcome, RequestFailure } from './backend.js';
import type { MemberMetrics } from './member-metrics.js';
import { encodeRequest } from '../disk/request-codec.js';
import type { Request } from '../disk/request-codec.js';

export type Unanswered = {
  readonly data: Uint8Array;
  readonly startedAt: number;
  /** When it was last handed to a leader; from then on its fate is unknown until it is applied. */
  readonly sentAt: number | undefined;
};

type Pending = Unanswered & {
  readonly sequence: number;
  readonly data: Buffer;
  readonly resolve: (outcome: ProposalOutcome) => void;
  sentAt: number | undefined;
  /** Times that it was handed to a leader. */
  attempts: number;
  /** It may have been applied without that being told: a snapshot took the place of entries. */
  covered: boolean;
};

export type ProposalLimits = {
  readonly timeoutMs: number;
  /** A request without an answer for this long is handed to the leader again; Infinity: never. */
  readonly resendMs: number;
  /**
   * Members that do not lead hand requests on, whatever becomes of this one. And a time that is over is over, though
   * the answer comes before anybody has looked: this process was paused.
   */
  readonly asEtcd?: boolean;
  /** Bytes of unanswered requests; above it new ones are refused. */
  readonly pendingBytesMax: number;
};

export type ProposalsOptions = {
  readonly session: number;
  readonly clock: Clock;
  readonly limits: ProposalLimits;
  readonly metrics?: Pick<MemberMetrics, 'proposals' | 'proposalsFailed'> | undefined;
};

export class Proposals {
  readonly #options: ProposalsOptions;
  #session: number;
  readonly #pending = new Map<number, Pending>();
  /** A request that has ended leaves it at once: without a leader it could grow without bound. */
  #queue = new Set<Pending>();
  #nextSequence = 1;
  /** No request below it waits for its outcome. */
  #low = 1;
  #pendingBytes = 0;
  /** This member is none any more. */
  #removed = false;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#session = options.session;
  }

  /** Requests of this member have the session, or had it. */
  owns(session: number): boolean {
    return session >= this.#options.session && session <= this.#session;
  }

  /**
   * Later requests say nothing of those so far: one whose time is over may still be applied, however many have
   * had their answers since.
   */
  beginSession(): void {
    this.#session += 1;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Queues a request; the promise never rejects. */
  add(request: Request): Promise<ProposalOutcome> {
    if (this.#removed) return Promise.resolve({ ok: false, failure: 'E_RAFT_REMOVED' });
    if (this.#pendingBytes > this.#options.limits.pendingBytesMax) {
      return Promise.resolve({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    }
    return new Promise((resolve) => {
      const sequence = this.#nextSequence;
      this.#nextSequence += 1;
      const low = this.#findLow();
      const data = encodeRequest({ session: this.#session, sequence, low }, request);
      const startedAt = this.#options.clock.now();
      const pending = {
        sequence,
        data,
        startedAt,
        resolve,
        sentAt: undefined,
        attempts: 0,
        covered: false,
      };
      this.#pending.set(sequence, pending);
      this.#pendingBytes += data.length;
      this.#queue.add(pending);
    });
  }

  /** An identity for something that is not a store command (a membership change). */
  takeSequence(): number {
    const sequence = this.#nextSequence;
    this.#nextSequence += 1;
    return sequence;
  }

  get hasQueued(): boolean {
    return this.#queue.size > 0;
  }

  /** Everything that waits to be handed to the leader; the caller does so at once. */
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

  /** The fate of what was sent is open (leader lost, or another one appeared): queue it again. */
  requeueAll(): void {
    this.#queue = new Set(this.#pending.values());
  }

  /** The leader for which requests waited is gone: they never go, and end with their time. */
  loseQueued(): void {
    this.takeQueued();
  }

  /** The command of a request that is pending. */
  dataOf(sequence: number): Uint8Array | undefined {
    return this.#pending.get(sequence)?.data;
  }

  /** A leader did not take this request: nothing of it was appended. */
  requeue(sequence: number): void {
    const pending = this.#pending.get(sequence);
    if (pending !== undefined) this.#queue.add(pending);
  }

  /**
   * The leader has no room for it. A first attempt is refused for good; a copy of what was sent
   * before is not, since the earlier one may yet be applied.
   */
  overloaded(sequence: number): void {
    this.refuseFirst(sequence, 'E_RAFT_TOO_MANY_REQUESTS');
  }

  /** The leader does not take it; the same holds for a copy of what was sent before. */
  refuseFirst(sequence: number, failure: RequestFailure, message?: string): void {
    if (this.#pending.get(sequence)?.attempts === 1) {
      this.refuse(sequence, failure, message);
    }
  }

  /** Refuses a request for good. */
  refuse(sequence: number, failure: RequestFailure, message?: string): void {
    this.#finish(sequence, { ok: false, failure, message });
  }

  /** A request of this session was applied. */
  settle(sequence: number, answer: unknown): void {
    const pending = this.#pending.get(sequence);
    if (this.#options.limits.asEtcd && pending !== undefined && this.#isOver(pending)) return;
    this.#finish(sequence, { ok: true, answer });
  }

  /** Ends every request whose time is over, and queues again what may have got lost. */
  expire(causeOf: (request: Unanswered) => RequestFailure): void {
    const now = this.#options.clock.now();
    for (const pending of this.#pending.values()) {
      if (this.#isOver(pending)) {
        this.refuse(pending.sequence, causeOf(pending));
      } else if (
        pending.sentAt !== undefined &&
        now - pending.sentAt >= this.#options.limits.resendMs
      ) {
        this.requeue(pending.sequence);
      }
    }
  }

  /**
   * This member has applied its own removal. No leader appends requests of a member whose removal is
   * in its log, and all that came before has been applied here: what is left will never happen, but
   * for what a snapshot may have covered, or another member hands on.
   */
  removed(): void {
    this.#removed = true;
    const { asEtcd = false } = this.#options.limits;
    for (const { sequence, covered, attempts } of [...this.#pending.values()]) {
      const isOpen = covered || (asEtcd && attempts > 0);
      this.refuse(sequence, isOpen ? 'E_RAFT_STOPPED' : 'E_RAFT_REMOVED');
    }
  }

  /** A leader's snapshot took the place of entries; what had been sent may be among those. */
  restored(): void {
    for (const pending of this.#pending.values()) {
      if (pending.attempts > 0) pending.covered = true;
    }
  }

  failAll(failure: RequestFailure): void {
    for (const sequence of [...this.#pending.keys()]) this.refuse(sequence, failure);
  }

  #isOver({ startedAt }: Pending): boolean {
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

  /** The first key of the map is no quick way: a map steps over all that it has deleted since it last grew. */
  #findLow(): number {
    while (this.#low < this.#nextSequence - 1 && !this.#pending.has(this.#low)) this.#low += 1;
    return this.#low;
  }
}
