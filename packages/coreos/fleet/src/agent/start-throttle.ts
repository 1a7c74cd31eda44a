// Postpones the loading and starting of units while the host is overloaded. If many machines on one host
// did that work at once, their heartbeats would be so late that they had to stop the units again.
import type { Clock, Timer } from '@corral/kit';
import type { ClusterView } from '../registry/cluster-view.js';

export type StartThrottleOptions = {
  readonly view: Pick<ClusterView, 'readAtMs' | 'refresh'>;
  readonly clock: Clock;
  readonly isOverloaded?: () => boolean;
  /** Called when postponed work should be tried again. */
  readonly onRetry: () => void;
};

const retryMs = 1_000;
/** The overload may have another cause and never end, so the machines go ahead at this interval anyway. */
const turnMs = 1_000;
const waitMaxMs = 60_000;

export class StartThrottle {
  readonly #options: StartThrottleOptions;
  #turnAtMs: number | undefined;
  #releasedAtMs: number | undefined;
  #retryTimer: Timer | undefined;

  constructor(options: StartThrottleOptions) {
    this.#options = options;
  }

  /** Whether the work must wait. `rank` is the machine's position in the cluster. */
  postpones(rank: number): boolean {
    const { view, clock, isOverloaded, onRetry } = this.#options;
    if (this.#releasedAtMs !== undefined) return view.readAtMs < this.#releasedAtMs;
    const turnAtMs = this.#turnAtMs ?? clock.now() + ((rank * turnMs) % waitMaxMs);
    this.#retryTimer?.cancel();
    if (clock.now() < turnAtMs && isOverloaded?.() === true) {
      this.#turnAtMs = turnAtMs;
      this.#retryTimer = clock.setTimer(retryMs, onRetry);
    } else if (this.#turnAtMs !== undefined) {
      // A unit may have moved meanwhile, because the engine waits only for machines that have loaded it.
      this.#releasedAtMs = clock.now();
      view.refresh();
    }
    return this.#turnAtMs !== undefined;
  }

  /** Call this when no work is waiting any longer. */
  reset(): void {
    this.#turnAtMs = undefined;
    this.#releasedAtMs = undefined;
    this.#retryTimer?.cancel();
  }
}
