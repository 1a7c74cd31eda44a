// Caches the auth token that all calls of a client share, and logs in when there is none. If one
// call times out or aborts while it waits, the login continues for the others.
import { PollTimeoutError, poll } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ClientError } from '../errors.js';

/** `token` is undefined if the cluster has auth disabled. */
type LoginResult = { readonly token: string | undefined };

export class AuthTokenCache {
  readonly #clock: Clock;
  readonly #authenticate: () => Promise<string | undefined>;
  #pending: Promise<LoginResult> | undefined;
  /** The result of `#pending`, once it has resolved. */
  #result: LoginResult | undefined;

  constructor(clock: Clock, authenticate: () => Promise<string | undefined>) {
    this.#clock = clock;
    this.#authenticate = authenticate;
  }

  /**
   * Returns the token, and logs in first if necessary. Rejects with `ClientError` E_NO_ENDPOINT on
   * timeout, or with the signal's reason if it aborts.
   */
  async token(signal?: AbortSignal, timeoutMs = Infinity): Promise<string | undefined> {
    if (this.#result !== undefined) return this.#result.token;
    signal?.throwIfAborted();
    const pending = (this.#pending ??= this.#logIn());
    const pollOptions = { clock: this.#clock, timeoutMs, ...(signal && { signal }) };
    try {
      return (await poll(() => pending, { ...pollOptions, what: 'authentication' })).token;
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const message = 'the request timed out before authentication completed';
      throw new ClientError('E_NO_ENDPOINT', message, { cause: error });
    }
  }

  /**
   * Discards the token, so that the next call logs in again. Does nothing if `rejectedToken` has
   * already been replaced.
   */
  invalidate(rejectedToken = this.#result?.token): void {
    if (this.#result === undefined || this.#result.token !== rejectedToken) return;
    this.#result = undefined;
    this.#pending = undefined;
  }

  async #logIn(): Promise<LoginResult> {
    try {
      return (this.#result = { token: await this.#authenticate() });
    } catch (error) {
      this.#pending = undefined;
      throw error;
    }
  }
}
