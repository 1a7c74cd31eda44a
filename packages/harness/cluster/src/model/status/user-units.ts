// Summarizes the user's units for `corral status` and the dashboard. Pure, so it also runs in a browser.
import type { NodeStatus, UserUnit } from './status.js';

type Nodes = readonly Pick<NodeStatus, 'name' | 'userUnits'>[];

/** `nodes` is a list such as "n1 w1..w50". */
type UnitGroup = UserUnit & { readonly nodes: string };

const headlineUnitsMax = 3;
const rangeLengthMin = 4;
const problemTexts = {
  failed: 'failed on',
  'restart-loop': 'keeps restarting on',
  'cut-off': 'still runs on cut-off',
};

/** Whether fleet reads this value of Global= as true. */
export function isGlobalValue(value = ''): boolean {
  return /^"?(true|yes|on|t|1)"?$/i.test(value);
}

/** Nodes on which a unit is in the same condition share a group. Problems come first. */
export function groupUserUnits(nodes: Nodes): readonly UnitGroup[] {
  return groupBy(nodes, ({ name, state, restarts, problem }) =>
    [name, state, restarts, problem].join(' '),
  );
}

/** Returns texts for the headline, such as "db.service keeps restarting on w1". */
export function summarizeUserUnits(nodes: Nodes): readonly string[] {
  const texts = groupBy(nodes, ({ name, problem }) => [name, problem].join(' ')).flatMap((group) =>
    group.problem === undefined
      ? []
      : `${group.name} ${problemTexts[group.problem]} ${group.nodes}`,
  );
  const hiddenCount = texts.length - headlineUnitsMax;
  return hiddenCount > 0 ? [...texts.slice(0, headlineUnitsMax), `and ${hiddenCount} more`] : texts;
}

export function formatUserUnitState({ state, problem }: UserUnit): string {
  if (problem === 'restart-loop') return 'keeps restarting';
  return problem === 'cut-off' ? `${state}, cut off` : state;
}

function groupBy(nodes: Nodes, getKey: (unit: UserUnit) => string): readonly UnitGroup[] {
  const groups = new Map<string, { readonly unit: UserUnit; readonly names: string[] }>();
  for (const { name, userUnits = [] } of nodes) {
    for (const unit of userUnits) {
      const group = groups.get(getKey(unit)) ?? { unit, names: [] };
      group.names.push(name);
      groups.set(getKey(unit), group);
    }
  }
  return [...groups.values()]
    .map(({ unit, names }) => ({ ...unit, nodes: formatNodeRanges(names) }))
    .toSorted(
      (a, b) =>
        Number(a.problem === undefined) - Number(b.problem === undefined) ||
        a.name.localeCompare(b.name, 'en', { numeric: true }),
    );
}

function formatNodeRanges(names: readonly string[]): string {
  const ranges: string[][] = [];
  for (const name of names) {
    const range = ranges.at(-1) ?? [];
    const successor = range.at(-1)?.replace(/\d+$/, (number) => String(Number(number) + 1));
    if (name === successor) range.push(name);
    else ranges.push([name]);
  }
  return ranges
    .flatMap((range) => (range.length < rangeLengthMin ? range : `${range[0]}..${range.at(-1)}`))
    .join(' ');
}
