// Postpones the loading and starting of units while the host is overloaded. If many machines on one host
// did that work at once, their heartbeats would be so late that they had to stop the units again.
import type { Clock, Timer } from '@corral/kit';

export type StartThrottleOptions = {
  readonly clock: Clock;
  readonly isOverloaded?: () => boolean;
  /** Called when postponed work should be tried again. */
  readonly onRetry: () => void;
};

const retryMs = 1_000;
/** The overload may have another cause and never end, so the machines go ahead at this interval anyway. */
const turnMs = 1_000;

export class StartThrottle {
  readonly #options: StartThrottleOptions;
  #turnAtMs: number | undefined;
  #retryTimer: Timer | undefined;

  constructor(options: StartThrottleOptions) {
    this.#options = options;
  }

  /** Whether the work must wait. `rank` is the machine's position in the cluster. */
  postpones(rank: number): boolean {
    const { clock, isOverloaded, onRetry } = this.#options;
    this.#turnAtMs ??= clock.now() + rank * turnMs;
    if (clock.now() >= this.#turnAtMs || isOverloaded?.() !== true) return false;
    this.#retryTimer?.cancel();
    this.#retryTimer = clock.setTimer(retryMs, onRetry);
    return true;
  }

  /** Call this when no work is waiting any longer. */
  reset(): void {
    this.#turnAtMs = undefined;
    this.#retryTimer?.cancel();
  }
}
