// Explains why a service does not start. It describes all of the user's units that are not up, because a unit
// that fails or hangs may only be waiting for another one.
import type { UnitFailure } from '@corral/check/service';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus, UserUnit } from '../../model/status/status.js';
import type { HostCluster } from './service-cluster.js';

/** A unit with the nodes on which it has the same problem. */
type Suspect = {
  readonly unit: string;
  readonly problem: Problem;
  readonly nodes: readonly NodeStatus[];
};

/** The likeliest cause comes first. */
const problems = ['has failed', 'does not stay up', 'is still starting'] as const;

type Problem = (typeof problems)[number];

const quotedLogLines = 20;
const quotedUnitsMax = 4;

/**
 * Returns undefined unless one of `units` has failed or is being restarted. By default, all units count. With
 * `includesOthers`, any unit's failure is returned, but only one of `units` can set `hasGivenUp`.
 */
export async function findUnitFailure(
  cluster: HostCluster,
  environment: Environment,
  units?: readonly string[],
  { includesOthers = false } = {},
): Promise<UnitFailure | undefined> {
  const suspects = await listSuspects(cluster);
  const exited = suspects.filter(({ problem }) => problem !== 'is still starting');
  const selected = exited.find(({ unit }) => units?.includes(unit) ?? true);
  const failing = selected ?? (includesOthers ? exited[0] : undefined);
  if (failing === undefined) return undefined;
  const { text, log } = await describeSuspects(cluster, environment, suspects);
  const hasGivenUp = selected?.problem === 'has failed';
  const error = new ClusterError('E_FAILED', `cannot start the check: ${text}`, {
    details: { node: failing.nodes[0]?.name, log, ...(hasGivenUp && { hasGivenUp }) },
    remedies: ['fix the cause that the log shows'],
  });
  return { units: exited.map(({ unit }) => unit), text, log, hasGivenUp, error };
}

/** Returns an empty text if all units are up. */
export async function describeUnitFailures(
  cluster: HostCluster,
  environment: Environment,
): Promise<Pick<UnitFailure, 'text' | 'log'>> {
  return describeSuspects(cluster, environment, await listSuspects(cluster));
}

async function listSuspects(cluster: HostCluster): Promise<readonly Suspect[]> {
  const { nodes } = await cluster.status({ units: true, fresh: true });
  const names = [
    ...new Set(nodes.flatMap(({ userUnits = [] }) => userUnits.map(({ name }) => name))),
  ];
  return problems.flatMap((problem) =>
    names.flatMap((unit) => {
      const hosts = nodes.filter(({ userUnits = [] }) =>
        userUnits.some((other) => other.name === unit && findProblem(other) === problem),
      );
      return hosts.length === 0 ? [] : { unit, problem, nodes: hosts };
    }),
  );
}

async function describeSuspects(
  cluster: HostCluster,
  environment: Environment,
  suspects: readonly Suspect[],
): Promise<Pick<UnitFailure, 'text' | 'log'>> {
  const logs = suspects.slice(0, quotedUnitsMax).flatMap(({ unit, nodes }) =>
    nodes.slice(0, 1).map(async (node) => {
      const lines = await cluster
        .access(node, environment)
        .lastLines(unit, Math.ceil(quotedLogLines / Math.min(suspects.length, 2)))
        .catch((error: unknown) => [errorMessage(error)]);
      return suspects.length === 1
        ? lines
        : [`${unit} on ${node.name}:`, ...lines.map((line) => `  ${line}`)];
    }),
  );
  const texts = suspects.map(
    ({ unit, problem, nodes }) =>
      `${unit} ${problem} on ${nodes.map(({ name }) => name).join(' ')}`,
  );
  return { text: texts.join('; '), log: (await Promise.all(logs)).flat() };
}

function findProblem({ state, problem }: UserUnit): Problem | undefined {
  if (state === 'failed') return 'has failed';
  if (state === 'restarting' || problem === 'restart-loop') return 'does not stay up';
  return state === 'starting' ? 'is still starting' : undefined;
}
