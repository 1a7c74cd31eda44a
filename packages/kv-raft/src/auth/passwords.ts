// Verifies passwords with bcrypt. Successful verifications are cached under a keyed hash, so that a
// client pays for bcrypt once rather than on every request. Failures are never cached.
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Credentials } from './basic.js';
import { defaultBcryptCost, passwordBytesMax } from './hasher.js';
import type { PasswordHasher } from './hasher.js';
import { FairQueue } from './fair-queue.js';
import type { RequesterKey } from './fair-queue.js';

/** 'busy' means that too many passwords are waiting to be verified. */
type VerifyResult = 'right' | 'wrong' | 'busy';

/** The size of the cache of verified passwords. The oldest entry is evicted first. */
const cacheSizeMax = 4096;
/** How many different passwords may wait for verification for one pair of client address and user. */
const pendingPerRequesterMax = 8;
/** Maximum number of passwords waiting for verification in total, which is about five seconds of work. */
const queuedMax = 48;

export class PasswordVerifier {
  readonly #hasher: PasswordHasher;
  readonly #revision: () => number;
  readonly #cost: number;
  /**
   * A hash that no password matches. Passwords of nonexistent users are checked against it, so that
   * timing does not reveal whether a user exists.
   */
  readonly #dummyHash: string;
  /**
   * The key for the cache's digests. It is random for each process, so that the cache reveals
   * nothing about the passwords.
   */
  readonly #hmacKey = randomBytes(32);
  readonly #verifiedDigests = new Set<string>();
  readonly #inFlight = new Map<string, Promise<VerifyResult>>();
  readonly #pendingCounts = new Map<string, number>();
  readonly #queue = new FairQueue<(isAcquired: boolean) => void>(queuedMax);
  #isHasherBusy = false;
  #verifiedRevision = 0;

  /** `revision` must increase with every change to users or roles, which invalidates the cache. */
  constructor(hasher: PasswordHasher, revision: () => number, cost = defaultBcryptCost) {
    this.#hasher = hasher;
    this.#revision = revision;
    this.#cost = cost;
    this.#dummyHash = `$2a$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`;
  }

  /** Hashes a password for storage. Resolves to undefined if the hasher is overloaded. */
  hash(password: string): Promise<string | undefined> {
    return this.#hasher.hash(password, this.#cost);
  }

  /**
   * Checks a password against `storedHash`. For a nonexistent user, `storedHash` is undefined and
   * the check takes just as long. Checks are queued fairly by client `address`, so that a flood
   * from one address cannot lock out others.
   */
  async verify(
    credentials: Credentials,
    storedHash: string | undefined,
    address = '',
  ): Promise<VerifyResult> {
    if (Buffer.byteLength(credentials.password) > passwordBytesMax) return 'wrong';
    const digest = this.#digest(credentials, storedHash);
    if (this.#isVerified(digest)) return 'right';
    // Concurrent identical requests, such as those from one client's connections, share one
    // verification.
    const running = this.#inFlight.get(digest);
    if (running !== undefined) return running;
    const verification = this.#queueAndCompare(credentials, storedHash, address);
    this.#inFlight.set(digest, verification);
    const revision = this.#revision();
    try {
      const result = await verification;
      if (result === 'right' && revision === this.#revision()) this.#cache(digest);
      return result;
    } finally {
      this.#inFlight.delete(digest);
    }
  }

  close(): Promise<void> {
    return this.#hasher.close();
  }

  /**
   * Waits for the hasher and checks the password. Each address may queue only a few passwords per
   * user, so that one user cannot crowd out the others.
   */
  async #queueAndCompare(
    { name, password }: Credentials,
    storedHash: string | undefined,
    address: string,
  ): Promise<VerifyResult> {
    // All nonexistent users share one limit, under "/", which cannot be a real user name.
    const requester = [address, storedHash === undefined ? '/' : name];
    const requesterId = JSON.stringify(requester);
    const pendingCount = this.#pendingCounts.get(requesterId) ?? 0;
    if (pendingCount >= pendingPerRequesterMax) return 'busy';
    this.#pendingCounts.set(requesterId, pendingCount + 1);
    try {
      if (!(await this.#acquireHasher(requester))) return 'busy';
      return await this.#compare(password, storedHash).finally(() => this.#releaseHasher());
    } finally {
      const remaining = (this.#pendingCounts.get(requesterId) ?? 1) - 1;
      if (remaining > 0) this.#pendingCounts.set(requesterId, remaining);
      else this.#pendingCounts.delete(requesterId);
    }
  }

  /** Resolves to true once the requester may use the hasher, or to false if it was evicted from the queue. */
  #acquireHasher(requester: RequesterKey): Promise<boolean> {
    if (!this.#isHasherBusy) {
      this.#isHasherBusy = true;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => this.#queue.add(requester, resolve)?.(false));
  }

  #releaseHasher(): void {
    const next = this.#queue.next();
    if (next === undefined) this.#isHasherBusy = false;
    else next(true);
  }

  async #compare(password: string, storedHash: string | undefined): Promise<VerifyResult> {
    // Treat a stored value that is not a hash like a nonexistent user, so that the timing reveals
    // nothing.
    const isHash =
      storedHash !== undefined && /^\$2[aby]\$\d\d\$[./A-Za-z0-9]{53}$/.test(storedHash);
    const referenceHash = isHash ? storedHash : this.#dummyHash;
    const hash = await this.#hasher.hashLike(password, referenceHash);
    if (hash === undefined) return 'busy';
    return timingSafeTextEqual(hash, referenceHash) && isHash ? 'right' : 'wrong';
  }

  #digest({ name, password }: Credentials, storedHash: string | undefined): string {
    const text = JSON.stringify([name, password, storedHash ?? null]);
    return createHmac('sha256', this.#hmacKey).update(text).digest('base64');
  }

  #isVerified(digest: string): boolean {
    const revision = this.#revision();
    if (revision !== this.#verifiedRevision) this.#verifiedDigests.clear();
    this.#verifiedRevision = revision;
    return this.#verifiedDigests.has(digest);
  }

  #cache(digest: string): void {
    for (const oldest of this.#verifiedDigests) {
      if (this.#verifiedDigests.size < cacheSizeMax) break;
      this.#verifiedDigests.delete(oldest);
    }
    this.#verifiedDigests.add(digest);
  }
}

function timingSafeTextEqual(left: string, right: string): boolean {
  const a = Buffer.from(left);
  const b = Buffer.from(right);
  return a.length === b.length && timingSafeEqual(a, b);
}
