// Acquires this machine's reboot slot: it waits for the reboot window and, if locking is enabled,
// for the lock. The lock is released while waiting for the window, so that other machines can
// reboot.
import { errorMessage, formatGoDuration } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { describeConnectionError } from '../connect.js';
import type { LockResult, RebootLock } from '../reboot-lock.js';
import { currentOrNextPeriod } from '../windows.js';
import type { RebootWindow } from '../windows.js';

export type RebootSlotOptions = {
  readonly window: RebootWindow | undefined;
  /** The reboot lock, or undefined if the machine reboots without coordinating with others. */
  readonly lock: RebootLock | undefined;
  readonly machineId: string;
  readonly clock: Clock;
  readonly logger: Logger;
};

// The delays do not grow, unlike locksmith's. Reboots of members make requests and watches fail, and
// after a long wait one such failure would stall the remaining reboots for minutes.
const errorRetryMs = 1_000;
const lockedRetryMs = 10_000;

export class RebootSlot {
  readonly #options: RebootSlotOptions;
  /**
   * Whether this machine might be holding the lock. Initially true, because it may have acquired
   * the lock before the last reboot.
   */
  #mayHoldLock: boolean;
  #lastWarning = '';

  constructor(options: RebootSlotOptions) {
    this.#options = options;
    this.#mayHoldLock = options.lock !== undefined;
  }

  /** Resolves when the machine may reboot. */
  async acquire(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    for (;;) {
      const waitMs = this.#msUntilWindow();
      if (waitMs > 0) {
        await this.release(signal);
        logger.info(`Waiting for ${formatGoDuration(waitMs)} to reboot.`);
        await clock.sleep(waitMs, { signal });
      } else if (await this.#tryLock(signal)) {
        // Check the reboot window again, because it may have closed while the lock request was in flight.
        if (this.isInWindow()) return;
      }
    }
  }

  isInWindow(): boolean {
    return this.#msUntilWindow() <= 0;
  }

  /** Releases the lock, retrying until it succeeds. */
  async release(signal: AbortSignal): Promise<void> {
    while (this.#mayHoldLock) {
      const problem = await this.#releaseOnce(signal);
      signal.throwIfAborted();
      if (problem !== undefined) {
        await this.#warnAndSleep(`Unlocking old locks failed: ${problem}`, errorRetryMs, signal);
      }
    }
  }

  /** Makes one attempt to release the lock before the process exits. */
  async releaseOnExit(): Promise<void> {
    const problem = await this.#releaseOnce();
    if (problem === undefined) return;
    this.#options.logger.error(`This machine may still hold the lock: ${problem}`);
  }

  async #releaseOnce(signal?: AbortSignal): Promise<string | undefined> {
    const { lock, machineId, logger } = this.#options;
    if (lock === undefined || !this.#mayHoldLock) return undefined;
    try {
      const owner = await this.#findOwningProgram(lock, signal);
      if (owner !== undefined) logger.info(`${owner} holds the lock for this machine`);
      else if (await lock.unlock(machineId, { signal })) {
        logger.info('Unlocked existing lock for this machine');
      }
      this.#mayHoldLock = false;
      this.#lastWarning = '';
      return undefined;
    } catch (error) {
      return describeError(error);
    }
  }

  /**
   * Returns the name of the program that holds the lock on behalf of this machine, if it is not
   * locksmithd. That program is responsible for releasing it.
   */
  async #findOwningProgram(lock: RebootLock, signal?: AbortSignal): Promise<string | undefined> {
    const { holders } = await lock.status({ signal });
    return holders.find(({ id }) => id === this.#options.machineId)?.note?.releasedBy;
  }

  /** Makes one attempt to acquire the lock. On failure, waits until it is time to retry and returns false. */
  async #tryLock(signal: AbortSignal): Promise<boolean> {
    const { lock, machineId } = this.#options;
    if (lock === undefined) return true;
    this.#mayHoldLock = true;
    let result: LockResult;
    let owner: string | undefined;
    try {
      result = await lock.lock(machineId, 'locksmithd reboots it after an update', { signal });
      if (result.kind === 'held') owner = await this.#findOwningProgram(lock, signal);
    } catch (error) {
      signal.throwIfAborted();
      await this.#warnAndSleep(
        `Failed to acquire lock: ${describeError(error)}`,
        errorRetryMs,
        signal,
      );
      return false;
    }
    if (result.kind !== 'full' && owner === undefined) return true;
    this.#mayHoldLock = false;
    if (result.kind !== 'full') {
      const problem = `Failed to acquire lock: ${owner} holds it for this machine`;
      await this.#warnAndSleep(problem, lockedRetryMs, signal);
      return false;
    }
    const finished = new AbortController();
    const waitSignal = AbortSignal.any([signal, finished.signal]);
    const problem = `Failed to acquire lock: semaphore is at ${result.available}`;
    const lockChanged = lock.changed(result, { signal: waitSignal });
    // Retry as soon as the lock changes, or after the delay. If the watch fails, only the delay
    // applies.
    await Promise.any([this.#warnAndSleep(problem, lockedRetryMs, waitSignal), lockChanged]).catch(
      () => undefined,
    );
    finished.abort();
    signal.throwIfAborted();
    return false;
  }

  /** Logs `problem` unless it repeats the previous one, then sleeps. */
  async #warnAndSleep(problem: string, waitMs: number, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    // Compare only the first line. The others list the endpoints, which fail in a different order
    // each time.
    const [firstLine = ''] = problem.split('\n');
    if (firstLine !== this.#lastWarning) {
      logger.warn(`${problem}. Retrying in ${formatGoDuration(waitMs)}.`);
    }
    this.#lastWarning = firstLine;
    await clock.sleep(waitMs, { signal });
  }

  #msUntilWindow(): number {
    const { window, clock } = this.#options;
    return window === undefined ? 0 : currentOrNextPeriod(window, clock).begin - clock.wallTime();
  }
}

/** A connection error includes the endpoints that were tried. */
function describeError(error: unknown): string {
  return describeConnectionError(error) ?? errorMessage(error);
}
