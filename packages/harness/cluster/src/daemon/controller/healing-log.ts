// Records how long nodes took to start or resume when their faults were healed. The `healed` event
// cannot carry that time, because it is sent to watchers as soon as the healing starts.
import type { Clock } from '@corral/kit';
import type { NodeHealing } from '../../model/events/event-times.js';

const healingsMax = 1_000;

export class HealingLog {
  readonly #clock: Clock;
  readonly #healings: NodeHealing[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the most recent healings, oldest first. */
  list(): readonly NodeHealing[] {
    return this.#healings;
  }

  track(node: string, heal: () => Promise<void>): Promise<void> {
    const healing: { node: string; at: number; until?: number } = {
      node,
      at: this.#clock.wallTime(),
    };
    this.#healings.push(healing);
    if (this.#healings.length > healingsMax) this.#healings.shift();
    return heal().finally(() => (healing.until = this.#clock.wallTime()));
  }
}
