// Builds the table of fleet units by machine, and compares each unit's desired state with its
// actual state. Does no I/O.
import type { FleetStatus, FleetUnit } from '@corral/cluster';
import { formatNodeRanges } from '@corral/cluster/status';

/**
 * A unit's health, which is also its CSS class. `good` is running as desired, `off` is not meant to
 * run, `busy` is changing state, and `bad` is anything else.
 */
export type UnitHealth = 'good' | 'off' | 'busy' | 'bad';

export type Cell = {
  /** systemd's active state and substate, such as `active (running)`. */
  readonly label: string;
  readonly health: UnitHealth;
};

export type UnitRow = {
  readonly name: string;
  readonly desiredState: string;
  readonly health: UnitHealth;
  /** Why the unit is not running on any machine. Undefined if there is nothing to explain. */
  readonly reason: string | undefined;
  /** The nodes that run the unit, if it should run on only one. They need not have a column. */
  readonly duplicatedOn: readonly string[] | undefined;
  /** One cell per machine, in machine order. Undefined for a machine that does not have the unit. */
  readonly cells: readonly (Cell | undefined)[];
};

const desiredStateLabels = { inactive: 'stored', loaded: 'loaded', launched: 'running' } as const;
/** Worst first. */
const healthBySeverity: readonly UnitHealth[] = ['bad', 'busy', 'good', 'off'];

export function buildUnitGrid({ nodes, units }: FleetStatus): readonly UnitRow[] {
  return units.map((unit) => {
    const cells = nodes.map((node) => {
      const placement = unit.places.find((candidate) => candidate.node === node);
      if (placement === undefined) return undefined;
      const { active, sub } = placement;
      return { label: `${active} (${sub})`, health: classifyState(unit, active) };
    });
    const { duplicatedOn } = unit;
    return {
      name: unit.name,
      desiredState: desiredStateLabels[unit.wanted],
      health: duplicatedOn === undefined ? findWorstHealth(unit, cells) : 'bad',
      reason: duplicatedOn === undefined ? unit.why : undefined,
      duplicatedOn,
      cells,
    };
  });
}

export function sortBySeverity<T extends Pick<Cell, 'health'>>(items: readonly T[]): readonly T[] {
  return items.toSorted(
    (a, b) => healthBySeverity.indexOf(a.health) - healthBySeverity.indexOf(b.health),
  );
}

/** Returns one cell for each state of a unit, with a label such as `active (running) on w1..w50`. */
export function mergeCells(cells: UnitRow['cells'], machines: readonly string[]): readonly Cell[] {
  const states = new Map(cells.flatMap((cell) => (cell ? [[cell.label, cell] as const] : [])));
  return sortBySeverity([...states.values()]).map(({ label, health }) => {
    const names = machines.filter((_, index) => cells[index]?.label === label);
    return { label: `${label} on ${formatNodeRanges(names)}`, health };
  });
}

/** Returns a summary such as `3 units: 1 not in the desired state, 2 in the desired state`. */
export function summarizeUnits(rows: readonly UnitRow[]): string {
  const describeCount = (health: UnitHealth, label: string): readonly string[] => {
    const matchCount = rows.filter((row) => row.health === health).length;
    return matchCount === 0 ? [] : [`${matchCount} ${label}`];
  };
  const parts = [
    ...describeCount('bad', 'not in the desired state'),
    ...describeCount('busy', 'changing'),
    ...describeCount('good', 'in the desired state'),
    ...describeCount('off', 'not started'),
  ];
  return `${rows.length} ${rows.length === 1 ? 'unit' : 'units'}: ${parts.join(', ')}`;
}

function classifyState({ wanted: desiredState }: FleetUnit, active: string): UnitHealth {
  if (active === 'failed') return 'bad';
  if (['activating', 'deactivating', 'reloading'].includes(active)) return 'busy';
  const isActive = active === 'active';
  if (desiredState === 'launched') return isActive ? 'good' : 'bad';
  return isActive ? 'busy' : 'off';
}

function findWorstHealth(
  { wanted: desiredState }: FleetUnit,
  cells: readonly (Cell | undefined)[],
): UnitHealth {
  const cellHealths = cells.flatMap((cell) => (cell === undefined ? [] : [cell.health]));
  if (cellHealths.length === 0) return desiredState === 'inactive' ? 'off' : 'bad';
  return healthBySeverity.find((health) => cellHealths.includes(health)) ?? 'off';
}
