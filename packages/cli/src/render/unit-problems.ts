// Lists the problems of stack services, failed and skipped units, and cloud-config warnings, each
// with its reason. A problem that several nodes share is listed once.
import { reportProblems, storeUnit } from '@corral/cluster';
import { formatNodeList } from '@corral/cluster/status';
import type { ClusterStatus } from '@corral/cluster';

type Unit = ClusterStatus['nodes'][number]['units'][number];

/**
 * Reasons that are shown without the "skipped" label, because the unit is only in transition or was
 * stopped on request.
 */
const transitionReasons: readonly (string | undefined)[] = ['starting', 'stopping', 'stopped'];

export function formatServiceProblems({ nodes }: Pick<ClusterStatus, 'nodes'>): readonly string[] {
  // Omit a known limitation (`isLimit`) if the affected unit is not active. `formatUnitProblems` already
  // prints that limitation as the reason why the unit does not run.
  const reports = reportProblems(
    nodes.map((node) => ({
      ...node,
      problems: (node.problems ?? []).filter(
        ({ service, isLimit }) =>
          isLimit !== true ||
          !node.units.some(({ name, state }) => name === service && state !== 'active'),
      ),
    })),
  );
  const problemLines = reports
    .filter(({ isLimit }) => !isLimit)
    .flatMap(({ summary, remedy }) => [
      `  ${summary}`,
      ...(remedy === undefined ? [] : [`    fix: ${remedy}`]),
    ]);
  const limitLines = reports.filter(({ isLimit }) => isLimit).map(({ summary }) => `  ${summary}`);
  const unconfirmedLines = reportProblems(
    nodes.map(({ name, unconfirmed = [] }) => ({ name, problems: unconfirmed })),
  ).map(({ summary }) => `  ${summary}`);
  return [
    ...(problemLines.length === 0 ? [] : ['problems', ...problemLines]),
    ...(unconfirmedLines.length === 0 ? [] : ['not confirmed', ...unconfirmedLines]),
    ...(limitLines.length === 0 ? [] : ['limits', ...limitLines]),
  ];
}

/**
 * Returns the lines about units that are not active, the nodes' warnings and the cluster's notes.
 * `include.warnings` adds each unit's warnings, such as ignored settings in its unit file.
 */
export function formatUnitProblems(
  { nodes, notes = [] }: Pick<ClusterStatus, 'nodes' | 'notes'>,
  include = { warnings: true },
): readonly string[] {
  const nodesByProblem = new Map<string, string[]>();
  const add = (node: string, text: string): void => {
    nodesByProblem.set(text, [...(nodesByProblem.get(text) ?? []), node]);
  };
  for (const { name, state, units, removed, problems = [], warnings = [] } of nodes) {
    // Skip a node that is not running, because its row in the table already explains why no unit runs.
    if (state !== 'running') continue;
    for (const unit of units) {
      // Skip the store unit of a member that was removed from the cluster, because it is expected to exit.
      if (removed === true && unit.name === storeUnit) continue;
      const isListed = problems.some(({ service, isLimit }) => service === unit.name && !isLimit);
      if (unit.state !== 'active' && !isListed) add(name, `${unit.name}  ${formatUnitState(unit)}`);
      for (const text of include.warnings ? (unit.warnings ?? []) : []) {
        add(name, `${unit.name}  warning: ${text}`);
      }
    }
    for (const text of warnings) add(name, `warning: ${text}`);
  }
  return [
    ...[...nodesByProblem].map(([text, names]) => `  ${formatNodeList(names)}  ${text}`),
    ...notes.map((note) => `  note: ${note}`),
  ];
}

function formatUnitState({ state, reason = '' }: Unit): string {
  return state === 'skipped' && transitionReasons.includes(reason.split(':')[0])
    ? reason
    : `${state}: ${reason}`;
}
