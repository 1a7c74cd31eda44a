// Builds the grid of fleet units by machine, which compares each unit's desired state with its
// actual state on each machine. Pure.
import type { FleetStatus, FleetUnit } from '@corral/cluster';

/**
 * A unit's health, which is also its CSS class. `good` is running as desired, `off` is not meant to
 * run, `busy` is changing state, and `bad` is anything else.
 */
export type Look = 'good' | 'off' | 'busy' | 'bad';

export type Cell = {
  /** systemd's active state and substate, such as `active (running)`. */
  readonly words: string;
  readonly look: Look;
};

export type UnitRow = {
  readonly name: string;
  readonly wanted: string;
  readonly look: Look;
  /** The reason why the unit is not running on any machine. Undefined if the cells need no explanation. */
  readonly why: string | undefined;
  /** One cell per machine, in machine order. Undefined for a machine that does not have the unit. */
  readonly cells: readonly (Cell | undefined)[];
};

const wishes = { inactive: 'stored', loaded: 'loaded', launched: 'running' } as const;
/** Ordered from worst to best. */
const looks: readonly Look[] = ['bad', 'busy', 'good', 'off'];

export function gridOf({ nodes, units }: FleetStatus): readonly UnitRow[] {
  return units.map((unit) => {
    const cells = nodes.map((node) => {
      const place = unit.places.find((one) => one.node === node);
      if (place === undefined) return undefined;
      const { active, sub } = place;
      return { words: `${active} (${sub})`, look: lookOf(unit, active) };
    });
    return {
      name: unit.name,
      wanted: wishes[unit.wanted],
      look: worstOf(unit, cells),
      why: unit.why,
      cells,
    };
  });
}

/** Returns a summary such as `3 units: 1 not in the desired state, 2 in the desired state`. */
export function summaryOf(rows: readonly UnitRow[]): string {
  const count = (look: Look, words: string): readonly string[] => {
    const found = rows.filter((row) => row.look === look).length;
    return found === 0 ? [] : [`${found} ${words}`];
  };
  const parts = [
    ...count('bad', 'not in the desired state'),
    ...count('busy', 'changing'),
    ...count('good', 'in the desired state'),
    ...count('off', 'not started'),
  ];
  return `${rows.length} ${rows.length === 1 ? 'unit' : 'units'}: ${parts.join(', ')}`;
}

function lookOf({ wanted }: FleetUnit, active: string): Look {
  if (active === 'failed') return 'bad';
  if (['activating', 'deactivating', 'reloading'].includes(active)) return 'busy';
  const runs = active === 'active';
  if (wanted === 'launched') return runs ? 'good' : 'bad';
  return runs ? 'busy' : 'off';
}

function worstOf({ wanted }: FleetUnit, cells: readonly (Cell | undefined)[]): Look {
  const found = cells.flatMap((cell) => (cell === undefined ? [] : [cell.look]));
  if (found.length === 0) return wanted === 'inactive' ? 'off' : 'bad';
  return looks.find((look) => found.includes(look)) ?? 'off';
}
