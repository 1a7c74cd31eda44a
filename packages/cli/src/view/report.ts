// What is said after something was done to a cluster: what it was, who leads now, and the status.
import { isSettled, nameFlag } from '@corral/cluster';
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { printObject } from '../render/objects.js';
import { renderStatus } from '../render/status.js';
import type { StatusView } from '../render/status.js';
import { outputForm } from '../options/forms.js';
import type { CommonOptions } from '../options/forms.js';

/** Election time-outs are 1 to 2 s; a leader that is cut off steps down after as long. */
export const settleMs = 5_000;

/** Names the leader after the loss of `lostNode`, and since when; it may be `lostNode`, which came back. */
export function succession(status: ClusterStatus, begun: number, lost: string | undefined): string {
  const leader = status.nodes.find((node) => node.name === status.leader);
  if (leader === undefined) return ' · no leader observed';
  if (leader.name === lost) return ` · ${lost} is the leader`;
  const ms = Math.round(performance.now() - begun);
  return ` · ${leader.name} is the leader, term ${leader.raft?.term ?? 0}, observed after ${ms} ms`;
}

/** The status with what people want beside it. */
export async function viewOf(cluster: Cluster, known?: ClusterStatus): Promise<StatusView> {
  const [status, faults] = await Promise.all([known ?? cluster.status(), cluster.faults()]);
  return { status, faults, wallTime: systemClock.wallTime() };
}

export async function report(
  cluster: Cluster,
  status: ClusterStatus,
  what: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  if (form !== 'table') return printObject(context, form, status);
  const text = flags.quiet === true ? '' : renderStatus(await viewOf(cluster, status), context);
  show(context, ` ${what}\n${text}`);
  if (flags.quiet !== true && !isSettled(status, undefined)) {
    const command: Remedy = `corral status --watch${nameFlag(cluster.name)}`;
    tell(context, `the cluster has not settled yet; to watch it: ${command}\n`);
  }
}
