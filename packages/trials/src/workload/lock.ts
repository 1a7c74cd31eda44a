// A job whose clients take lease-based locks, and make writes that the lock guards. Now and then a
// client stops renewing its lease but keeps writing. Its writes may succeed until the lease
// expires, but never once another client holds the lock.
import type { LockAttempt } from '@corral/checker';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError, poll, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreClient } from '../store/store-api.js';
import { enter, holderOf, isThere, leave, writeGuarded } from '../store/v3-lock.js';
import type { Place as KeyPlace } from './draw.js';
import type { Job, Turn, Worker } from './job.js';
import { take } from './job.js';
import { Session } from './session.js';
import { Stay } from './stay.js';

const lockCount = 2;
/** The shortest TTL that etcd grants with its default election timeout. */
const ttlSeconds = 2;
const writesMax = 5;
/** The maximum number of guarded writes after a client's lock key is gone. The store must reject them. */
const lateWritesMax = 2;
/** The longest time after which a client stops renewing its lease. */
const stopsAfterMs = 16_000;

export class LockJob implements Job {
  readonly #directory: string;
  readonly #value: () => string;
  readonly #stays: Stay[] = [];

  constructor(directory: string, value: () => string) {
    this.#directory = directory;
    this.#value = value;
  }

  get holds(): readonly LockAttempt[] {
    return this.#stays.map(({ record }) => record);
  }

  begin(prng: Prng): Worker {
    return new LockClient(this.#directory, this.#value, this.#stays, prng);
  }

  settle<T>(operations: T): T {
    return operations;
  }

  *places(): Iterable<KeyPlace> {
    const folder = this.#directory;
    for (let i = 0; i < lockCount; i += 1) yield { folder, key: guardedKey(folder, i) };
  }

  /**
   * Waits for the leases that are no longer renewed to expire. The checker decides whether they
   * expired too late.
   */
  async drain({ etcd3 }: StoreClient, withinMs: number): Promise<void> {
    if (etcd3 === undefined) return;
    const look = async (): Promise<true | undefined> => {
      for (const stay of this.#stays) {
        if (stay.isGone) continue;
        const askedAt = systemClock.now();
        const answer = await isThere(etcd3, stay.place).catch(() => undefined);
        if (answer === undefined) return undefined;
        if (answer.isThere) stay.seen(askedAt);
        else stay.gone(answer.revision, systemClock.now());
      }
      return this.#stays.every(({ isGone }) => isGone) || undefined;
    };
    const limits = { clock: systemClock, what: 'all leases to expire', timeoutMs: withinMs };
    await poll(look, limits).catch(() => undefined);
  }
}

function guardedKey(directory: string, lock: number): string {
  return `${directory}/guarded-${lock}`;
}

class LockClient implements Worker {
  readonly #directory: string;
  readonly #value: () => string;
  readonly #stays: Stay[];
  readonly #prng: Prng;
  /** The index of the lock that the client is waiting for, holds, or held last. */
  #lock = 0;
  #session: Session | undefined;
  #stay: Stay | undefined;
  #writesLeft = 0;
  #lateWrites = 0;
  #stopsAt: number;

  /** The client appends its lock attempts to `attempts`. */
  constructor(directory: string, value: () => string, stays: Stay[], prng: Prng) {
    this.#directory = directory;
    this.#value = value;
    this.#stays = stays;
    this.#prng = prng;
    this.#stopsAt = this.#nextStop();
  }

