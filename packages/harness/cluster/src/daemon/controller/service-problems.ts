// Finds the CoreOS services of a node that do not work, such as fleet or flannel, from the states of their
// units. The user's own units are not checked. Does no I/O.
import { describeMissingV2 } from '@corral/etcd-client';
import { etcdProblemPrefix, isProblemStatus, sharedNetworkReason } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { getUserData } from '../../model/plan/cloud-config.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { NodeUnitInfo } from '../../model/runtime/runtime.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { currentUrls } from '../../model/store-settings/observed-store.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { isCentral } from '../../model/status/status.js';
import type { NodeProblem } from '../../model/status/status.js';

export type ProblemCandidate = NodeProblem & {
  /** Set if the problem may be a temporary effect of a boot, a fault or an election. */
  readonly mayBeTransient?: boolean;
  /** Set if Corral lacks the credentials to check the service, which may well work. */
  readonly isUnconfirmed?: true;
};

type Cluster = Pick<ClusterPlan, 'name' | 'runtime' | 'etcd'>;

const locksmithUnit = 'locksmithd.service';
const dockerUnit = 'docker.service';
const v2Services = ['fleet.service', locksmithUnit, 'flanneld.service'];
const coreosServices = [...v2Services, 'update-engine.service', dockerUnit];

/**
 * Returns the problems of a node's CoreOS services. `units` is empty if the runtime did not read them. The
 * etcd unit of a member is skipped, because its Raft status is checked instead.
 */
export function findServiceProblems(
  cluster: Cluster,
  node: NodePlan,
  units: readonly NodeUnitInfo[],
): readonly ProblemCandidate[] {
  if (units.length === 0) return [];
  const services = isCentral(node) ? coreosServices : [storeUnit, ...coreosServices];
  return services.flatMap((service) => {
    const unit = units.find(({ name }) => name === service);
    const problem = findUnitProblem(cluster, node, service, unit);
    if (problem === undefined) return [];
    const limit = findKnownLimitation(cluster, problem, unit);
    return [limit === undefined ? problem : { service, cause: limit, isLimit: true }];
  });
}

export function unitLogsCommand(cluster: string, node: string, unit: string): Remedy {
  return `corral logs ${node}${nameFlag(cluster)} --unit ${unit}`;
}

export function startUnitCommand(cluster: string, node: string, unit: string): Remedy {
  return `corral exec ${node}${nameFlag(cluster)} -- systemctl restart ${unit}`;
}

/**
 * Returns the problem of one service, if any. systemd may forget a unit that has stopped, so a missing `unit`
 * counts as inactive.
 */
function findUnitProblem(
  cluster: Cluster,
  node: NodePlan,
  service: string,
  unit: NodeUnitInfo | undefined,
): ProblemCandidate | undefined {
  const { state = 'inactive', detail, reason = '' } = unit ?? {};
  const withLogs = (cause: string, mayBeTransient = reason.includes(etcdProblemPrefix)) => ({
    service,
    cause,
    remedy: unitLogsCommand(cluster.name, node.name, service),
    mayBeTransient,
  });
  if (state === 'failed' || detail === 'restarting') return withLogs(`failed: ${reason}`);
  if (isProblemStatus(reason) && ['active', 'activating'].includes(state)) return withLogs(reason);
  if (state === 'activating')
    return withLogs(`has not finished starting${reason === '' ? '' : `: ${reason}`}`, true);
  if (!isStartedAtBoot(node, service)) return undefined;
  const isMasked = reason === 'it is masked';
  // Report a skipped unit only on a process node. In a container, a unit is skipped only because of a
  // condition that its author has set.
  if (state === 'skipped' && !isMasked)
    return cluster.runtime === 'process' ? withLogs(`cannot run: ${reason}`) : undefined;
  const isStopped = ['inactive', 'deactivating', 'skipped'].includes(state) && detail !== 'done';
  return isStopped
    ? { service, cause: 'is stopped', remedy: startUnitCommand(cluster.name, node.name, service) }
    : undefined;
}

/** Returns the cause to show, if the problem is a documented limit of the runtime or of the chosen etcd. */
function findKnownLimitation(
  { runtime, etcd }: Cluster,
  { service, cause }: NodeProblem,
  unit: NodeUnitInfo | undefined,
): string | undefined {
  if (runtime === 'process') {
    if (cause.startsWith('cannot run') && unit?.state === 'skipped') return cause;
    if (cause.includes(sharedNetworkReason)) return cause;
    if (service === dockerUnit) return 'cannot run: process nodes have no container engine';
  }
  const [major = 0, minor = 0] = etcd?.version.split('.').map(Number) ?? [];
  const lacksV2 = etcd !== undefined && (major > 3 || minor > 5);
  return lacksV2 && v2Services.includes(service)
    ? `cannot work: ${describeMissingV2(etcd.version)}`
    : undefined;
}

function isStartedAtBoot(node: NodePlan, service: string): boolean {
  const data = getUserData(node);
  if (data.kind !== 'cloud-config') return false;
  const entries = data.config.units.filter(({ name }) => name === service);
  const command = entries.findLast((entry) => /start$|^stop$/.test(entry.command))?.command;
  if (command === 'stop' || entries.some(({ mask }) => mask)) return false;
  if (service === storeUnit) return currentUrls(node).client.length > 0;
  const isRequested = command !== undefined;
  if (service !== locksmithUnit) return isRequested;
  // Do not expect locksmithd to run if the reboot strategy is "off", because it then exits at once. Search
  // the whole cloud-config, because a file or a drop-in can also set the strategy.
  if (/reboot.strategy\W+(off|false)/i.test(node.cloudConfig.text)) return false;
  return isRequested || data.config.update.has('reboot_strategy');
}
