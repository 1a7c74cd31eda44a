// Handles WAL writes that hit a full disk: deletes the reserve file, reports that client writes
// must be rejected, and waits for space. Any write can hit a full disk, because a copy-on-write
// file system needs space even to overwrite data.
import type { Clock } from '@corral/kit';
import { NoSpaceError, isOutOfSpace } from './errors.js';
import type { ReserveFile } from './reserve.js';

export type FullDiskPolicy =
  /** Retry until there is space. This is for required writes, whose data is not stored anywhere else. */
  | 'wait'
  /** Fail with NoSpaceError. Used for optional writes. */
  | 'fail';

const retryIntervalMs = 250;

type SpaceManagerOptions = {
  readonly clock: Clock;
  readonly reserve: ReserveFile;
  readonly onSpace: (state: 'full' | 'ok') => void;
  /** Throws if another process now holds the lock on the directory. */
  readonly confirmHeld?: (() => void) | undefined;
};

export class SpaceManager {
  readonly #options: SpaceManagerOptions;
  readonly #closing = new AbortController();
  #reportedState: 'full' | 'ok' = 'ok';
  /** The next segment could not be prepared. */
  #segmentUnavailable = false;
  /** A write ran out of space, and the reserve has not been refilled since. */
  #reserveDepleted = false;
  #pendingWrites = 0;

  constructor(options: SpaceManagerOptions) {
    this.#options = options;
  }

  /**
   * Runs `write`, and retries it while the disk is full, so `write` must be safe to repeat. Other
   * errors are not retried.
   * Rejects with NoSpaceError instead of waiting for space if `policy` is `fail` or `close` has
   * been called.
   */
  async run<T>(policy: FullDiskPolicy, write: () => Promise<T>): Promise<T> {
    this.#pendingWrites += 1;
    try {
      for (;;) {
        try {
          this.#options.confirmHeld?.();
          const result = await write();
          // Check the lock again. If another process took it over during the write, that process
          // may have read the log before this write was complete.
          this.#options.confirmHeld?.();
          return result;
        } catch (error) {
          if (!isOutOfSpace(error)) throw error;
          this.#reserveDepleted = true;
          this.#report();
          if (await this.#options.reserve.release()) continue;
          if (policy === 'fail' || this.#closing.signal.aborted) {
            throw new NoSpaceError('E_NO_SPACE', 'the disk is full', { cause: error });
          }
        }
        await this.#options.clock.sleep(retryIntervalMs, this.#closing).catch(() => undefined);
      }
    } finally {
      this.#pendingWrites -= 1;
    }
  }

  /** Records whether there was enough space to prepare the next segment. */
  reportSegmentSpace(state: 'full' | 'ok'): void {
    this.#segmentUnavailable = state === 'full';
    this.#report();
  }

  /** Tries to refill the reserve after a write ran out of space. The disk counts as full until that succeeds. */
  async checkSpace(): Promise<void> {
    if (!this.#reserveDepleted || this.#pendingWrites > 0 || !(await this.#options.reserve.fill()))
      return;
    this.#reserveDepleted = false;
    this.#report();
  }

  /** Aborts all writes that are waiting for space. */
  close(): void {
    this.#closing.abort();
  }

  #report(): void {
    const state = this.#segmentUnavailable || this.#reserveDepleted ? 'full' : 'ok';
    if (state === this.#reportedState) return;
    this.#reportedState = state;
    this.#options.onSpace(state);
  }
}
