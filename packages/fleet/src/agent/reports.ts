// Publishes the states of the machine's units to the registry. Changes are published immediately,
// and all states are refreshed before they expire.
import { Rounds } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { UnitManager, UnitStatus } from '@corral/units';
import type { Presence } from '../registry/presence.js';
import type { LoadedUnits } from './loaded-units.js';

export type ReportsOptions = {
  readonly loaded: Pick<LoadedUnits, 'byName'>;
  readonly units: Pick<UnitManager, 'states' | 'onChange'>;
  readonly presence: Presence;
  readonly machineId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
};

const parallelReports = 8;
/** State changes within this time are published together. */
const gatherMs = 50;
/**
 * How long a unit still counts as launched after it is stopped. fleetctl 1.0 restarts a unit by
 * stopping it, and then polls every 250 ms until it sees the unit launched.
 */
const launchedMs = 500;

export class Reports {
  readonly #options: ReportsOptions;
  readonly #rounds: Rounds;
  readonly #stopListening: () => void;
  /** The units whose state in the registry may be outdated. */
  readonly #changed = new Set<string>();
  /** The last state published for each unit. */
  readonly #told = new Map<string, { readonly text: string; readonly isLaunched: boolean }>();
  /** Recently stopped units, with the time from which they count as loaded. */
  readonly #stopped = new Map<string, { readonly untilMs: number; readonly timer: Timer }>();
  #toldAllMs = -Infinity;

  /** Starts immediately. */
  constructor(options: ReportsOptions) {
    this.#options = options;
    const { clock, ttlMs, units, loaded, logger } = options;
    this.#rounds = new Rounds({
      clock,
      periodMs: ttlMs / 12,
      gatherMs,
      round: () => this.#tell(),
      logger,
      failure: 'cannot report the states of units',
    });
    this.#stopListening = units.onChange(({ name }) => {
      if (loaded.byName.has(name)) this.changed(name);
    });
  }

  /** Call this when a unit is added, is removed or changes state. */
  changed(unit: string): void {
    this.#changed.add(unit);
    this.#rounds.wake();
  }

  /** Publishes the remaining changes. Rejects if the store does not respond. */
  async close(): Promise<void> {
    await this.abandon();
    await this.#tell();
  }

  /** Stops publishing, and leaves the states in the registry to expire. */
  async abandon(): Promise<void> {
    this.#stopListening();
    for (const { timer } of this.#stopped.values()) timer.cancel();
    await this.#rounds.close();
  }

  describe(): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.#told);
  }

  async #tell(): Promise<void> {
    const { units, clock, ttlMs } = this.#options;
    const { byName } = this.#options.loaded;
    const nowMs = clock.now();
    const everyMs = (ttlMs > 10_000 ? 0.8 : 0.5) * ttlMs;
    const isDue = nowMs - this.#toldAllMs + ttlMs / 12 > everyMs;
    const names = [...new Set([...(isDue ? byName.keys() : []), ...this.#changed])];
    if (names.length === 0) return;
    this.#changed.clear();
    try {
      const present = names.filter((name) => byName.has(name));
      const states = new Map((await units.states(present)).map((one) => [one.name, one]));
      for (let at = 0; at < names.length; at += parallelReports) {
        const some = names.slice(at, at + parallelReports);
        await Promise.all(some.map((name) => this.#tellOne(name, states.get(name), isDue)));
      }
    } catch (error) {
      for (const name of names) this.#changed.add(name);
      throw error;
    }
    if (isDue) this.#toldAllMs = nowMs;
  }

  #countsAsLaunched(name: string, isStarted: boolean): boolean {
    const { clock } = this.#options;
    const stopped = this.#stopped.get(name);
    if (isStarted || this.#told.get(name)?.isLaunched !== true) {
      stopped?.timer.cancel();
      this.#stopped.delete(name);
      return isStarted;
    }
    if (stopped !== undefined) return clock.now() < stopped.untilMs;
    const timer = clock.setTimer(launchedMs, () => this.changed(name));
    this.#stopped.set(name, { untilMs: clock.now() + launchedMs, timer });
    return true;
  }

  async #tellOne(name: string, status: UnitStatus | undefined, isDue: boolean): Promise<void> {
    const { loaded, presence, machineId } = this.#options;
    const known = loaded.byName.get(name);
    if (known === undefined || status === undefined) {
      this.#told.delete(name);
      // Delete unconditionally, because an earlier agent may have published the unit.
      await Promise.all([presence.forget(name), presence.clearLaunched(name)]);
      return;
    }
    const { job, hash, isStarted, fulfilled, problem } = known;
    // Global units get no launched marker. Nothing reads it, and their machines would overwrite
    // each other's.
    const isMovable = job?.requirements.isGlobal === false;
    const isLaunched = isMovable && this.#countsAsLaunched(name, isStarted);
    const state = {
      unit: name,
      machineId,
      hash: hash === '' ? (job?.file.hash ?? '') : hash,
      loadState: problem === undefined || hash !== '' ? status.loadState : 'error',
      activeState: status.activeState,
      subState: status.subState,
      generation: fulfilled === 0 ? undefined : fulfilled,
    };
    const text = JSON.stringify([state, isLaunched]);
    const before = this.#told.get(name);
    // fleet ignores a state that lacks the hash of the unit's text.
    if (state.hash === '' || (!isDue && before?.text === text)) return;
    if (isLaunched) await presence.setLaunched(name);
    else if (before?.isLaunched === true) await presence.clearLaunched(name);
    await presence.report(state);
    this.#told.set(name, { text, isLaunched });
  }
}
