// Describes the problems of the nodes' services, and the members that Corral cannot query. Pure, so
// it also runs in a browser.
import type { Remedy } from '@corral/kit/page';
import type { ClusterStatus, NodeProblem, NodeStatus } from './status.js';
import { formatNodeList } from './node-names.js';

export type ProblemReport = {
  readonly nodes: readonly string[];
  readonly service: string;
  /** For example "fleet.service on n1 n2 is stopped". */
  readonly summary: string;
  /** The remedy for the first of `nodes`. */
  readonly remedy: Remedy | undefined;
  readonly isLimit: boolean;
};

type NodeFields = Pick<NodeStatus, 'name' | 'problems' | 'unreachable'>;

export const unreachableRemedy: Remedy =
  "keep a client URL on the node's address that needs no client certificate";

/** Nodes with the same problem share a report. Limits come last. */
export function reportProblems(nodes: readonly NodeFields[]): readonly ProblemReport[] {
  const groups = new Map<string, { readonly problem: NodeProblem; readonly names: string[] }>();
  for (const { name, problems = [] } of nodes) {
    for (const problem of problems) {
      const key = `${problem.service} ${problem.cause}`;
      const group = groups.get(key) ?? { problem, names: [] };
      group.names.push(name);
      groups.set(key, group);
    }
  }
  const reports = [...groups.values()].map(({ problem, names }): ProblemReport => {
    const { service, cause, remedy, isLimit = false } = problem;
    const separator = cause.startsWith('waiting') ? ' is ' : ' ';
    const summary = `${service} on ${formatNodeList(names)}${separator}${cause}`;
    return { nodes: names, service, summary, remedy, isLimit };
  });
  return [
    ...nodes.flatMap(reportUnreachable),
    ...reports.toSorted((a, b) => Number(a.isLimit) - Number(b.isLimit)),
  ];
}

/** Lists what keeps the cluster from being healthy, with the causes. Limits are left out. */
export function describeProblems({ nodes }: Pick<ClusterStatus, 'nodes'>): readonly string[] {
  return reportProblems(nodes).flatMap(({ summary, isLimit }) => (isLimit ? [] : summary));
}

/** Like `describeProblems`, but short enough for a headline, and without the unreachable members. */
export function summarizeProblems({ nodes }: Pick<ClusterStatus, 'nodes'>): readonly string[] {
  const namesByService = new Map<string, Set<string>>();
  for (const { name, problems = [] } of nodes) {
    for (const { service } of problems.filter(({ isLimit }) => isLimit !== true))
      namesByService.set(service, (namesByService.get(service) ?? new Set<string>()).add(name));
  }
  return [...namesByService].map(
    ([service, names]) =>
      `${service.replace('.service', '')} does not work on ${formatNodeList([...names])}`,
  );
}

function reportUnreachable({ name, unreachable }: NodeFields): readonly ProblemReport[] {
  if (unreachable === undefined) return [];
  const summary = `Corral cannot reach ${name}, which ${unreachable}`;
  return [
    { nodes: [name], service: 'etcd2.service', summary, remedy: unreachableRemedy, isLimit: false },
  ];
}
