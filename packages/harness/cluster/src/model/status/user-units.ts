// Summarizes the user's units for `corral status` and the dashboard. Pure, so it also runs in a browser.
import { formatNodeRanges, unfoldedRowsMax } from './node-names.js';
import type { NodeStatus, UserUnit } from './status.js';

type Nodes = readonly Pick<NodeStatus, 'name' | 'userUnits'>[];

/** A unit with the nodes on which it is in the same condition. `nodes` is a list such as "n1 w1..w50". */
type UnitGroup = UserUnit & { readonly nodes: string };

const headlineUnitsMax = 3;
const problemTexts = {
  failed: 'failed on',
  'restart-loop': 'keeps restarting on',
  'cut-off': 'still runs on cut-off',
};

/** Whether fleet reads this value of Global= as true. */
export function isGlobalValue(value = ''): boolean {
  return /^"?(true|yes|on|t|1)"?$/i.test(value);
}

/** Groups the nodes on which a unit is in the same condition. Groups with a problem come first. */
export function groupUserUnits(nodes: Nodes): readonly UnitGroup[] {
  return groupUnits(nodes, ({ name, state, restarts, problem, health }) =>
    [name, state, restarts, problem, health].join(' '),
  );
}

/** Like `groupUserUnits`, but in a long list, the healthy instances of a template share a group. */
export function foldUserUnits(nodes: Nodes): readonly UnitGroup[] {
  const groups = groupUserUnits(nodes);
  if (groups.length <= unfoldedRowsMax) return groups;
  const isHealthy = ({ state, problem, restarts = 0 }: UserUnit): boolean =>
    state === 'running' && problem === undefined && restarts === 0;
  const labels = labelInstances(groups.filter(isHealthy).map(({ name }) => name));
  const foldedGroups = groupUserUnits(
    nodes.map(({ name, userUnits = [] }) => ({
      name,
      userUnits: userUnits
        .filter(isHealthy)
        .map((unit) => ({ ...unit, name: labels.get(unit.name) ?? unit.name })),
    })),
  );
  return [...groups.filter((group) => !isHealthy(group)), ...foldedGroups];
}

/**
 * Maps each instance of a template unit to a label such as "web@*.service (98 units)". Omits templates that
 * have only one instance.
 */
export function labelInstances(names: readonly string[]): ReadonlyMap<string, string> {
  const instances = Map.groupBy(new Set(names), (name) => name.replace(/@.+\./, '@*.'));
  return new Map(
    [...instances]
      .filter(([, units]) => units.length > 1)
      .flatMap(([pattern, units]) =>
        units.map((name) => [name, `${pattern} (${units.length} units)`] as const),
      ),
  );
}

/** Returns texts for the headline, such as "db.service keeps restarting on w1". */
export function summarizeUserUnits(nodes: Nodes): readonly string[] {
  const texts = groupUnits(nodes, ({ name, problem }) => [name, problem].join(' ')).flatMap(
    (group) =>
      group.problem === undefined
        ? []
        : `${group.name} ${problemTexts[group.problem]} ${group.nodes}`,
  );
  const hiddenCount = texts.length - headlineUnitsMax;
  return hiddenCount > 0 ? [...texts.slice(0, headlineUnitsMax), `and ${hiddenCount} more`] : texts;
}

export function formatUserUnitState({ state, problem, health }: UserUnit): string {
  if (problem === 'restart-loop') return 'keeps restarting';
  if (state === 'running' && health !== undefined) return health;
  return problem === 'cut-off' ? `${state}, cut off` : state;
}

function groupUnits(nodes: Nodes, getKey: (unit: UserUnit) => string): readonly UnitGroup[] {
  const placements = nodes.flatMap(({ name, userUnits = [] }) =>
    userUnits.map((unit) => ({ node: name, unit })),
  );
  return [...Map.groupBy(placements, ({ unit }) => getKey(unit)).values()]
    .flatMap((group) => {
      const names = formatNodeRanges([...new Set(group.map(({ node }) => node))]);
      return group.slice(0, 1).map(({ unit }) => ({ ...unit, nodes: names }));
    })
    .toSorted(
      (a, b) =>
        Number(a.problem === undefined) - Number(b.problem === undefined) ||
        a.name.localeCompare(b.name, 'en', { numeric: true }),
    );
}
