// Remembers the errors that the client keeps returning, so that a wait can show them before it times out.
import { errorMessage, systemClock } from '@corral/kit';
import type { CallContext } from '../workload/service-calls.js';
import type { ClientPool } from './client-pool.js';
import type { ClientResponse } from './client-process.js';
import { describeResponseError } from './error-summary.js';

export type RepeatedError = { readonly op: string; readonly node: string; readonly text: string };

/** `count` is the number of consecutive failures, and `at` the time of the last. */
type Streak = RepeatedError & { readonly count: number; readonly at: number };

export class ClientErrors implements Pick<ClientPool, 'send'> {
  readonly #pool: Pick<ClientPool, 'send'>;
  /** By "OP NODE". A success ends the streak. */
  readonly #streaks = new Map<string, Streak>();

  constructor(pool: Pick<ClientPool, 'send'>) {
    this.#pool = pool;
  }

  async send(request: object, context: CallContext): Promise<ClientResponse> {
    const { op } = request as { readonly op: string };
    const { node, signal } = context;
    const record = (text: string | undefined): void => {
      const key = `${op} ${node}`;
      const count = (this.#streaks.get(key)?.count ?? 0) + 1;
      if (text === undefined) this.#streaks.delete(key);
      else this.#streaks.set(key, { op, node, text, count, at: systemClock.now() });
    };
    signal.addEventListener('abort', () => record('no response in time'));
    try {
      const response = await this.#pool.send(request, context);
      const hasFailed = response.type === 'fail' || response.type === 'unknown';
      if (!signal.aborted) record(hasFailed ? describeResponseError(response) : undefined);
      return response;
    } catch (error) {
      if (!signal.aborted) record(errorMessage(error));
      throw error;
    }
  }

  /** Returns the last error of each request that has failed repeatedly on a node, most recently at `since` or later. */
  listRepeated(since: number): readonly RepeatedError[] {
    return [...this.#streaks.values()].filter(({ count, at }) => count > 1 && at >= since);
  }
}
