// The period during which the `unavailable` fault makes all members unreachable, as if they
// restarted together.
import type { Clock } from '@corral/kit';
import { outageMs } from '../../run/run.js';

export class Restart {
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #endsAt = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isUnderWay(): boolean {
    return this.#clock.now() < this.#endsAt;
  }

  begin(): void {
    if (this.isUnderWay) return;
    this.#endsAt = this.#clock.now() + outageMs;
    for (const listener of this.#listeners) listener();
  }

  /** Registers a listener for the start of the outage. Returns a function that removes it. */
  onBegin(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
