// Reads a set whose `read` may remove the IDs that it returns, as the consumer of a queue does. The results of such
// reads add up, and one whose outcome is unknown may have removed IDs that no later read returns.
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { NoEffectError, retryCall } from './service-calls.js';
import type { CallContext, RetryOptions } from './service-calls.js';

type ReaderOptions = {
  readonly read: (context: CallContext) => Promise<readonly string[]>;
  /** Whether an ID belongs in the history. */
  readonly isOwnId: (id: string) => boolean;
  /** Adds and returns a new ID that does not belong in the history. */
  readonly addMarker: (context: CallContext) => Promise<string>;
  /** The timeout of each attempt to add the marker. */
  readonly addTimeoutMs: number;
  /** Set if the user has declared that `read` changes nothing. */
  readonly isRepeatable: boolean;
};

/** A queue may deliver a few messages again, so only this many IDs can show that `read` leaves them in place. */
const repeatedIdsMin = 10;
/** How long the marker may take to appear after the last other ID, and how often Corral reads meanwhile. */
const markerWait = { timeoutMs: 3_000, intervalMs: 500 };

/** Whether `error` ended the final read after an attempt that may have removed IDs. */
export function hasUnknownRead(error: ClusterError): boolean {
  return error.details['hasUnknownRead'] === true;
}

export class SetReader {
  readonly #options: ReaderOptions;
  /** Whether `read` leaves the IDs in place. Undefined until that is declared, or tested with a marker. */
  #isRepeatable: boolean | undefined;
  /** Whether a read has repeated most of the earlier IDs. A queue also does that if it delivers them again. */
  #hasRepeatedIds = false;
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

  /**
   * Returns the IDs that the service has kept. Rejects with `ClusterError` E_TIMEOUT if no attempt succeeds,
   * and with E_FAILED if it is unknown whether IDs were drained or lost.
   */
  async read(limits: RetryOptions): Promise<readonly string[]> {
    await this.#readOnce(limits);
    const latest = new Set(this.#latest);
    const { length: goneCount } = this.#collected.filter((id) => !latest.has(id));
    if (goneCount > 0 && (await this.#testRepeatability(limits)) === undefined)
      throw unknownReadError(
        `a read lacks ${goneCount} of the IDs that an earlier one returned, and no new ID could be added and read to tell a drained queue from a loss`,
      );
    return this.#isRepeatable === false ? this.#collected : this.#latest;
  }

  /** Throws `ClusterError` E_FAILED if an earlier read may have removed the `count` acknowledged IDs that are missing. */
  async confirmLoss(count: number, limits: RetryOptions): Promise<void> {
    const [failure] = this.#unknownReads.values();
    if (failure === undefined) return;
    if (this.#seemsRepeatable || (await this.#testRepeatability(limits)) === true) return;
    throw unknownReadError(
      `the final read lacks ${count} of the acknowledged writes, but an earlier attempt with an unknown outcome (${failure}) may have drained them`,
    );
  }

  get #seemsRepeatable(): boolean {
    return this.#isRepeatable ?? this.#hasRepeatedIds;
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
    if (repeatedCount >= Math.max(repeatedIdsMin, earlier.size / 2)) this.#hasRepeatedIds = true;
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
    const isHarmless = this.#seemsRepeatable || this.#unknownReads.size === 0;
    if (isHarmless || !(error instanceof ClusterError) || error.code !== 'E_TIMEOUT') return error;
    const { code, message, remedies } = error;
    return new ClusterError(code, message, { remedies, details: { hasUnknownRead: true } });
  }

  /**
   * A drained queue looks like a set that has lost everything, so this tests whether a new ID can be read twice.
   * Returns undefined if that ID cannot be added, or never appears.
   */
  async #testRepeatability(limits: RetryOptions): Promise<boolean | undefined> {
    if (this.#isRepeatable !== undefined) return this.#isRepeatable;
    const { addMarker, addTimeoutMs: timeoutMs } = this.#options;
    const marker = await retryCall(addMarker, { ...limits, timeoutMs }).catch((error: unknown) => {
      if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
    });
    if (marker === undefined || !(await this.#readUntil(marker, limits))) return undefined;
    this.#isRepeatable = (await this.#readOnce(limits)).includes(marker);
    return this.#isRepeatable;
  }

  /** Returns whether the marker has appeared. In a queue, it comes after the backlog. */
  async #readUntil(marker: string, limits: RetryOptions): Promise<boolean> {
    for (let waitedMs = 0; waitedMs <= markerWait.timeoutMs;) {
      const countBefore = this.#collected.length;
      if ((await this.#readOnce(limits)).includes(marker)) return true;
      waitedMs = this.#collected.length > countBefore ? 0 : waitedMs + markerWait.intervalMs;
      if (waitedMs > 0) await systemClock.sleep(markerWait.intervalMs, { signal: limits.signal });
    }
    return false;
  }
}

function unknownReadError(message: string): ClusterError {
  return new ClusterError('E_FAILED', message, {
    details: { hasUnknownRead: true },
    remedies: ['increase readTimeoutMs, or set isReadRepeatable if read changes nothing'],
  });
}
