// The period during which the `unavailable` fault makes all members unreachable, as if they
// restarted together.
import type { Clock } from '@corral/kit';
import { outageMs } from '../../injection/run.js';

export class RestartOutage {
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #endsAt = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#clock.now() < this.#endsAt;
  }

  start(): void {
    if (this.isActive) return;
    this.#endsAt = this.#clock.now() + outageMs;
    for (const listener of this.#listeners) listener();
  }

  end(): void {
    this.#endsAt = -Infinity;
  }

  /** Calls `listener` whenever an outage starts. Returns a function that removes the listener. */
  onStart(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
