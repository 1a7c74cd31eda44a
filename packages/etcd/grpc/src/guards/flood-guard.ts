// Closes connections that flood the server with pings, settings, resets or empty frames.
import type { Clock } from '@corral/kit';
import { ConnectionError, http2Error } from '../framing/frames.js';

/**
 * The limit on counted frames per `periodMs`. It is far above what any client needs, even one that
 * cancels every call it makes.
 */
const framesMax = 2_000;
const periodMs = 1_000;

export class FloodGuard {
  readonly #clock: Pick<Clock, 'now'>;
  #periodStart = 0;
  #frames = 0;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /**
   * Counts a frame that requires a reply or wastes work, and throws if there are too many. `weight`
   * is the frame's relative cost.
   */
  count(frameName: string, weight = 1): void {
    this.#frames += weight;
    if (this.#frames < framesMax) return;
    const now = this.#clock.now();
    if (now - this.#periodStart < periodMs) {
      throw new ConnectionError(http2Error.enhanceYourCalm, `too many frames: ${frameName}`);
    }
    this.#periodStart = now;
    this.#frames = 0;
  }
}
