// Describes each node's condition in a word or two, and the cluster's health as a headline. Pure.
import { alarmNames, describeVerdict, explainAbsent } from '@corral/cluster/status';
import type { ClusterStatus, NodeStatus } from '@corral/cluster';
import type { Standing } from '../../server/wire.js';
import { faultTitle, listed } from '@corral/cluster/words';

export type Condition =
  | 'well'
  | 'killed'
  | 'paused'
  | 'stopped'
  | 'cut off'
  | 'slow to respond'
  /** The member has not had quorum since it started, and does not serve clients. */
  | 'waiting'
  /** The node is running but does not respond. */
  | 'unresponsive';

/** Returns the condition of each unhealthy node. Healthy nodes are omitted. */
export function conditionsOf(
  { status, faults }: Standing,
  wallTime: number,
): ReadonlyMap<string, Condition> {
  const absent = new Map(
    explainAbsent({ status, faults, wallTime }).map(({ node, why }) => [node, why]),
  );
  return new Map(
    status.nodes.flatMap((node): (readonly [string, Condition])[] => {
      const condition = conditionOf(node, absent.get(node.name));
      return condition === 'well' ? [] : [[node.name, condition]];
    }),
  );
}

function conditionOf(
  { state, slowToAnswer, waitsForQuorum, faults }: NodeStatus,
  why: string | undefined,
): Condition {
  if (state !== 'running') return state;
  // The node itself is healthy. The `no-leader` fault keeps all members from voting.
  if (faults.includes('no-leader')) return 'well';
  if (why?.startsWith('cut off') === true) return 'cut off';
  if (slowToAnswer === true) return 'slow to respond';
  if (waitsForQuorum === true) return 'waiting';
  return why === undefined ? 'well' : 'unresponsive';
}

export type Headline = {
  readonly title: string;
  /** The text that follows `title`, such as ", can lose 1" or ": n2 killed". */
  readonly rest: string;
  /** The explanation that `corral status` prints. Empty if the title and `suffix` say everything. */
  readonly words: string;
};

const titles = {
  HEALTHY: 'Healthy',
  DEGRADED: 'Degraded',
  'SLOW TO ANSWER': 'Slow to respond',
  'NO QUORUM': 'No quorum',
  STOPPED: 'Stopped',
} as const;

/** The number of reasons that fit in a headline. */
const reasonsMax = 3;

export function headlineOf(standing: Standing, wallTime: number): Headline {
  const { status, faults } = standing;
  const { title, words } = describeVerdict({ status, faults, wallTime });
  if (title === 'HEALTHY') return { title: titles[title], rest: `, ${words}`, words: '' };
  if (title === 'STOPPED') return { title: titles[title], rest: '', words: '' };
  return { title: titles[title], rest: restOf(standing, title, wallTime), words };
}

function restOf(standing: Standing, title: keyof typeof titles, wallTime: number): string {
  const conditions = [...conditionsOf(standing, wallTime)];
  if (title === 'SLOW TO ANSWER') return `: ${listed(conditions.map(([name]) => name))}`;
  const ofNodes =
    conditions.length > 0
      ? conditions.map(([name, condition]) => `${name} ${condition}`)
      : standing.faults.map(({ spec }) => faultTitle(spec));
  const reasons = [...alarmNames(standing.status).map((name) => `alarm ${name}`), ...ofNodes];
  const more = reasons.length - reasonsMax;
  const shown = [...reasons.slice(0, reasonsMax), ...(more > 0 ? [`${more} more`] : [])];
  return shown.length === 0 ? '' : `: ${shown.join(', ')}`;
}

/** Returns a role such as "leader", "follower", "candidate", "learner" or "worker". */
export function roleOf({ role, raft }: ClusterStatus['nodes'][number]): string {
  if (role === 'worker') return 'worker';
  if (raft === null) return 'central node';
  if (raft.learner === true) return 'learner';
  return raft.role;
}
