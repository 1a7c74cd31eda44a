// A job whose clients take lease-based locks, and write to keys that the locks guard. Occasionally
// a client stops renewing its lease but keeps writing. Those writes may succeed until the lease
// expires, but must fail once another client holds the lock.
import type { LockAttempt } from '@corral/history-checker';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import {
  createLockKey,
  findLockHolder,
  checkLockKey,
  deleteLockKey,
  writeGuarded,
} from '../store/v3-lock.js';
import type { Job, CompletedOperation, Worker } from './job.js';
import { performOperation } from './job.js';
import { Session } from './session.js';
import { LockAttemptTracker } from './lock-attempt.js';
import type { KeyLocation } from './task-generator.js';
import { eventually } from './waits.js';

const lockCount = 2;
const writesMax = 5;
/**
 * The maximum number of writes that a client attempts after losing or releasing its lock. The store must
 * reject them.
 */
const lateWritesMax = 2;
/**
 * To test lease expiry, clients abandon their leases from time to time. Each client picks a random delay of
 * up to this long. When it first acquires a lock after that delay, it stops renewing its lease.
 */
const abandonLeaseAfterMsMax = 16_000;

export class LockJob implements Job {
  readonly #directory: string;
  readonly #nextValue: () => string;
  readonly #ttlSeconds: number;
  readonly #attempts: LockAttemptTracker[] = [];

  constructor(directory: string, nextValue: () => string, ttlSeconds: number) {
    this.#ttlSeconds = ttlSeconds;
    this.#directory = directory;
    this.#nextValue = nextValue;
  }

  get lockAttempts(): readonly LockAttempt[] {
    return this.#attempts.map(({ record }) => record);
  }

  createWorker(prng: Prng): Worker {
    return new LockClient(this.#directory, this.#nextValue, this.#attempts, prng, this.#ttlSeconds);
  }

  finalize<T>(operations: T): T {
    return operations;
  }

  *listKeys(): Iterable<KeyLocation> {
    const dir = this.#directory;
    for (let i = 0; i < lockCount; i += 1) yield { dir, key: guardedKey(dir, i) };
  }

  /**
   * Waits for the leases that are no longer renewed to expire. The checker decides whether they
   * expired too late.
   */
  async drain({ etcd3 }: StoreClient, withinMs: number, signal?: AbortSignal): Promise<void> {
    if (etcd3 === undefined) return;
    const checkExpired = async (): Promise<boolean> => {
      for (const attempt of this.#attempts) {
        if (attempt.isGone) continue;
        const sentAt = systemClock.now();
        const response = await checkLockKey(etcd3, attempt.lockKey).catch(() => undefined);
        if (response === undefined) return false;
        if (response.exists) attempt.markPresent(sentAt);
        else attempt.markGone(response.revision, systemClock.now());
      }
      return this.#attempts.every(({ isGone }) => isGone);
    };
    await eventually(checkExpired, withinMs, signal);
  }
}

function guardedKey(directory: string, lock: number): string {
  return `${directory}/guarded-${lock}`;
}

class LockClient implements Worker {
  readonly #directory: string;
  readonly #nextValue: () => string;
  readonly #attempts: LockAttemptTracker[];
  readonly #prng: Prng;
  readonly #ttlSeconds: number;
  /** The index of the lock that the client is waiting for, holds, or held last. */
  #lockIndex = 0;
  #session: Session | undefined;
  #attempt: LockAttemptTracker | undefined;
  #writesLeft = 0;
  #lateWritesLeft = 0;
  #stopRenewingAt: number;

  /** The client appends its lock attempts to `attempts`. */
  constructor(
    directory: string,
    nextValue: () => string,
    attempts: LockAttemptTracker[],
    prng: Prng,
    ttlSeconds: number,
  ) {
    this.#ttlSeconds = ttlSeconds;
    this.#directory = directory;
    this.#nextValue = nextValue;
    this.#attempts = attempts;
    this.#prng = prng;
    this.#stopRenewingAt = this.#pickStopTime();
  }

