// Runs a task periodically, and sooner when `wake` is called. Each run is called a round.
import { errorFields } from '../errors/stacks.js';
import type { Clock } from '../seams/clock.js';
import type { Logger } from '../seams/log.js';

export type PeriodicTaskOptions = {
  readonly clock: Clock;
  /** The delay between the end of a round and the next round, unless `wake` is called. */
  readonly periodMs: number;
  /**
   * Returns the time before which the task has nothing to do. After a successful round, only `wake`
   * starts an earlier one.
   */
  readonly idleUntilMs?: () => number;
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
  readonly #loop: Promise<void>;
  /** Ends the current sleep. Abort signals would cost more than most rounds. */
  #interrupt: (() => void) | undefined;
  /** Whether `wake` was called since the last round started. */
  #isWoken = false;
  /** Whether `skipDelay` was called since the last round started. */
  #skipsDelay = false;
  #isClosed = false;
  #isFailing = false;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
    this.#loop = this.#run();
  }

  /** Signals a change, so that a new round starts soon after this call. */
  wake(): void {
    if (this.#isWoken) return;
    this.#isWoken = true;
    this.#interrupt?.();
  }

  /** Lets the next round follow its `wake` without the debounce delay and the cooldown. */
  skipDelay(): void {
    this.#skipsDelay = true;
    if (this.#isWoken) this.#interrupt?.();
  }

  /** Stops scheduling rounds, and resolves when the current one has finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#interrupt?.();
    await this.#loop;
  }

  async #run(): Promise<void> {
    const { clock, gatherMs: debounceMs, rest: cooldownFactor = 0, round } = this.#options;
    while (!this.#isClosed) {
      this.#isWoken = false;
      this.#skipsDelay = false;
      const startMs = clock.now();
      await round().then(
        () => (this.#isFailing = false),
        (error: unknown) => this.#logFailure(error),
      );
      const endMs = clock.now();
      const cooldownMs = this.#isFailing
        ? 0
        : Math.min(cooldownFactor * (endMs - startMs), cooldownMaxMs);
      if ((await this.#waitForWork()) === 'woken')
        await this.#delayRound(Math.max(debounceMs, endMs + cooldownMs - clock.now()));
    }
  }

  #delayRound(ms: number): Promise<void> {
    return this.#sleep(this.#skipsDelay ? 0 : ms);
  }

  async #waitForWork(): Promise<'woken' | 'due'> {
    const { clock, periodMs, retryMs = periodMs, idleUntilMs } = this.#options;
    const getIdleMs = (): number =>
      this.#isFailing || idleUntilMs === undefined ? 0 : Math.ceil(idleUntilMs() - clock.now());
    let delayMs = this.#isFailing ? retryMs : Math.max(periodMs, getIdleMs());
    while (!this.#isWoken && !this.#isClosed) {
      await this.#sleep(delayMs);
      delayMs = getIdleMs();
      if (delayMs <= 0) break;
    }
    return this.#isWoken ? 'woken' : 'due';
  }

  #logFailure(error: unknown): void {
    const { logger, failure } = this.#options;
    if (!this.#isFailing) logger.warn(failure, errorFields(error));
    this.#isFailing = true;
  }

  #sleep(ms: number): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#options.clock.setTimer(ms, resolve);
      this.#interrupt = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}
