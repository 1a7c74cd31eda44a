// Tracks the units that API clients have just stopped. fleetctl 1.0 restarts a unit by stopping it,
// and then waits until it sees the unit launched. If it polls too late, it waits forever and the
// unit stays down. The first read after a stop therefore reports the unit as launched.
import type { Clock } from '@corral/kit';
import type { Job, TargetState } from '../model/snapshot.js';
import type { UnitView } from '../model/views.js';

/** fleetctl 1.0 polls after 250 ms, but takes longer on a busy machine. */
const firstReadWindowMs = 5_000;

export class RecentStops {
  readonly #clock: Clock;
  /** For each unit, the deadline for the first read. */
  readonly #untilMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records that a client has requested a new target state for the unit. */
  record(
    { name, targetState }: Pick<Job, 'name' | 'targetState'>,
    newTargetState: TargetState,
  ): void {
    const nowMs = this.#clock.now();
    for (const [unit, untilMs] of this.#untilMs) {
      if (unit === name || untilMs <= nowMs) this.#untilMs.delete(unit);
    }
    const isStop = targetState === 'launched' && newTargetState === 'loaded';
    if (isStop) this.#untilMs.set(name, nowMs + firstReadWindowMs);
  }

  /** Returns the unit as the reading client should see it, and uses up the first read. */
  adjustForRead(unit: UnitView): UnitView {
    const untilMs = this.#untilMs.get(unit.name) ?? -Infinity;
    this.#untilMs.delete(unit.name);
    const isFirstRead = this.#clock.now() < untilMs;
    return isFirstRead && unit.currentState === 'loaded'
      ? { ...unit, currentState: 'launched' }
      : unit;
  }
}
