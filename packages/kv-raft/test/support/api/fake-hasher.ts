// A fake password hasher. Its "hash" is just the hex-encoded password, and tests can delay its results.
import type { PasswordHasher } from '../../../src/auth/hasher.js';

const bcryptPrefix = '$2a$10$';

/** Returns the fake hash of a password. It has the format of a bcrypt hash, so that it is accepted as one. */
export function fakeHash(password: string): string {
  return `${bcryptPrefix}${Buffer.from(password).toString('hex').padEnd(53, '.').slice(0, 53)}`;
}

export class FakeHasher implements PasswordHasher {
  /** The passwords passed to the hasher, in order. */
  readonly passwords: string[] = [];
  closed = false;
  /** Set to undefined to simulate an overloaded hasher. */
  result: 'hash' | undefined = 'hash';
  #held: (() => void)[] | undefined;

  /** Delays all results until `release` is called. */
  hold(): void {
    this.#held = [];
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const resolve of held) resolve();
  }

  hash(password: string): Promise<string | undefined> {
    return this.#run(password);
  }

  hashLike(password: string): Promise<string | undefined> {
    return this.#run(password);
  }

  close(): Promise<void> {
    this.closed = true;
    return Promise.resolve();
  }

  async #run(password: string): Promise<string | undefined> {
    this.passwords.push(password);
    const held = this.#held;
    if (held !== undefined) await new Promise<void>((resolve) => held.push(resolve));
    return this.result === undefined ? undefined : fakeHash(password);
  }
}
