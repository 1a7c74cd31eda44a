// Prints the result of an action on a cluster: what was done, the current leader and the status.
import { isSettled, nameFlag } from '@corral/cluster';
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { FaultReach, DataReport } from '@corral/check/faults';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { isComposeCluster } from '../render/compose.js';
import { printObject } from '../render/objects.js';
import { renderStatus } from '../render/status.js';
import type { StatusView } from '../render/status.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';

/**
 * How long a command waits for the cluster to settle after an action. Election timeouts are 1 to 2 s, and an
 * isolated leader takes as long to step down.
 */
export const settleTimeoutMs = 5_000;

/**
 * Describes the leader after a fault took down or cut off `lostNode`. The leader can be `lostNode` itself if
 * that node has recovered.
 */
export function describeNewLeader(
  status: ClusterStatus,
  startedAt: number,
  lostNode: string | undefined,
): string {
  const leader = status.nodes.find((node) => node.name === status.leader);
  if (leader === undefined) return ' · no leader observed';
  if (leader.name === lostNode) return ` · ${lostNode} is the leader`;
  const ms = Math.round(performance.now() - startedAt);
  return ` · ${leader.name} is the leader, term ${leader.raft?.term ?? 0}, observed after ${ms} ms`;
}

export async function loadStatusView(
  cluster: Cluster,
  knownStatus?: ClusterStatus,
): Promise<StatusView> {
  const [status, faults] = await Promise.all([knownStatus ?? cluster.status(), cluster.faults()]);
  return { status, faults, wallTime: systemClock.wallTime() };
}

type FaultReport = DataReport & {
  readonly description: string;
  readonly reach?: FaultReach | undefined;
};

/**
 * Fetches the full status if `status` looks healthy or has Compose services, and otherwise returns `status`. A status that was read
 * without units can wrongly look healthy, because only the full status checks the services.
 */
export async function confirmHealth(
  cluster: Cluster,
  status: ClusterStatus,
): Promise<ClusterStatus> {
  return status.state === 'healthy' || isComposeCluster(status)
    ? cluster.status({ fresh: true })
    : status;
}

export async function reportAction(
  cluster: Cluster,
  settledStatus: ClusterStatus,
  action: string | FaultReport,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const { description, reach, losses, unsyncedData, damage }: FaultReport =
    typeof action === 'string' ? { description: action } : action;
  const showsStatus = format !== 'table' || flags.quiet !== true;
  const status = showsStatus ? await confirmHealth(cluster, settledStatus) : settledStatus;
  if (format !== 'table')
    return printObject(context, format, {
      ...status,
      ...(reach && { reach }),
      ...(damage && { damage }),
      ...(losses && { losses, unsyncedData }),
    });
  const reachLine = reach === undefined ? '' : ` reached ${reach.reached.join('; ')}\n`;
  const text = showsStatus ? renderStatus(await loadStatusView(cluster, status), context) : '';
  printOut(context, ` ${description}\n${reachLine}${text}`);
  if (showsStatus && !isSettled(status, undefined)) {
    const command: Remedy = `corral status --watch${nameFlag(cluster.name)}`;
    printErr(context, `the cluster has not settled yet; to watch it: ${command}\n`);
  }
}
