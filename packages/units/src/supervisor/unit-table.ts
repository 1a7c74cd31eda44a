// What the supervisor knows of the units of its node: those that were started, and why others were not.
import type { Clock } from '@corral/kit';
import type { Activity } from '../kinds/passive-unit.js';
import type { RunningUnit } from '../kinds/running-unit.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { Relation, Relations } from '../options/relations.js';
import type { PassedSocket } from '../services/command-builder.js';
import { StartLimit } from '../services/restart-policy.js';
import type { UnitState } from '../services/service-state.js';

type Entry = { readonly running: RunningUnit; readonly relations: Relations };
type Refusal = { readonly state: 'skipped' | 'failed'; readonly reason: string };

export class UnitTable {
  readonly started = new Map<string, Entry>();
  readonly activity: UnitActivity;
  readonly #refusals = new Map<string, Refusal>();
  readonly #listeners = new Set<(name: string) => void>();
  readonly #warnings = new Map<string, readonly string[]>();
  readonly #limits = new Map<string, StartLimit>();

  constructor(clock: Clock) {
    this.activity = new UnitActivity(clock);
  }

  isUp(name: string): boolean {
    const running = this.started.get(name)?.running;
    if (running === undefined || running.isStopping) return false;
    const { word } = running.state;
    return word === 'active' || word === 'activating';
  }

  /** The units that are up and name this one in one of these options. */
  dependents(name: string, options: readonly Relation[]): readonly string[] {
    return [...this.started].flatMap(([other, { relations }]) =>
      other !== name &&
      this.isUp(other) &&
      options.some((option) => relations[option].includes(name))
        ? [other]
        : [],
    );
  }

  /** The units that are up and stop when this one is stopped. */
  stoppedWith(name: string): readonly string[] {
    const options = ['Requires', 'Requisite', 'BindsTo', 'PartOf', 'StopPropagatedFrom'] as const;
    return this.#toldWith(name, options, 'PropagatesStopTo');
  }

  /** The units that are up and reload when this one is reloaded. */
  reloadedWith(name: string): readonly string[] {
    return this.#toldWith(name, ['ReloadPropagatedFrom'], 'PropagatesReloadTo');
  }

  /** They name this one in `options`, or it names them in `forwardOption`. */
  #toldWith(name: string, options: readonly Relation[], own: Relation): readonly string[] {
    const named = this.started.get(name)?.relations[own] ?? [];
    const others = named.filter((other) => this.isUp(other));
    return [...new Set([...this.dependents(name, options), ...others])];
  }

  /** Of the active socket units that start this service. */
  socketsFor(name: string): readonly PassedSocket[] {
    return [...this.started.values()].flatMap(({ running }) =>
      running.trigger?.unit === name ? (running.passed ?? []) : [],
    );
  }

  /** The unit cannot start; `result` is that of its job. */
  refuse<T extends JobResult>(name: string, state: Refusal['state'], reason: string, result: T): T {
    this.#refusals.set(name, { state, reason });
    return result;
  }

  /** Its files are looked at anew: `warnings` are of what they say and what does not count. */
  look(name: string, warnings: readonly string[]): void {
    this.#refusals.delete(name);
    this.#warnings.set(name, warnings);
  }

  refusalOf(name: string): Refusal | undefined {
    return this.#refusals.get(name);
  }

  /** Those that were started, or asked for in vain. */
  names(): readonly string[] {
    return [...new Set([...this.started.keys(), ...this.#refusals.keys()])].sort();
  }

  /** The unit has no files any more, and is down. */
  forget(name: string): void {
    this.started.delete(name);
    this.#refusals.delete(name);
    this.#warnings.delete(name);
    this.#limits.delete(name);
  }

  /** Calls back with the name of each unit that may be in another state. */
  onChange(listener: (name: string) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  tell(name: string): void {
    const active = this.started.get(name)?.running.state.active ?? 'inactive';
    this.activity.note(name, active !== 'inactive' && active !== 'failed');
    for (const listener of [...this.#listeners]) listener(name);
  }

  limitOf(name: string): StartLimit {
    const limit = this.#limits.get(name) ?? new StartLimit();
    this.#limits.set(name, limit);
    return limit;
  }

  /** All start limits begin anew, or that of one unit. */
  resetLimits(name?: string): void {
    if (name === undefined) this.#limits.clear();
    else this.#limits.delete(name);
  }

  /** `waiting` are the units whose start waits for others. */
  states(waiting: ReadonlyMap<string, readonly string[]>): readonly UnitState[] {
    const states = new Map<string, UnitState>();
    for (const [name, { running }] of this.started) {
      const { word, detail, reason } = running.state;
      states.set(name, { name, state: word, detail, reason, pid: running.pid });
    }
    for (const [name, refusal] of this.#refusals) {
      states.set(name, { name, ...refusal, pid: undefined });
    }
    for (const [name, before] of waiting) {
      const reason = `waiting for ${before.join(' ')}`;
      states.set(name, { name, state: 'inactive', reason, pid: undefined });
    }
    return [...states.values()].map((state) => {
      // What made it fail is in the reason already.
      const warnings = (this.#warnings.get(state.name) ?? []).filter(
        (one) => state.reason?.includes(one) !== true,
      );
      return warnings.length === 0 ? state : { ...state, warnings };
    });
  }
}

const none: Activity = { isUp: false, count: 0, begunAt: undefined, endedAt: undefined };

/** When units were up last. */
class UnitActivity {
  readonly #clock: Clock;
  readonly #units = new Map<string, Activity>();
  #bootedAt: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#bootedAt = clock.now();
  }

  get bootedAt(): number {
    return this.#bootedAt;
  }

  /** The node boots. */
  beginAnew(): void {
    this.#bootedAt = this.#clock.now();
    this.#units.clear();
  }

  note(name: string, isUp: boolean): void {
    const known = this.of(name);
    if (known.isUp === isUp) return;
    const now = this.#clock.now();
    const change = isUp ? { count: known.count + 1, begunAt: now } : { endedAt: now };
    this.#units.set(name, { ...known, isUp, ...change });
  }

  of(name: string): Activity {
    return this.#units.get(name) ?? none;
  }
}
