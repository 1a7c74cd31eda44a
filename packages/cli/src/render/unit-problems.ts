// Units that failed or were skipped, and what the cloud-config of a node has to be told for: with the
// reason, once for all nodes that share it.
import type { ClusterStatus } from '@corral/cluster';

type Unit = ClusterStatus['nodes'][number]['units'][number];

/** On their way, or where they were sent: nothing holds them up. */
const moves: readonly (string | undefined)[] = ['starting', 'stopping', 'stopped'];

/** Unless told otherwise also what their files say and what does not count. */
export function unitProblems(
  { nodes, notes = [] }: Pick<ClusterStatus, 'nodes' | 'notes'>,
  show = { warnings: true },
): readonly string[] {
  const found = new Map<string, string[]>();
  const add = (node: string, text: string): void => {
    found.set(text, [...(found.get(text) ?? []), node]);
  };
  for (const { name, state, units, warnings = [] } of nodes) {
    // On a node that is down nothing runs: that is said once, in its row.
    if (state !== 'running') continue;
    for (const unit of units) {
      if (unit.state !== 'active') add(name, `${unit.name}  ${stateText(unit)}`);
      for (const text of show.warnings ? (unit.warnings ?? []) : []) {
        add(name, `${unit.name}  warning: ${text}`);
      }
    }
    for (const text of warnings) add(name, `warning: ${text}`);
  }
  return [
    ...[...found].map(([text, names]) => `  ${names.join(' ')}  ${text}`),
    ...notes.map((note) => `  note: ${note}`),
  ];
}

function stateText({ state, reason = '' }: Unit): string {
  return state === 'skipped' && moves.includes(reason.split(':')[0])
    ? reason
    : `${state}: ${reason}`;
}
