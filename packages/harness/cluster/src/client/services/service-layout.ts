// Finds the units that make up the user's service, and the nodes that run them.
import { markGuessedGroups } from '@corral/check/service';
import type { CheckedService, Service, ServiceLayout } from '@corral/check/service';
import { withUnitType } from '@corral/fleet/client';
import { ClusterError } from '@corral/kit';
import { selectRules } from '../../model/plan/node-rules.js';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import { isCentral } from '../../model/status/status.js';
import type { NodeStatus, UserUnit } from '../../model/status/status.js';
import {
  chooseClientNodes,
  listJobNodes,
  selectComposeServices,
  splitUnitNames,
} from './compose-targets.js';
import type { HostCluster } from './service-cluster.js';

/** Throws ClusterError E_CONFIG, or E_FAILED if a node is down. */
export async function findLayout(
  cluster: HostCluster,
  requested: string | readonly string[] | undefined,
): Promise<ServiceLayout> {
  const { plan } = cluster;
  const status = await cluster.status({ units: true, fresh: true });
  const nodes = status.nodes.filter(({ removed }) => removed !== true);
  const downNode = nodes.find(({ state }) => state !== 'running');
  if (downNode !== undefined) {
    throw new ClusterError(
      'E_FAILED',
      `cannot find the nodes of the service while ${downNode.name} is ${downNode.state}`,
      { remedies: ['start all nodes, and heal their faults first'] },
    );
  }
  const names = requested === undefined ? undefined : splitUnitNames(requested);
  const { units, services } =
    plan.compose === undefined
      ? await selectUnitServices(cluster, nodes, names)
      : selectComposeServices(plan.nodes, nodes, names);
  const otherNodes = nodes.filter((node) => !units.some((unit) => hasUnit(node, unit)));
  const targets = listNames(nodes.filter((node) => !otherNodes.includes(node)));
  const clientNodes =
    plan.compose === undefined || names !== undefined ? targets : chooseClientNodes(plan, services);
  const diskNodes = plan.nodes.filter((node) => selectRules(plan.disk, node).length > 0);
  return {
    unit: units.join(', '),
    nodesByUnit: Object.fromEntries(units.map((unit) => [unit, listHosts(nodes, unit)])),
    targets,
    clientNodes,
    defaultGroup: clientNodes,
    services,
    diskTargets: listNames(diskNodes).filter((name) => targets.includes(name)),
    others: listNames(otherNodes),
    // The services of a Compose project do not use Corral's etcd.
    central: plan.compose === undefined ? listNames(otherNodes.filter(isCentral)) : [],
    ...(plan.compose !== undefined && { isCompose: true }),
    partitionLimit: capabilitiesOf(plan).linkFaultsReachAllPrograms
      ? undefined
      : 'only container nodes can cut the connections of your programs',
  };
}

/** The selected units form one group. The other units that run on fixed nodes are only watched. */
async function selectUnitServices(
  cluster: HostCluster,
  nodes: readonly NodeStatus[],
  requested: readonly string[] | undefined,
): Promise<{ readonly services: readonly Service[]; readonly units: readonly string[] }> {
  const userUnits = nodes.flatMap((node) => node.userUnits ?? []);
  const units = await selectUnits(cluster, userUnits, requested);
  const others = listNames(
    userUnits.filter(({ name, state }) => state === 'running' && !units.includes(name)),
  );
  const movable = await listMovable(cluster, others);
  const services = [...units, ...others.filter((unit) => !movable.includes(unit))].map((unit) => ({
    name: unit.replace(/\.service$/, ''),
    unit,
    nodes: listHosts(nodes, unit),
    group: units.includes(unit) ? '' : unit,
    mustRun: units.includes(unit),
  }));
  return { services: markGuessedGroups(services, requested === undefined ? [] : units), units };
}

/** The result is sorted, so that the faults of a seed do not depend on the order of the options. */
async function selectUnits(
  cluster: HostCluster,
  units: readonly UserUnit[],
  requested: readonly string[] | undefined,
): Promise<readonly string[]> {
  const candidates =
    requested === undefined
      ? listNames(units.filter(({ state }) => !['completed', 'skipped', 'stopped'].includes(state)))
      : resolveNames(requested, units);
  const movable = await listMovable(cluster, candidates);
  const fixed = candidates.filter((unit) => !movable.includes(unit));
  // A cluster that outlives the check may also run units that the user does not want to be hit.
  const isAmbiguous = requested === undefined && !cluster.isTemporary && candidates.length > 1;
  if (isAmbiguous || candidates.length === 0)
    throw createSelectionError('cannot tell which units are the service', units);
  if (movable.length > 0 && (requested !== undefined || fixed.length === 0)) {
    throw new ClusterError(
      'E_CONFIG',
      `a schedule needs fixed targets, but fleet may move ${movable.join(' and ')} to another node`,
      { remedies: ['start the unit from a cloud-config'] },
    );
  }
  return fixed.toSorted();
}

/** Finds where a program of the user may run. A completed unit counts too, because it may have left a container running. */
export async function findUserPrograms(
  cluster: HostCluster,
): Promise<Pick<CheckedService, 'userNodes' | 'userUnits'>> {
  const status = await cluster.status();
  const jobs = listJobNodes(cluster.plan.nodes, status.nodes);
  const nodes = status.nodes.filter(
    ({ name, removed }) => removed !== true && !jobs.includes(name),
  );
  const userUnits = listNames(
    nodes.flatMap((node) => node.userUnits ?? []).filter(({ state }) => state !== 'skipped'),
  );
  // If the node of a fleet unit fails, fleet may move the unit to any other node.
  const hasMovableUnit = (await listMovable(cluster, userUnits)).length > 0;
  const hosts = nodes.filter(
    (node) => hasMovableUnit || userUnits.some((unit) => hasUnit(node, unit)),
  );
  return { userUnits, userNodes: listNames(hosts) };
}

async function listMovable(
  cluster: HostCluster,
  units: readonly string[],
): Promise<readonly string[]> {
  const fleet = cluster.fleet();
  const fleetUnits = await Promise.all(
    units.map((unit) => fleet.unit(unit).catch(() => undefined)),
  );
  return units.filter((_, i) => fleetUnits[i]?.places.length === 1);
}

function resolveNames(names: readonly string[], units: readonly UserUnit[]): readonly string[] {
  const missing = names.find(
    (unit) => !units.some(({ name, state }) => name === withUnitType(unit) && state !== 'skipped'),
  );
  if (missing !== undefined)
    throw createSelectionError(`no node has started the unit "${missing}"`, units);
  return [...new Set(names.map((name) => withUnitType(name)))];
}

function createSelectionError(problem: string, units: readonly UserUnit[]): ClusterError {
  const names = listNames(units).join(', ');
  return new ClusterError('E_CONFIG', `${problem}; your units: ${names || 'none'}`, {
    details: { isStarting: units.some(({ state }) => state === 'starting') },
    remedies: [
      names === ''
        ? 'start the service from a cloud-config'
        : 'name each unit of the service with --unit, or with the option "unit" in a test',
    ],
  });
}

function listHosts(nodes: readonly NodeStatus[], unit: string): readonly string[] {
  return listNames(nodes.filter((node) => hasUnit(node, unit)));
}

function hasUnit({ userUnits = [], service }: NodeStatus, unit: string): boolean {
  return (
    service?.unit === unit ||
    userUnits.some(({ name, state }) => name === unit && state !== 'skipped')
  );
}

function listNames(items: readonly { readonly name: string }[]): readonly string[] {
  return [...new Set(items.map(({ name }) => name))];
}
