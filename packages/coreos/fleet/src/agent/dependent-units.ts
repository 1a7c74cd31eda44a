// Tracks the units that stay on a fenced machine, but can go down with a unit that the fence removes. systemd
// stops the units that require the removed unit, and fails the triggers that cannot start it.
import type { UnitManager } from '@corral/units';

const triggerTypes = ['socket', 'timer', 'path'];

/** Returns the names of the units that trigger a service by default. (systemd.socket(5)) */
export function listDefaultTriggers(unit: string): readonly string[] {
  if (!unit.endsWith('.service')) return [];
  return triggerTypes.map((type) => unit.replace(/service$/, type));
}

export class DependentUnits {
  readonly #units: Pick<UnitManager, 'states'>;
  /** An entry outlasts a move of its unit, because the unit may return to this machine. */
  readonly #byFencedUnit = new Map<string, readonly string[]>();

  constructor(units: Pick<UnitManager, 'states'>) {
    this.#units = units;
  }

  /** Records the active units that may depend on `unit`. A retry of the fence keeps the first record. */
  record(unit: string, dependents: readonly string[]): void {
    if (dependents.length > 0 && !this.#byFencedUnit.has(unit))
      this.#byFencedUnit.set(unit, dependents);
  }

  /** Forgets the dependents of the units that are loaded again, and returns the dependents that are down. */
  async takeStopped(isLoaded: (unit: string) => boolean): Promise<readonly string[]> {
    const entries = [...this.#byFencedUnit].filter(([unit]) => isLoaded(unit));
    if (entries.length === 0) return [];
    const statuses = await this.#units.states([...new Set(entries.flatMap(([, names]) => names))]);
    for (const [unit] of entries) this.#byFencedUnit.delete(unit);
    return statuses.flatMap(({ name, activeState }) =>
      ['inactive', 'failed', 'deactivating'].includes(activeState) ? name : [],
    );
  }
}
