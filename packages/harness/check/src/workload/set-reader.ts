// Reads a set whose `read` may remove the IDs that it returns, as the consumer of a queue does. The results of such
// reads add up, and one whose outcome is unknown may have removed IDs that no later read returns.
import { ClusterError, errorMessage, hasErrorCode } from '@corral/kit';
import { NoEffectError, retryCall } from './service-calls.js';
import type { CallContext, RetryOptions } from './service-calls.js';

type ReaderOptions = {
  readonly read: (context: CallContext) => Promise<readonly string[]>;
  /** Whether an ID belongs in the history. */
  readonly isOwnId: (id: string) => boolean;
  /** Adds and returns a new ID that does not belong in the history. */
  readonly addMarker: (context: CallContext) => Promise<string>;
  /** Set if the user has declared that `read` changes nothing. */
  readonly isRepeatable: boolean;
};

/** A queue may deliver a few messages again, so only this many IDs can show that `read` leaves them in place. */
const repeatedIdsMin = 10;

/** Whether `error` ended the final read after an attempt that may have removed IDs. */
export function hasUnknownRead(error: ClusterError): boolean {
  return error.details['hasUnknownRead'] === true;
}

export class SetReader {
  readonly #options: ReaderOptions;
  /** Whether `read` leaves the IDs in place. Undefined until that is declared or observed. */
  #isRepeatable: boolean | undefined;
  #latest: readonly string[] = [];
  /** The IDs of all reads. An ID occurs as often as in the first read that returned it. */
  #collected: readonly string[] = [];
  /** Why each attempt whose outcome is unknown has ended. */
  readonly #unknownReads = new Map<CallContext, string>();

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#isRepeatable = options.isRepeatable || undefined;
  }

  /** The IDs of the last read that succeeded. */
  get latest(): readonly string[] {
    return this.#latest;
  }

  /** Returns the IDs that the service has kept. Rejects with `ClusterError` E_TIMEOUT if no attempt succeeds. */
  async read(limits: RetryOptions): Promise<readonly string[]> {
    await this.#readOnce(limits);
    const latest = new Set(this.#latest);
    if (this.#collected.some((id) => !latest.has(id))) await this.#testRepeatability(limits);
    return this.#isRepeatable === true ? this.#latest : this.#collected;
  }

  /** Throws `ClusterError` E_FAILED if an earlier read may have removed the `count` acknowledged IDs that are missing. */
  async confirmLoss(count: number, limits: RetryOptions): Promise<void> {
    const [failure] = this.#unknownReads.values();
    if (failure === undefined) return;
    await this.#testRepeatability(limits);
    if (this.#isRepeatable === true) return;
    throw new ClusterError(
      'E_FAILED',
      `the final read lacks ${count} of the acknowledged writes, but an earlier attempt with an unknown outcome (${failure}) may have drained them`,
      {
        details: { hasUnknownRead: true },
        remedies: ['increase readTimeoutMs, or set isReadRepeatable if read changes nothing'],
      },
    );
  }

  /** Returns all IDs, including those that do not belong in the history. */
  async #readOnce(limits: RetryOptions): Promise<readonly string[]> {
    const ids = await retryCall((context) => this.#attempt(context), limits).catch(
      (error: unknown) => {
        throw this.#markUnknownRead(error);
      },
    );
    const earlier = new Set(this.#collected);
    this.#latest = ids.filter(this.#options.isOwnId);
    const newIds = this.#latest.filter((id) => !earlier.has(id));
    const repeatedCount = this.#latest.length - newIds.length;
    if (repeatedCount >= Math.max(repeatedIdsMin, earlier.size / 2)) this.#isRepeatable = true;
    this.#collected = [...this.#collected, ...newIds];
    return ids;
  }

  async #attempt(context: CallContext): Promise<readonly string[]> {
    this.#unknownReads.set(context, 'no response in time');
    try {
      const ids = await this.#options.read(context);
      // The result of an attempt that has timed out is discarded.
      if (!context.signal.aborted) this.#unknownReads.delete(context);
      return ids;
    } catch (error) {
      if (error instanceof NoEffectError) this.#unknownReads.delete(context);
      else if (!context.signal.aborted) this.#unknownReads.set(context, errorMessage(error));
      throw error;
    }
  }

  #markUnknownRead(error: unknown): unknown {
    const isHarmless = this.#isRepeatable === true || this.#unknownReads.size === 0;
    if (isHarmless || !(error instanceof ClusterError) || error.code !== 'E_TIMEOUT') return error;
    const { code, message, remedies } = error;
    return new ClusterError(code, message, { remedies, details: { hasUnknownRead: true } });
  }

  /** A drained queue looks like a set that has lost everything, so this tests whether a new ID can be read twice. */
  async #testRepeatability(limits: RetryOptions): Promise<void> {
    if (this.#isRepeatable !== undefined) return;
    const marker = await retryCall(this.#options.addMarker, limits).catch((error: unknown) => {
      if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
    });
    if (marker === undefined) return;
    const readsMarker = async (): Promise<boolean> =>
      (await this.#readOnce(limits)).includes(marker);
    const isReadTwice = (await readsMarker()) && (await readsMarker());
    this.#isRepeatable ??= isReadTwice;
  }
}
