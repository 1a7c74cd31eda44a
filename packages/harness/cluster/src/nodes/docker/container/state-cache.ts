// Remembers that a node's container is running. Tests poll the status dozens of times a second, and
// inspecting every container for each poll costs more than querying the members.
import type { Clock } from '@corral/kit';
import type { NodeInfo } from '../../../model/runtime/runtime.js';

export type ContainerState = Pick<NodeInfo, 'state' | 'container' | 'isGone' | 'image' | 'code'> & {
  /** Identifies the container's last boot. */
  readonly startedAt?: string;
};

/** Limits how long a change goes unnoticed if Docker's event about it is lost. */
const ageMaxMs = 1_000;

/**
 * Caches a container's state, but only if it is `running`. Only an exit or a pause can therefore make the
 * cache stale.
 */
export class RunningStateCache {
  readonly #clock: Clock;
  readonly #query: () => Promise<ContainerState>;
  #entry: { readonly state: ContainerState; readonly queriedAt: number } | undefined;
  #invalidationCount = 0;
  #pendingChanges = 0;

  constructor(clock: Clock, query: () => Promise<ContainerState>) {
    this.#clock = clock;
    this.#query = query;
  }

  async read(): Promise<ContainerState> {
    const entry = this.#entry;
    const isValid = entry !== undefined && this.#clock.now() - entry.queriedAt < ageMaxMs;
    return isValid ? entry.state : this.refresh();
  }

  async refresh(): Promise<ContainerState> {
    const [queriedAt, invalidationCount] = [this.#clock.now(), this.#invalidationCount];
    const state = await this.#query();
    if (state.state !== 'running' || this.#pendingChanges > 0) this.invalidate();
    // Do not cache the response if the cache was invalidated during the query, because it may be stale.
    else if (invalidationCount === this.#invalidationCount) this.#entry = { state, queriedAt };
    return state;
  }

  /**
   * Runs `change`, which stops or pauses the container, with the cache disabled. Docker's event about the
   * change may arrive too late to invalidate the cache.
   */
  async bypassDuring<T>(change: () => Promise<T>): Promise<T> {
    this.#pendingChanges += 1;
    this.invalidate();
    try {
      return await change();
    } finally {
      this.#pendingChanges -= 1;
      this.invalidate();
    }
  }

  invalidate(): void {
    this.#entry = undefined;
    this.#invalidationCount += 1;
  }
}
