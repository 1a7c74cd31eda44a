// Runs a task periodically, and sooner when `wake` is called. Each run is called a round.
import { errorFields } from '../errors/stacks.js';
import type { Clock } from '../seams/clock.js';
import type { Logger } from '../seams/log.js';

export type PeriodicTaskOptions = {
  readonly clock: Clock;
  /** The delay between the end of a round and the next round, unless `wake` is called. */
  readonly periodMs: number;
  /** The delay after a failed round. Defaults to `periodMs`. */
  readonly retryMs?: number;
  /**
   * The debounce delay: how long a round waits after the first `wake`, so that a burst of changes
   * is handled in one round.
   */
  readonly gatherMs: number;
  /**
   * The cooldown after a round, as a multiple of that round's duration. The cooldown lasts at most
   * 1 second, and `wake` cannot start a round during it. Defaults to 0.
   */
  readonly rest?: number;
  readonly round: () => Promise<void>;
  readonly logger: Logger;
  /** The log message for a failed round. Only the first of consecutive failures is logged. */
  readonly failure: string;
};

/**
 * The longest cooldown. A slow round has spent most of its time waiting for the store, so a longer
 * cooldown is unnecessary.
 */
const cooldownMaxMs = 1_000;

/** Runs one round at a time. The first round starts immediately. */
export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  readonly #closing = new AbortController();
  readonly #loop: Promise<void>;
  /** Aborted when `wake` is called, and replaced at the start of each round. */
  #wakeup = new AbortController();
  #isFailing = false;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
    this.#loop = this.#run();
  }

  /** Signals a change, so that a new round starts soon after this call. */
  wake(): void {
    this.#wakeup.abort();
  }

  /** Stops scheduling rounds, and resolves when the current one has finished. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#loop;
  }

  async #run(): Promise<void> {
    const {
      clock,
      periodMs,
      retryMs = periodMs,
      gatherMs: debounceMs,
      rest: cooldownFactor = 0,
      round,
    } = this.#options;
    while (!this.#closing.signal.aborted) {
      this.#wakeup = new AbortController();
      const { signal } = this.#wakeup;
      const startMs = clock.now();
      await round().then(
        () => (this.#isFailing = false),
        (error: unknown) => this.#logFailure(error),
      );
      const endMs = clock.now();
      const cooldownMs = this.#isFailing
        ? 0
        : Math.min(cooldownFactor * (endMs - startMs), cooldownMaxMs);
      await this.#sleep(this.#isFailing ? retryMs : periodMs, signal);
      if (signal.aborted) await this.#sleep(Math.max(debounceMs, endMs + cooldownMs - clock.now()));
    }
  }

  #logFailure(error: unknown): void {
    const { logger, failure } = this.#options;
    if (!this.#isFailing) logger.warn(failure, errorFields(error));
    this.#isFailing = true;
  }

  async #sleep(ms: number, wakeSignal?: AbortSignal): Promise<void> {
    const signals = [this.#closing.signal, ...(wakeSignal === undefined ? [] : [wakeSignal])];
    const signal = AbortSignal.any(signals);
    await this.#options.clock.sleep(ms, { signal }).catch(() => undefined);
  }
}
