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

/** Other states are never cached, so only an exit or a pause can make the cache stale. */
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
    // The response may be older than an invalidation that came during the query.
    else if (invalidationCount === this.#invalidationCount) this.#entry = { state, queriedAt };
    return state;
  }

  /** Caches nothing while `change` stops or pauses the container, because Docker's event may come late. */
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
