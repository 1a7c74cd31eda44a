// Handles a full disk for the WAL: releases the reserve, reports that client writes must be
// rejected, and waits for space. A copy-on-write file system needs space even to overwrite data, so
// any write can hit a full disk.
import type { Clock } from '@corral/kit';
import { NoSpaceError, isOutOfSpace } from './errors.js';
import type { Reserve } from './reserve.js';

export type FullDiskPolicy =
  /** Wait for space. A caller is waiting for this write, and its data is stored nowhere else. */
  | 'wait'
  /** Fail with NoSpaceError. The write is optional. */
  | 'fail';

const retryIntervalMs = 250;

export type SpaceManagerOptions = {
  readonly clock: Clock;
  readonly reserve: Reserve;
  readonly onSpace: (state: 'full' | 'ok') => void;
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
   * Runs `write`, retrying it when the disk is full. Each retry starts from scratch and trusts
   * nothing from the failed attempt. Rejects with any other error, or with NoSpaceError if `policy`
   * does not allow waiting or `close` was called.
   */
  async run<T>(policy: FullDiskPolicy, write: () => Promise<T>): Promise<T> {
    this.#pendingWrites += 1;
    try {
      for (;;) {
        try {
          this.#options.confirmHeld?.();
          const result = await write();
          // If another process took over the directory in the meantime, it may have read the log
          // before this write.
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

  /** Tries to refill the reserve. The disk stops counting as full once that succeeds. */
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
