// Tracks what is known about one attempt by a client to acquire a lock.
import type { LockAttempt } from '@corral/checker';
import type { Place } from '../store/v3-lock.js';
import type { Session } from './session.js';

export class Stay {
  readonly place: Place;
  readonly session: Session;
  readonly #client: number;
  /** Whether the client itself asked to delete its key. If so, the key's removal says nothing about the lease. */
  isGivenBack = false;
  #heldFrom: number | undefined;
  #lastWrite: number | undefined;
  #goneFrom: number | undefined;
  #goneAt: number | undefined;
  #seenAt: number;
  /**
   * The session's renewal times when the key was gone. They are copied, because the session may
   * continue with other keys.
   */
  #renewals: Pick<LockAttempt, 'renewedAt' | 'leftAt'> | undefined;

  constructor(client: number, place: Place, session: Session, seenAt: number) {
    this.#client = client;
    this.place = place;
    this.session = session;
    this.#seenAt = seenAt;
  }

  get isHeld(): boolean {
    return this.#heldFrom !== undefined;
  }

  get isGone(): boolean {
    return this.#goneFrom !== undefined;
  }

  /** Records that the key still existed after `sentAt`, according to a response. */
  seen(askedAt: number): void {
    this.#seenAt = Math.max(this.#seenAt, askedAt);
  }

  held(revision: number): void {
    this.#heldFrom ??= revision;
  }

  wrote(revision: number): void {
    this.#lastWrite = revision;
  }

  /** Records that the client learned at `reportedAt` that the key is gone at `revision`. */
  gone(revision: number, at: number): void {
    if (this.isGone) return;
    const { lostAt = at, renewedAt, leftAt } = this.session;
    this.#goneFrom = revision;
    if (!this.isGivenBack) this.#goneAt = lostAt;
    this.#renewals = { renewedAt, leftAt };
  }

  get record(): LockAttempt {
    const { renewedAt, leftAt } = this.#renewals ?? this.session;
    const { lock, createRevision } = this.place;
    const facts = {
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
      ...Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== undefined)),
    };
  }
}
