// The supervisor's table of a node's units. It holds the units that were started, and the reasons
// why others were rejected.
import type { Clock } from '@corral/kit';
import type { UnitRunHistory } from '../kinds/passive-unit.js';
import type { RunningUnit } from '../kinds/running-unit.js';
import type { JobResult } from '../manager/unit-manager.js';
import type { DependencyOption, UnitDependencies } from '../options/dependencies.js';
import type { InheritedSocket } from '../services/command-builder.js';
import { StartRateLimiter } from '../services/restart-policy.js';
import type { UnitState } from '../services/service-state.js';

type StartedUnit = { readonly running: RunningUnit; readonly dependencies: UnitDependencies };
type Rejection = { readonly state: 'skipped' | 'failed'; readonly reason: string };

export class UnitTable {
  readonly started = new Map<string, StartedUnit>();
  readonly runHistory: RunHistoryTracker;
  readonly #rejections = new Map<string, Rejection>();
  readonly #listeners = new Set<(name: string) => void>();
  readonly #warnings = new Map<string, readonly string[]>();
  readonly #startLimits = new Map<string, StartRateLimiter>();

  constructor(clock: Clock) {
    this.runHistory = new RunHistoryTracker(clock);
  }

  isUp(name: string): boolean {
    const running = this.started.get(name)?.running;
    if (running === undefined || running.isStopping) return false;
    const { summary } = running.state;
    return summary === 'active' || summary === 'activating';
  }

  /** Returns the running units that list `name` in one of `options`. */
  dependents(name: string, options: readonly DependencyOption[]): readonly string[] {
    return [...this.started].flatMap(([other, { dependencies }]) =>
      other !== name &&
      this.isUp(other) &&
      options.some((option) => dependencies[option].includes(name))
        ? [other]
        : [],
    );
  }

  unitsToStopWith(name: string): readonly string[] {
    const options = ['Requires', 'Requisite', 'BindsTo', 'PartOf', 'StopPropagatedFrom'] as const;
    return this.#propagatedTo(name, options, 'PropagatesStopTo');
  }

  unitsToReloadWith(name: string): readonly string[] {
    return this.#propagatedTo(name, ['ReloadPropagatedFrom'], 'PropagatesReloadTo');
  }

  /**
   * Returns the running units that an action on unit `name` propagates to. These are the units that
   * list `name` in one of `options`, plus the units that `name` lists in `forwardOption`.
   */
  #propagatedTo(
    name: string,
    options: readonly DependencyOption[],
    forwardOption: DependencyOption,
  ): readonly string[] {
    const targets = this.started.get(name)?.dependencies[forwardOption] ?? [];
    const activeTargets = targets.filter((other) => this.isUp(other));
    return [...new Set([...this.dependents(name, options), ...activeTargets])];
  }

  /** Returns the sockets of the active socket units that trigger this service. */
  socketsFor(name: string): readonly InheritedSocket[] {
    return [...this.started.values()].flatMap(({ running }) =>
      running.trigger?.unit === name ? (running.passedSockets ?? []) : [],
    );
  }

  /** Records that the unit cannot start, and returns `result` as the result of its job. */
  reject<T extends JobResult>(
    name: string,
    state: Rejection['state'],
    reason: string,
    result: T,
  ): T {
    this.#rejections.set(name, { state, reason });
    return result;
  }

  /**
   * Records that the unit's files were reread. This clears any earlier rejection, and replaces the
   * warnings about ignored settings.
   */
  recordInspection(name: string, warnings: readonly string[]): void {
    this.#rejections.delete(name);
    this.#warnings.set(name, warnings);
  }

  rejectionOf(name: string): Rejection | undefined {
    return this.#rejections.get(name);
  }

  /** The names of all units that were started or rejected. */
  names(): readonly string[] {
    return [...new Set([...this.started.keys(), ...this.#rejections.keys()])].sort();
  }

  /** Removes all records of a unit. Call this once it has stopped and its files are gone. */
  forget(name: string): void {
    this.started.delete(name);
    this.#rejections.delete(name);
    this.#warnings.delete(name);
    this.#startLimits.delete(name);
  }

  /** Calls `listener` with the name of each unit whose state may have changed. */
  onChange(listener: (name: string) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  notify(name: string): void {
    const active = this.started.get(name)?.running.state.active ?? 'inactive';
    this.runHistory.record(name, active !== 'inactive' && active !== 'failed');
    for (const listener of [...this.#listeners]) listener(name);
  }

  startLimitOf(name: string): StartRateLimiter {
    const limit = this.#startLimits.get(name) ?? new StartRateLimiter();
    this.#startLimits.set(name, limit);
    return limit;
  }

  resetStartLimits(name?: string): void {
    if (name === undefined) this.#startLimits.clear();
    else this.#startLimits.delete(name);
  }

  /** `waiting` maps each queued unit to the units that it waits for. */
  states(waiting: ReadonlyMap<string, readonly string[]>): readonly UnitState[] {
    const states = new Map<string, UnitState>();
    for (const [name, { running }] of this.started) {
      const { summary, detail, reason, runInfo } = running.state;
      states.set(name, { name, state: summary, detail, reason, pid: running.pid, ...runInfo });
    }
    for (const [name, rejection] of this.#rejections) {
      states.set(name, { name, ...rejection, pid: undefined });
    }
    for (const [name, blockers] of waiting) {
      const reason = `waiting for ${blockers.join(' ')}`;
      states.set(name, { name, state: 'inactive', reason, pid: undefined });
    }
    return [...states.values()].map((state) => {
      // Omit a warning that is already part of the failure reason.
      const warnings = (this.#warnings.get(state.name) ?? []).filter(
        (warning) => state.reason?.includes(warning) !== true,
      );
      return warnings.length === 0 ? state : { ...state, warnings };
    });
  }
}

const emptyRunHistory: UnitRunHistory = {
  isUp: false,
  startCount: 0,
  startedAt: undefined,
  stoppedAt: undefined,
};

class RunHistoryTracker {
  readonly #clock: Clock;
  readonly #units = new Map<string, UnitRunHistory>();
  #bootedAt: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#bootedAt = clock.now();
  }

  get bootedAt(): number {
    return this.#bootedAt;
  }

  /** Clears the history and records the boot time. Called when the node boots. */
  reset(): void {
    this.#bootedAt = this.#clock.now();
    this.#units.clear();
  }

  record(name: string, isUp: boolean): void {
    const previous = this.get(name);
    if (previous.isUp === isUp) return;
    const now = this.#clock.now();
    const change = isUp
      ? { startCount: previous.startCount + 1, startedAt: now }
      : { stoppedAt: now };
    this.#units.set(name, { ...previous, isUp, ...change });
  }

  get(name: string): UnitRunHistory {
    return this.#units.get(name) ?? emptyRunHistory;
  }
}
