// Tracks what is known about one attempt by a client to acquire a lock.
import type { LockAttempt } from '@corral/history-checker';
import type { LockKey } from '../store/v3-lock.js';
import type { Session } from './session.js';

export class LockAttemptTracker {
  readonly lockKey: LockKey;
  readonly session: Session;
  readonly #client: number;
  /**
   * Whether the client released the lock itself. If so, the deletion of the lock key is no evidence that the
   * lease expired.
   */
  isReleased = false;
  #heldFrom: number | undefined;
  #lastWrite: number | undefined;
  #goneFrom: number | undefined;
  #goneAt: number | undefined;
  #seenAt: number;
  /**
   * A copy of the session's renewal times from the moment when the lock key disappeared. The session itself
   * may keep renewing its lease for later lock attempts.
   */
  #finalRenewal: Pick<LockAttempt, 'renewedAt' | 'leftAt'> | undefined;

  constructor(client: number, lockKey: LockKey, session: Session, seenAt: number) {
    this.#client = client;
    this.lockKey = lockKey;
    this.session = session;
    this.#seenAt = seenAt;
  }

  get isHeld(): boolean {
    return this.#heldFrom !== undefined;
  }

  get isGone(): boolean {
    return this.#goneFrom !== undefined;
  }

  /** Records that a request sent at `sentAt` found the lock key still present. */
  markPresent(sentAt: number): void {
    this.#seenAt = Math.max(this.#seenAt, sentAt);
  }

  markAcquired(revision: number): void {
    this.#heldFrom ??= revision;
  }

  recordWrite(revision: number): void {
    this.#lastWrite = revision;
  }

  /** Records that the lock key no longer existed at `revision`. `reportedAt` is when the client found out. */
  markGone(revision: number, reportedAt: number): void {
    if (this.isGone) return;
    const { lostAt = reportedAt, renewedAt, leftAt } = this.session;
    this.#goneFrom = revision;
    if (!this.isReleased) this.#goneAt = lostAt;
    this.#finalRenewal = { renewedAt, leftAt };
  }

  get record(): LockAttempt {
    const { renewedAt, leftAt } = this.#finalRenewal ?? this.session;
    const { lock, createRevision } = this.lockKey;
    const optionalFields = {
      heldFrom: this.#heldFrom,
      lastWrite: this.#lastWrite,
      goneFrom: this.#goneFrom,
      goneAt: this.#goneAt,
    };
    return {
      client: this.#client,
      lock,
      createRevision,
      ttl: this.session.ttl,
      renewedAt,
      leftAt,
      seenAt: this.#seenAt,
      ...Object.fromEntries(
        Object.entries(optionalFields).filter(([, value]) => value !== undefined),
      ),
    };
  }
}
