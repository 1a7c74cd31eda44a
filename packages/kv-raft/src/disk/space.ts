// What the log does on a full disk: it gives up the reserve, has writes refused, and waits. A file
// system that copies on write needs space for what is overwritten too, so any write may meet this.
import type { Clock } from '@corral/kit';
import { NoSpaceError, lacksSpace } from './errors.js';
import type { Reserve } from './reserve.js';

export type Patience =
  /** Somebody waits for it, and it is nowhere else. */
  | 'waits'
  /** It can be left out. */
  | 'gives up';

const lookMs = 250;

export type SpaceOptions = {
  readonly clock: Clock;
  readonly reserve: Reserve;
  readonly onSpace: (state: 'full' | 'ok') => void;
  readonly confirmHeld?: (() => void) | undefined;
};

export class Space {
  readonly #options: SpaceOptions;
  readonly #closing = new AbortController();
  #reported: 'full' | 'ok' = 'ok';
  /** The next segment could not be prepared. */
  #lacksSegment = false;
  /** A write found no space, and the reserve is not whole again. */
  #lacksReserve = false;
  #waiting = 0;

  constructor(options: SpaceOptions) {
    this.#options = options;
  }

  /**
   * Does `write` when there is space for it. It is done from its beginning again, so nothing is believed
   * of an attempt that failed. Rejects with what else goes wrong, and with NoSpaceError.
   */
  async need<T>(patience: Patience, act: () => Promise<T>): Promise<T> {
    this.#waiting += 1;
    try {
      for (;;) {
        try {
          this.#options.confirmHeld?.();
          const done = await act();
          // Whoever took the folder since may have read it before this was there.
          this.#options.confirmHeld?.();
          return done;
        } catch (error) {
          if (!lacksSpace(error)) throw error;
          this.#lacksReserve = true;
          this.#report();
          if (await this.#options.reserve.release()) continue;
          if (patience === 'gives up' || this.#closing.signal.aborted) {
            throw new NoSpaceError('E_NO_SPACE', 'the disk is full', { cause: error });
          }
        }
        await this.#options.clock.sleep(lookMs, this.#closing).catch(() => undefined);
      }
    } finally {
      this.#waiting -= 1;
    }
  }

  /** Whether there was space to prepare the next segment. */
  prepared(state: 'full' | 'ok'): void {
    this.#lacksSegment = state === 'full';
    this.#report();
  }

  /** There is space again when there is some for the reserve. */
  async look(): Promise<void> {
    if (!this.#lacksReserve || this.#waiting > 0 || !(await this.#options.reserve.fill())) return;
    this.#lacksReserve = false;
    this.#report();
  }

  /** Nobody waits any longer. */
  close(): void {
    this.#closing.abort();
  }

  #report(): void {
    const state = this.#lacksSegment || this.#lacksReserve ? 'full' : 'ok';
    if (state === this.#reported) return;
    this.#reported = state;
    this.#options.onSpace(state);
  }
}
