// Acquires this machine's reboot slot: it waits for the reboot window and, if locking is enabled,
// for the lock. The lock is never held outside the window, so that other machines can reboot.
import { backoff, errorMessage, goDuration } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { connectionProblem } from '../connect.js';
import type { Locked, RebootLock } from '../reboot-lock.js';
import { currentOrNext } from '../windows.js';
import type { RebootWindow } from '../windows.js';

export type TurnOptions = {
  readonly window: RebootWindow | undefined;
  /** Undefined means that the machine reboots without coordinating with others. */
  readonly lock: RebootLock | undefined;
  readonly machineId: string;
  readonly clock: Clock;
  readonly logger: Logger;
};

export class Turn {
  readonly #options: TurnOptions;
  /**
   * Whether this machine may hold the lock. Initially true, because it may have acquired the lock
   * before the last reboot.
   */
  #mayHold: boolean;
  #complaint = '';

  constructor(options: TurnOptions) {
    this.#options = options;
    this.#mayHold = options.lock !== undefined;
  }

  /** Resolves when the machine may reboot. */
  async take(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    let pauses = newPauses();
    for (;;) {
      const waitMs = this.#msToWindow();
      if (waitMs > 0) {
        await this.release(signal);
        logger.info(`Waiting for ${goDuration(waitMs)} to reboot.`);
        await clock.sleep(waitMs, { signal });
        pauses = newPauses();
      } else if (await this.#lock(pauses, signal)) {
        // The window may have closed while the lock request was in flight.
        if (this.isInWindow()) return;
      }
    }
  }

  isInWindow(): boolean {
    return this.#msToWindow() <= 0;
  }

  /** Releases the lock, retrying until it succeeds. */
  async release(signal: AbortSignal): Promise<void> {
    const pauses = newPauses();
    while (this.#mayHold) {
      const problem = await this.#releaseOnce(signal);
      signal.throwIfAborted();
      if (problem !== undefined) {
        await this.#pause(`Unlocking old locks failed: ${problem}`, pauses.next(), signal);
      }
    }
  }

  /** Makes one attempt to release the lock before the process exits. */
  async leave(): Promise<void> {
    const problem = await this.#releaseOnce();
    if (problem === undefined) return;
    this.#options.logger.error(`This machine may still hold the lock: ${problem}`);
  }

  async #releaseOnce(signal?: AbortSignal): Promise<string | undefined> {
    const { lock, machineId, logger } = this.#options;
    if (lock === undefined || !this.#mayHold) return undefined;
    try {
      const other = await this.#otherHolder(lock, signal);
      if (other !== undefined) logger.info(`${other} holds the lock for this machine`);
      else if (await lock.unlock(machineId, { signal })) {
        logger.info('Unlocked existing lock for this machine');
      }
      this.#mayHold = false;
      this.#complaint = '';
      return undefined;
    } catch (error) {
      return reasonOf(error);
    }
  }

  /** Returns the name of another program that acquired the lock for this machine and will release it, if any. */
  async #otherHolder(lock: RebootLock, signal?: AbortSignal): Promise<string | undefined> {
    const { holders } = await lock.status({ signal });
    return holders.find(({ id }) => id === this.#options.machineId)?.note?.releasedBy;
  }

  /** Makes one attempt to acquire the lock. On failure, waits until it is time to retry and returns false. */
  async #lock(pauses: Pauses, signal: AbortSignal): Promise<boolean> {
    const { lock, machineId } = this.#options;
    if (lock === undefined) return true;
    this.#mayHold = true;
    let locked: Locked;
    let other: string | undefined;
    try {
      locked = await lock.lock(machineId, 'locksmithd reboots it after an update', { signal });
      if (locked.kind === 'held') other = await this.#otherHolder(lock, signal);
    } catch (error) {
      signal.throwIfAborted();
      await this.#pause(`Failed to acquire lock: ${reasonOf(error)}`, pauses.next(), signal);
      return false;
    }
    if (locked.kind !== 'full' && other === undefined) return true;
    this.#mayHold = false;
    if (locked.kind !== 'full') {
      const problem = `Failed to acquire lock: ${other} holds it for this machine`;
      await this.#pause(problem, pauses.next(), signal);
      return false;
    }
    const over = new AbortController();
    const both = AbortSignal.any([signal, over.signal]);
    const problem = `Failed to acquire lock: semaphore is at ${locked.available}`;
    const freed = lock.changed(locked, { signal: both });
    // If the watch fails, retry after the delay alone.
    await Promise.any([this.#pause(problem, pauses.next(), both), freed]).catch(() => undefined);
    over.abort();
    signal.throwIfAborted();
    return false;
  }

  /** Logs `problem` unless it repeats the previous one, then sleeps. */
  async #pause(problem: string, waitMs: number, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    // Compare only the first line. The others list the endpoints, which fail in a different order
    // each time.
    const [complaint = ''] = problem.split('\n');
    if (complaint !== this.#complaint) {
      logger.warn(`${problem}. Retrying in ${goDuration(waitMs)}.`);
    }
    this.#complaint = complaint;
    await clock.sleep(waitMs, { signal });
  }

  #msToWindow(): number {
    const { window, clock } = this.#options;
    return window === undefined ? 0 : currentOrNext(window, clock).begin - clock.wallTime();
  }
}

type Pauses = ReturnType<typeof newPauses>;

function newPauses(): ReturnType<typeof backoff> {
  return backoff({ firstMs: 10_000, maxMs: 300_000 });
}

/** For connection errors, includes the endpoints that were tried. */
function reasonOf(error: unknown): string {
  return connectionProblem(error) ?? errorMessage(error);
}