  /** Writes the guarded key or, while the client is waiting for the lock, reads it. */
  async turn(client: StoreClient, number: number): Promise<Turn> {
    const { etcd3 } = client;
    if (etcd3 === undefined) throw new ClusterError('E_CONFIG', 'locks need the v3 API');
    // Ignore errors here: if the store does not respond, the read below records that.
    const stay = await this.#holding(etcd3, number).catch(() => undefined);
    if (stay === undefined) {
      const key = guardedKey(this.#directory, this.#lock);
      return take(client, key, { kind: 'get', quorum: true });
    }
    return this.#write(etcd3, stay);
  }

  /** Revokes the client's lease. A lease that the client has stopped renewing is left to expire. */
  async end({ etcd3 }: StoreClient): Promise<void> {
    const session = this.#session;
    if (session === undefined || session.isOver) return session?.end();
    if (this.#stay !== undefined) this.#stay.isGivenBack = true;
    await session.end();
    await etcd3?.call('leaseRevoke', { id: session.id }).catch(() => undefined);
  }

  /**
   * Takes the next step of the lock protocol. Returns the attempt that guards the next write, or
   * undefined while the client is waiting.
   */
  async #holding(etcd3: Etcd3Client, number: number): Promise<Stay | undefined> {
    const former = this.#stay;
    if (former?.isGone === true && this.#lateWrites > 0) {
      this.#lateWrites -= 1;
      return former;
    }
    const isDone = former?.isHeld === true && this.#writesLeft <= 0 && !former.session.isOver;
    if (former !== undefined && !former.isGone && isDone) return this.#leave(etcd3, former);
    const stay = former === undefined || former.isGone ? await this.#enter(etcd3, number) : former;
    return stay === undefined || stay.isHeld || (await this.#look(etcd3, stay)) ? stay : undefined;
  }

  async #enter(etcd3: Etcd3Client, number: number): Promise<Stay | undefined> {
    this.#stay = undefined;
    if (this.#session?.isOver !== false) this.#session = await Session.grant(etcd3, ttlSeconds);
    const session = this.#session;
    this.#lock = this.#prng.below(lockCount);
    const askedAt = systemClock.now();
    try {
      const place = await enter(etcd3, `${this.#directory}/locks/${this.#lock}`, session.id);
      if (place !== undefined) this.#stay = new Stay(number, place, session, askedAt);
    } finally {
      // The key may have been created, so let the lease expire, which deletes it.
      if (this.#stay === undefined) session.stop();
      else this.#stays.push(this.#stay);
    }
    return this.#stay;
  }

  /** Returns whether the client holds the lock now. */
  async #look(etcd3: Etcd3Client, stay: Stay): Promise<boolean> {
    const askedAt = systemClock.now();
    const mine = stay.place.createRevision;
    const { createRevision = Infinity, revision } = await holderOf(etcd3, stay.place.lock);
    if (createRevision > mine) this.#gone(stay, revision);
    if (createRevision !== mine) return false;
    stay.seen(askedAt);
    stay.held(revision);
    this.#writesLeft = 1 + this.#prng.below(writesMax);
    if (askedAt >= this.#stopsAt) {
      stay.session.stop();
      this.#stopsAt = this.#nextStop();
    }
    return true;
  }

  async #write(etcd3: Etcd3Client, stay: Stay): Promise<Turn> {
    const key = guardedKey(this.#directory, this.#lock);
    const value = this.#value();
    const invokedAt = systemClock.now();
    const written = await writeGuarded(etcd3, stay.place, key, value);
    const { isThere: isAccepted, revision, ...performed } = written;
    this.#writesLeft -= 1;
    if (isAccepted === true) {
      stay.seen(invokedAt);
      stay.wrote(revision);
    }
    if (isAccepted === false) this.#gone(stay, revision);
    const action =
      isAccepted === false
        ? ({ kind: 'get', quorum: true } as const)
        : ({ kind: 'set', value } as const);
    return { key, action, invokedAt, ...performed };
  }

  async #leave(etcd3: Etcd3Client, stay: Stay): Promise<undefined> {
    try {
      const { wasThere, revision } = await leave(etcd3, stay.place);
      stay.isGivenBack = wasThere;
      this.#gone(stay, revision);
    } catch {
      // The delete may still take effect. Let the lease expire, so that the key is gone either way.
      stay.isGivenBack = true;
      stay.session.stop();
      this.#stay = undefined;
    }
  }

  #gone(stay: Stay, revision: number): void {
    if (stay.isGone) return;
    stay.gone(revision, systemClock.now());
    if (!stay.isGivenBack) stay.session.stop();
    this.#lateWrites = this.#prng.below(lateWritesMax + 1);
  }

  #nextStop(): number {
    return systemClock.now() + stopsAfterMs * this.#prng.next();
  }
}
