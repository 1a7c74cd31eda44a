// The simple tokens of logged-in users, which are replicated through the Raft log. As in etcd, each
// member expires tokens on its own: it drops a token that it has not seen for the length of the
// TTL.
import type { Clock } from '@corral/kit';

/** The default of `--auth-token-ttl`. */
const defaultTokenTtlSeconds = 300;

type Login = { readonly name: string; readonly expiresAt: number };

export class SimpleTokenStore {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** The logins by token, ordered by expiry time. */
  readonly #logins = new Map<string, Login>();

  constructor(clock: Clock, ttlSeconds = defaultTokenTtlSeconds) {
    this.#clock = clock;
    this.#ttlMs = 1000 * ttlSeconds;
  }

  add(token: string, name: string): void {
    const now = this.#clock.now();
    for (const [oldToken, { expiresAt }] of this.#logins) {
      if (expiresAt > now) break;
      this.#logins.delete(oldToken);
    }
    this.#logins.set(token, { name, expiresAt: now + this.#ttlMs });
  }

  /** Returns the token's user and resets its TTL. Returns undefined if the token is unknown or has expired. */
  use(token: string): string | undefined {
    const login = this.#logins.get(token);
    const now = this.#clock.now();
    if (login === undefined || login.expiresAt <= now) return undefined;
    this.#logins.delete(token);
    this.#logins.set(token, { name: login.name, expiresAt: now + this.#ttlMs });
    return login.name;
  }

  /** Invalidates all tokens of a user. */
  forget(name: string): void {
    for (const [token, login] of this.#logins) if (login.name === name) this.#logins.delete(token);
  }

  clear(): void {
    this.#logins.clear();
  }
}
