// Describes each node's condition in a word or two, and the cluster's health as a headline. Does no I/O.
import {
  alarmNames,
  countReachable,
  describeVerdict,
  explainAbsent,
  explainMissing,
  hasProblem,
  isCentral,
  isUnchecked,
} from '@corral/cluster/status';
import type { ClusterStatus, DiskProblem, NodeStatus } from '@corral/cluster';
import type { StatusResponse } from '../../server/api-types.js';
import { formatFaultLabel, formatList } from '@corral/cluster/events';

export type Condition =
  | 'well'
  | 'killed'
  | 'paused'
  | 'stopped'
  /** The node's member was removed from the member list. */
  | 'removed'
  | `disk ${DiskProblem['problem']}`
  | 'cut off'
  | 'slow to respond'
  /** The node is running, but Corral cannot query it. */
  | 'unreachable'
  /** One of the node's health checks could not run. */
  | 'unchecked'
  /** One of the node's stack services does not work. */
  | 'impaired'
  /** The node's etcd cannot start. */
  | 'damaged'
  /** The member has not had quorum since it started, and does not serve clients. */
  | 'waiting'
  /** The node is running but does not respond. */
  | 'unresponsive';

/** Healthy nodes are omitted from the result. */
export function findNodeConditions(
  { status, faults }: StatusResponse,
  wallTime: number,
): ReadonlyMap<string, Condition> {
  const view = { status, faults, wallTime };
  const absenceReasons = new Map(
    explainAbsent(view).map(({ node, why: absenceReason }) => [node, absenceReason]),
  );
  const splitReason = [...absenceReasons.values()].find((reason) => reason.startsWith('cut off'));
  // If no side of a partition has a majority, the largest side is as cut off as the others.
  if (splitReason !== undefined && !countReachable(view).isEnoughWithSlow)
    for (const name of explainMissing(view).reachable) absenceReasons.set(name, splitReason);
  return new Map(
    status.nodes.flatMap((node): (readonly [string, Condition])[] => {
      const condition = classifyNode(node, absenceReasons.get(node.name));
      return condition === 'well' ? [] : [[node.name, condition]];
    }),
  );
}

function classifyNode(node: NodeStatus, absenceReason: string | undefined): Condition {
  const { state, slowToAnswer, unreachable, waitsForQuorum, faults, removed, disk } = node;
  if (removed === true) return hasProblem(node) ? 'impaired' : 'removed';
  if (state !== 'running') return state;
  if (node.damage !== undefined) return 'damaged';
  if (disk !== undefined) return `disk ${disk.problem}`;
  // Show the node as healthy during a `no-leader` fault, which only stops the members from voting.
  if (faults.includes('no-leader')) return 'well';
  if (absenceReason?.startsWith('cut off') === true) return 'cut off';
  if (unreachable !== undefined) return 'unreachable';
  if (slowToAnswer === true) return 'slow to respond';
  if (waitsForQuorum === true) return 'waiting';
  if (absenceReason !== undefined) return 'unresponsive';
  if (isUnchecked(node)) return 'unchecked';
  return hasProblem(node) ? 'impaired' : 'well';
}

type Headline = {
  readonly title: string;
  /** The text that follows `title`, such as ", can lose 1" or ": n2 killed". */
  readonly suffix: string;
  /** The explanation that `corral status` prints. Empty for a healthy or stopped cluster. */
  readonly explanation: string;
};

const titles = {
  HEALTHY: 'Healthy',
  DEGRADED: 'Degraded',
  'SLOW TO ANSWER': 'Slow to respond',
  UNREACHABLE: 'Unreachable',
  'NO QUORUM': 'No quorum',
  STOPPED: 'Stopped',
} as const;

const reasonsMax = 3;

export function buildHeadline(cluster: StatusResponse, wallTime: number): Headline {
  const { status, faults } = cluster;
  const { title, words: description } = describeVerdict({ status, faults, wallTime });
  if (title === 'HEALTHY')
    return { title: titles[title], suffix: `, ${description}`, explanation: '' };
  if (title === 'STOPPED') return { title: titles[title], suffix: '', explanation: '' };
  return {
    title: titles[title],
    suffix: formatSuffix(cluster, title, wallTime),
    explanation: description,
  };
}

function formatSuffix(
  cluster: StatusResponse,
  title: keyof typeof titles,
  wallTime: number,
): string {
  const conditions = [...findNodeConditions(cluster, wallTime)].filter(
    ([, condition]) => condition !== 'removed',
  );
  if (title === 'SLOW TO ANSWER' || title === 'UNREACHABLE')
    return `: ${formatList(conditions.map(([name]) => name))}`;
  const nodeReasons =
    conditions.length > 0
      ? conditions.map(([name, condition]) => `${name} ${condition}`)
      : cluster.faults.map(({ spec }) => formatFaultLabel(spec));
  const memberReasons = (cluster.status.otherMembers ?? [])
    .filter(({ raft, learner }) => raft === null && learner !== true)
    .map(({ id, name }) => (name === '' ? `member ${id} not started` : `${name} unresponsive`));
  const reasons = [
    ...alarmNames(cluster.status).map((name) => `alarm ${name}`),
    ...nodeReasons,
    ...memberReasons,
  ];
  const omittedCount = reasons.length - reasonsMax;
  const visibleReasons = [
    ...reasons.slice(0, reasonsMax),
    ...(omittedCount > 0 ? [`${omittedCount} more`] : []),
  ];
  return visibleReasons.length === 0 ? '' : `: ${visibleReasons.join(', ')}`;
}

export function describeRole(node: ClusterStatus['nodes'][number]): string {
  const { raft, learner } = node;
  if (!isCentral(node)) return 'worker';
  if (raft === null) return learner === true ? 'learner' : 'central node';
  if (raft.learner === true) return 'learner';
  return raft.role;
}
