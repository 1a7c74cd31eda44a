// The log-in that all calls of a client share. A call that gives up leaves it to the others.
import { PollTimeoutError, poll } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ClientError } from '../errors.js';

/** Undefined within: the cluster has no users. */
type Answer = { readonly token: string | undefined };

export class Login {
  readonly #clock: Clock;
  readonly #ask: () => Promise<string | undefined>;
  #asked: Promise<Answer> | undefined;
  /** What `#pending` has given. */
  #answer: Answer | undefined;

  constructor(clock: Clock, ask: () => Promise<string | undefined>) {
    this.#clock = clock;
    this.#ask = ask;
  }

  /** Rejects with ClientError E_NO_ENDPOINT when the time is over, and with the reason of the signal. */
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

  /** The next call logs in anew, unless somebody did since `rejectedToken` was given. */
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
