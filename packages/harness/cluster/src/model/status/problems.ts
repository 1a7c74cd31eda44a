// Describes the problems of the nodes' services, and the members that Corral cannot query. Pure, so
// it also runs in a browser.
import type { Remedy } from '@corral/kit/page';
import type { MissingObservation } from '@corral/kit';
import type { ClusterStatus, NodeProblem, NodeStatus } from './status.js';
import { formatNodeList } from './node-names.js';

type ProblemReport = {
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

/**
 * Returns the problem to report for a service that could not be checked. It keeps the cluster from being
 * `healthy`.
 */
export function uncheckedProblem(service: string, { reason }: MissingObservation): NodeProblem {
  return { service, cause: `could not be checked: ${reason}`, isUnchecked: true };
}

/**
 * Describes the nodes' problems. Nodes with the same problem share a report. Documented limitations
 * (`isLimit`) come last.
 */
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

/** Lists what keeps the cluster from being healthy, with the causes. Omits documented limitations (`isLimit`). */
export function describeProblems({ nodes }: Pick<ClusterStatus, 'nodes'>): readonly string[] {
  return reportProblems(nodes).flatMap(({ summary, isLimit }) => (isLimit ? [] : summary));
}

/** Like `describeProblems`, but short enough for a headline, and without the unreachable members. */
export function summarizeProblems({ nodes }: Pick<ClusterStatus, 'nodes'>): readonly string[] {
  const summarize = (verb: string, isUnchecked: true | undefined): readonly string[] =>
    summarizeByService(nodes, verb, ({ problems = [] }) =>
      problems.filter((problem) => problem.isLimit !== true && problem.isUnchecked === isUnchecked),
    );
  return [...summarize('does not work', undefined), ...summarize('could not be checked', true)];
}

/** Lists the services that have not been confirmed to work, for the status headline of a healthy cluster. */
export function summarizeUnconfirmed(
  status: Pick<ClusterStatus, 'nodes' | 'isQuick'>,
): readonly string[] {
  return [
    ...summarizeByService(status.nodes, 'not confirmed', ({ unconfirmed = [] }) => unconfirmed),
    ...(status.isQuick === true ? ['services not checked'] : []),
  ];
}

/** Returns one text for each service, such as "fleet does not work on n1 n2". */
function summarizeByService(
  nodes: readonly NodeStatus[],
  verb: string,
  select: (node: NodeStatus) => readonly Pick<NodeProblem, 'service'>[],
): readonly string[] {
  const namesByService = new Map<string, Set<string>>();
  for (const node of nodes) {
    for (const { service } of select(node))
      namesByService.set(
        service,
        (namesByService.get(service) ?? new Set<string>()).add(node.name),
      );
  }
  return [...namesByService].map(
    ([service, names]) =>
      `${service.replace('.service', '')} ${verb} on ${formatNodeList([...names])}`,
  );
}

function reportUnreachable({ name, unreachable }: NodeFields): readonly ProblemReport[] {
  if (unreachable === undefined) return [];
  const summary = `Corral cannot reach ${name}, which ${unreachable}`;
  return [
    { nodes: [name], service: 'etcd2.service', summary, remedy: unreachableRemedy, isLimit: false },
  ];
}
