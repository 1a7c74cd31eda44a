// Chooses the services of a Compose project that a check injects its faults into, and the nodes that its
// client gets. Does no I/O.
import { listGroups, listNodes, markGuessedGroups } from '@corral/check/service';
import type { Service } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import type { ClusterPlan, ClusterSpec, NodePlan } from '../../model/plan/cluster-plan.js';
import type { ComposeContainer } from '../../model/plan/compose-plan.js';
import type { NodeStatus } from '../../model/status/status.js';

type Nodes = readonly Pick<NodePlan, 'name' | 'compose'>[];
type Statuses = readonly Pick<NodeStatus, 'name' | 'userUnits'>[];

/** Returns the nodes of the one-shot jobs: those that a service waits for, and those that have completed. */
export function listJobNodes(nodes: Nodes, statuses: Statuses): readonly string[] {
  const isJob = ({ name, compose }: Nodes[number]): boolean => {
    const { userUnits = [] } = statuses.find((status) => status.name === name) ?? {};
    return (
      compose?.isJob === true ||
      userUnits.some((unit) => unit.name === compose?.unit && unit.state === 'completed')
    );
  };
  return nodes.filter(isJob).map(({ name }) => name);
}

/** Returns the services that keep running, and the sorted units of those that are targets. Throws ClusterError E_CONFIG. */
export function selectComposeServices(
  nodes: Nodes,
  statuses: Statuses,
  requested: readonly string[] | undefined,
): { readonly services: readonly Service[]; readonly units: readonly string[] } {
  const jobs = listJobNodes(nodes, statuses);
  // The boot tolerates the failure of an optional dependency, and no fault is to blame for it.
  const isAbandoned = (node: string, { service, unit }: ComposeContainer): boolean => {
    const { userUnits = [] } = statuses.find(({ name }) => name === node) ?? {};
    const uses = nodes
      .flatMap(({ compose }) => compose?.dependsOn ?? [])
      .filter((use) => use.service === service);
    return (
      uses.length > 0 &&
      uses.every(({ isRequired }) => !isRequired) &&
      userUnits.some(({ name, state }) => name === unit && state !== 'running')
    );
  };
  const candidates = nodes.flatMap(({ name, compose }) =>
    compose === undefined || jobs.includes(name) || isAbandoned(name, compose) ? [] : compose,
  );
  if (candidates.length === 0)
    throw new ClusterError(
      'E_CONFIG',
      'there is nothing to check, because every service has exited',
      { remedies: ['make the service run in the foreground'] },
    );
  const find = (name: string): ComposeContainer => {
    const match = candidates.find(({ service, unit }) => name === service || name === unit);
    if (match !== undefined) return match;
    throw new ClusterError('E_CONFIG', `"${name}" is not a service that keeps running`, {
      remedies: [`choose among these services: ${listNames(candidates).join(', ')}`],
    });
  };
  const named = requested?.map(find) ?? [];
  const namedUnits = named.map(({ unit }) => unit);
  const units = [...new Set(requested ? namedUnits : candidates.map(({ unit }) => unit))].sort();
  const services = listNames(candidates).map((name): Service => {
    const container = find(name);
    const { unit } = container;
    const hosts = nodes.filter((node) => node.compose?.unit === unit && !jobs.includes(node.name));
    return {
      name,
      unit,
      nodes: hosts.map((node) => node.name),
      group: chooseGroup(container, named),
      hasVolume: hasVolume(container),
      mustRun: true,
    };
  });
  return { services: markGuessedGroups(services, namedUnits), units };
}

/**
 * The services that the user has `named` are replicas only of each other. Those with one image and a volume each
 * are replicas even if their programs differ, as those of a primary and its standby may.
 */
function chooseGroup(container: ComposeContainer, named: readonly ComposeContainer[]): string {
  const { group, image } = container;
  if (!named.includes(container)) return group;
  const isJoined = named.every((other) => other.image !== image || hasVolume(other));
  return `named ${isJoined ? image : group}`;
}

function hasVolume({ diskPaths, sharedPaths }: ComposeContainer): boolean {
  return Object.keys(diskPaths).length > 0 || sharedPaths !== undefined;
}

/**
 * Returns the nodes that a client gets if no service is named: those of the largest group. Among equally large
 * groups, it prefers one that a client can reach, and then one with a volume.
 */
export function chooseClientNodes(
  { publishedPorts = [] }: Pick<ClusterPlan, 'publishedPorts'>,
  services: readonly Service[],
): readonly string[] {
  const groups = listGroups(services).map((group) => {
    const nodes = listNodes(group);
    const isReachable = publishedPorts.some(({ node }) => nodes.includes(node));
    return {
      nodes,
      rank: 2 * Number(isReachable) + Number(group.some((service) => service.hasVolume)),
    };
  });
  return groups.sort((a, b) => b.nodes.length - a.nodes.length || b.rank - a.rank)[0]?.nodes ?? [];
}

/** Finds a wrong name before the cluster boots. Throws ClusterError E_CONFIG. */
export function requireComposeServices({ composeProject }: ClusterSpec, requested: unknown): void {
  if (composeProject === undefined || requested === undefined) return;
  const nodes = composeProject.workers.map(({ name, container }) => ({ name, compose: container }));
  selectComposeServices(nodes, [], splitUnitNames(requested));
}

/** Splits the values of the option `unit`, each of which may be a list such as "db,proxy". */
export function splitUnitNames(requested: unknown): readonly string[] {
  return [requested].flat().flatMap((list) => String(list).split(/, */));
}

function listNames(containers: readonly ComposeContainer[]): readonly string[] {
  return [...new Set(containers.map(({ service }) => service))];
}
