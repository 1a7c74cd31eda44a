// A workaround for fleetctl 1.0, which restarts a unit by stopping it and then waiting until it
// reads the state "launched". If the unit has already stopped by then, fleetctl waits forever and
// the unit stays down. The first read after a stop therefore always reports "launched".
import type { Clock } from '@corral/kit';
import type { Job, TargetState } from '../model/snapshot.js';
import type { UnitView } from '../model/views.js';

/**
 * How long after a stop the first read still reports "launched". fleetctl 1.0 polls after 250 ms,
 * but can take longer on a busy machine.
 */
const firstReadWindowMs = 5_000;

export class RecentStops {
  readonly #clock: Clock;
  /** For each recently stopped unit, the time at which its first-read window ends. */
  readonly #untilMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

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

  /** Reports the unit as launched if this is the first read since a recent stop. Otherwise returns it unchanged. */
  adjustForRead(unit: UnitView): UnitView {
    const untilMs = this.#untilMs.get(unit.name) ?? -Infinity;
    this.#untilMs.delete(unit.name);
    const isFirstRead = this.#clock.now() < untilMs;
    return isFirstRead && unit.currentState === 'loaded'
      ? { ...unit, currentState: 'launched' }
      : unit;
  }
}