  /** Writes the guarded key. While the client is still waiting for the lock, reads the key instead. */
  async performNext(client: StoreClient, clientNumber: number): Promise<CompletedOperation> {
    const { etcd3 } = client;
    if (etcd3 === undefined) throw new ClusterError('E_CONFIG', 'locks need the v3 API');
    // Ignore errors here: if the store does not respond, the read below records that.
    const attempt = await this.#advance(etcd3, clientNumber).catch(() => undefined);
    if (attempt === undefined) {
      const key = guardedKey(this.#directory, this.#lockIndex);
      return performOperation(client, key, { kind: 'get', quorum: true });
    }
    return this.#write(etcd3, attempt);
  }

  /** Revokes the client's lease. A lease that the client has stopped renewing is left to expire. */
  async finish({ etcd3 }: StoreClient): Promise<void> {
    const session = this.#session;
    if (session === undefined || session.isEnded) return session?.close();
    if (this.#attempt !== undefined) this.#attempt.isReleased = true;
    await session.close();
    await etcd3?.call('leaseRevoke', { id: session.id }).catch(() => undefined);
  }

  /**
   * Takes the next step of the lock protocol. Returns the attempt that guards the next write, or
   * undefined while the client is waiting.
   */
  async #advance(
    etcd3: Etcd3Client,
    clientNumber: number,
  ): Promise<LockAttemptTracker | undefined> {
    const current = this.#attempt;
    if (current?.isGone === true && this.#lateWritesLeft > 0) {
      this.#lateWritesLeft -= 1;
      return current;
    }
    const isDone = current?.isHeld === true && this.#writesLeft <= 0 && !current.session.isEnded;
    if (current !== undefined && !current.isGone && isDone) return this.#unlock(etcd3, current);
    const attempt =
      current === undefined || current.isGone ? await this.#enqueue(etcd3, clientNumber) : current;
    return attempt === undefined || attempt.isHeld || (await this.#checkAcquired(etcd3, attempt))
      ? attempt
      : undefined;
  }

  async #enqueue(
    etcd3: Etcd3Client,
    clientNumber: number,
  ): Promise<LockAttemptTracker | undefined> {
    this.#attempt = undefined;
    if (this.#session?.isEnded !== false)
      this.#session = await Session.grant(etcd3, this.#ttlSeconds);
    const session = this.#session;
    this.#lockIndex = this.#prng.below(lockCount);
    const sentAt = systemClock.now();
    try {
      const lockKey = await createLockKey(
        etcd3,
        `${this.#directory}/locks/${this.#lockIndex}`,
        session.id,
      );
      if (lockKey !== undefined)
        this.#attempt = new LockAttemptTracker(clientNumber, lockKey, session, sentAt);
    } finally {
      // If the request failed, the lock key may still have been created. Stop renewing, so that the
      // lease expires and deletes it.
      if (this.#attempt === undefined) session.stop();
      else this.#attempts.push(this.#attempt);
    }
    return this.#attempt;
  }

  async #checkAcquired(etcd3: Etcd3Client, attempt: LockAttemptTracker): Promise<boolean> {
    const sentAt = systemClock.now();
    const ownRevision = attempt.lockKey.createRevision;
    const { createRevision = Infinity, revision } = await findLockHolder(
      etcd3,
      attempt.lockKey.lock,
    );
    if (createRevision > ownRevision) this.#onKeyGone(attempt, revision);
    if (createRevision !== ownRevision) return false;
    attempt.markPresent(sentAt);
    attempt.markAcquired(revision);
    this.#writesLeft = 1 + this.#prng.below(writesMax);
    if (sentAt >= this.#stopRenewingAt) {
      attempt.session.stop();
      this.#stopRenewingAt = this.#pickStopTime();
    }
    return true;
  }

  async #write(etcd3: Etcd3Client, attempt: LockAttemptTracker): Promise<CompletedOperation> {
    const key = guardedKey(this.#directory, this.#lockIndex);
    const value = this.#nextValue();
    const invokedAt = systemClock.now();
    const writeResult = await writeGuarded(etcd3, attempt.lockKey, key, value);
    const { lockKeyExists: isAccepted, revision, ...result } = writeResult;
    this.#writesLeft -= 1;
    if (isAccepted === true) {
      attempt.markPresent(invokedAt);
      attempt.recordWrite(revision);
    }
    if (isAccepted === false) this.#onKeyGone(attempt, revision);
    const action =
      isAccepted === false
        ? ({ kind: 'get', quorum: true } as const)
        : ({ kind: 'set', value } as const);
    return { key, action, invokedAt, ...result };
  }

  async #unlock(etcd3: Etcd3Client, attempt: LockAttemptTracker): Promise<undefined> {
    try {
      const { wasDeleted, revision } = await deleteLockKey(etcd3, attempt.lockKey);
      attempt.isReleased = wasDeleted;
      this.#onKeyGone(attempt, revision);
    } catch {
      // The delete may still take effect. Let the lease expire, so that the key is gone either way.
      attempt.isReleased = true;
      attempt.session.stop();
      this.#attempt = undefined;
    }
  }

  #onKeyGone(attempt: LockAttemptTracker, revision: number): void {
    if (attempt.isGone) return;
    attempt.markGone(revision, systemClock.now());
    if (!attempt.isReleased) attempt.session.stop();
    this.#lateWritesLeft = this.#prng.below(lateWritesMax + 1);
  }

  #pickStopTime(): number {
    return systemClock.now() + abandonLeaseAfterMsMax * this.#prng.next();
  }
}
