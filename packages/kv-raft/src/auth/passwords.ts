// Is this the user's password? bcrypt decides, and what it said yes to is remembered under a keyed
// hash, so that a client pays for it once and not with every request. Only yes is remembered.
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Credentials } from './basic.js';
import { costByDefault, passwordBytesMax } from './hasher.js';
import type { PasswordHasher } from './hasher.js';
import { FairQueue } from './fair-queue.js';
import type { Asker } from './fair-queue.js';

/** 'busy': too many passwords wait to be checked. */
export type Verdict = 'right' | 'wrong' | 'busy';

/** Clients whose passwords are remembered; the one that came first is forgotten first. */
const verifiedMax = 4096;
/** Different passwords of one user that one address may have waiting. */
const askingMax = 8;
/** Passwords that wait, of all: about five seconds of work. */
const waitingMax = 48;

export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #revision: () => number;
  readonly #cost: number;
  /** The hash for users who do not exist: a comparison with it takes as long, and never fits. */
  readonly #nobodysHash: string;
  /** Of this process alone: what is remembered tells nothing about passwords. */
  readonly #key = randomBytes(32);
  readonly #verified = new Set<string>();
  readonly #running = new Map<string, Promise<Verdict>>();
  readonly #asking = new Map<string, number>();
  readonly #waiting = new FairQueue<(hasTurn: boolean) => void>(waitingMax);
  #isBusy = false;
  #verifiedRevision = 0;

  /** `revision` grows with every change of users and roles: then everything is asked again. */
  constructor(hasher: PasswordHasher, revision: () => number, cost = costByDefault) {
    this.#hasher = hasher;
    this.#revision = revision;
    this.#cost = cost;
    this.#nobodysHash = `$2a$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`;
  }

  /** A hash to store; undefined when there is too much to do. */
  hash(password: string): Promise<string | undefined> {
    return this.#hasher.hash(password, this.#cost);
  }

  /**
   * `storedHash` is the user's hash, undefined when there is no such user: that takes as long. `address`
   * is the client's: who floods from one keeps nobody out who comes from another.
   */
  async verify(
    credentials: Credentials,
    stored: string | undefined,
    address = '',
  ): Promise<Verdict> {
    if (Buffer.byteLength(credentials.password) > passwordBytesMax) return 'wrong';
    const digest = this.#digest(credentials, stored);
    if (this.#isVerified(digest)) return 'right';
    // The same question, asked by many connections of one client at once, is one question.
    const running = this.#running.get(digest);
    if (running !== undefined) return running;
    const asked = this.#ask(credentials, stored, address);
    this.#running.set(digest, asked);
    const revision = this.#revision();
    try {
      const verdict = await asked;
      if (verdict === 'right' && revision === this.#revision()) this.#remember(digest);
      return verdict;
    } finally {
      this.#running.delete(digest);
    }
  }

  close(): Promise<void> {
    return this.#hasher.close();
  }

  /** One user's passwords, or those of users who do not exist, leave room for the others'. */
  async #ask(
    { name, password }: Credentials,
    stored: string | undefined,
    address: string,
  ): Promise<Verdict> {
    // What cannot be a name stands for all who do not exist.
    const asker = [address, stored === undefined ? '/' : name];
    const whose = JSON.stringify(asker);
    const asking = this.#asking.get(whose) ?? 0;
    if (asking >= askingMax) return 'busy';
    this.#asking.set(whose, asking + 1);
    try {
      if (!(await this.#turn(asker))) return 'busy';
      return await this.#compare(password, stored).finally(() => this.#pass());
    } finally {
      const left = (this.#asking.get(whose) ?? 1) - 1;
      if (left > 0) this.#asking.set(whose, left);
      else this.#asking.delete(whose);
    }
  }

  /** Resolves when the hasher is this asker's; false when others had to be preferred. */
  #turn(asker: Asker): Promise<boolean> {
    if (!this.#isBusy) {
      this.#isBusy = true;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => this.#waiting.add(asker, resolve)?.(false));
  }

  #pass(): void {
    const next = this.#waiting.next();
    if (next === undefined) this.#isBusy = false;
    else next(true);
  }

  async #compare(password: string, stored: string | undefined): Promise<Verdict> {
    // A value that is no hash is compared as nobody's, so that it shows no difference either.
    const isHash = stored !== undefined && /^\$2[aby]\$\d\d\$[./A-Za-z0-9]{53}$/.test(stored);
    const like = isHash ? stored : this.#nobodysHash;
    const hash = await this.#hasher.hashLike(password, like);
    if (hash === undefined) return 'busy';
    return sameText(hash, like) && isHash ? 'right' : 'wrong';
  }

  #digest({ name, password }: Credentials, stored: string | undefined): string {
    const text = JSON.stringify([name, password, stored ?? null]);
    return createHmac('sha256', this.#key).update(text).digest('base64');
  }

  #isVerified(digest: string): boolean {
    const revision = this.#revision();
    if (revision !== this.#verifiedRevision) this.#verified.clear();
    this.#verifiedRevision = revision;
    return this.#verified.has(digest);
  }

  #remember(digest: string): void {
    for (const oldest of this.#verified) {
      if (this.#verified.size < verifiedMax) break;
      this.#verified.delete(oldest);
    }
    this.#verified.add(digest);
  }
}

/** Takes the same time wherever the difference is. */
function sameText(left: string, right: string): boolean {
  const a = Buffer.from(left);
  const b = Buffer.from(right);
  return a.length === b.length && timingSafeEqual(a, b);
}
