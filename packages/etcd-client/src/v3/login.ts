// The login that all calls of a client share. If one call gives up waiting, the login continues for
// the others.
import { PollTimeoutError, poll } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ClientError } from '../errors.js';

/** `token` is undefined if the cluster has auth disabled. */
type Answer = { readonly token: string | undefined };

export class Login {
  readonly #clock: Clock;
  readonly #ask: () => Promise<string | undefined>;
  #asked: Promise<Answer> | undefined;
  /** The result of `#pending`, once it has resolved. */
  #answer: Answer | undefined;

  constructor(clock: Clock, ask: () => Promise<string | undefined>) {
    this.#clock = clock;
    this.#ask = ask;
  }

  /** Rejects with `ClientError` E_NO_ENDPOINT on timeout, or with the signal's reason if it aborts. */
  async token(signal?: AbortSignal, timeoutMs = Infinity): Promise<string | undefined> {
    if (this.#answer !== undefined) return this.#answer.token;
    signal?.throwIfAborted();
    const asked = (this.#asked ??= this.#begin());
    const limits = { clock: this.#clock, timeoutMs, ...(signal && { signal }) };
    try {
      return (await poll(() => asked, { ...limits, what: 'authentication' })).token;
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const said = 'the request timed out before authentication completed';
      throw new ClientError('E_NO_ENDPOINT', said, { cause: error });
    }
  }

  /** Makes the next call log in again, unless `rejectedToken` has already been replaced. */
  renew(refused = this.#answer?.token): void {
    if (this.#answer === undefined || this.#answer.token !== refused) return;
    this.#answer = undefined;
    this.#asked = undefined;
  }

  async #begin(): Promise<Answer> {
    try {
      return (this.#answer = { token: await this.#ask() });
    } catch (error) {
      this.#asked = undefined;
      throw error;
    }
  }
}
