// Describes a cluster's health for the headline of `corral status` and of the dashboard. Pure, so
// it also runs in a browser.
import type { FaultRecord } from '@corral/check';
import { describeWriteProblems } from './disks.js';
import { countReachable, countVoters } from './missing-nodes.js';
import { summarizeProblems, summarizeUnconfirmed } from './problems.js';
import {
  isCentral,
  hasConnectedLeader,
  votersOf,
  withExternalVoters,
  writableVoters,
} from './status.js';
import type { ClusterStatus } from './status.js';
import { hasQuorumOnlyWithoutUnstarted } from './unstarted-members.js';
import { affectsOnlyWorkers, describeWorkers } from './workers.js';

type VerdictView = {
  readonly status: ClusterStatus;
  readonly faults: readonly FaultRecord[];
  /** Milliseconds since the epoch. */
  readonly wallTime: number;
};

type Verdict = {
  readonly title:
    | 'HEALTHY'
    | 'DEGRADED'
    | 'SLOW TO ANSWER'
    | 'UNREACHABLE'
    | 'NO QUORUM'
    | 'STOPPED';
  /** The explanation that follows the title. */
  readonly words: string;
};

export function describeVerdict(view: VerdictView): Verdict {
  const { title, words: text } = describeMembers(view);
  const problems = describeWriteProblems(view.status);
  const serviceProblems = [...describeWorkers(view), ...summarizeProblems(view.status)];
  if (problems.length + serviceProblems.length === 0) return { title, words: text };
  if (title === 'NO QUORUM')
    return { title, words: [text, ...problems, ...serviceProblems].join(' · ') };
  // Drop "writes are possible", which would be misleading next to a disk problem or an alarm.
  const membersText = problems.length === 0 ? text : text.replace(/ · writes are possible$/, '');
  return {
    title: 'DEGRADED',
    words: [
      ...problems,
      ...serviceProblems,
      title === 'SLOW TO ANSWER' ? `slow to respond: ${membersText}` : membersText,
    ].join(' · '),
  };
}

function describeMembers(view: VerdictView): Verdict {
  const { status } = view;
  switch (status.state) {
    case 'healthy':
      return describeHealthy(status);
    case 'degraded':
      return describeDegraded(view);
    case 'no-quorum': {
      const { words: reachableText, isEnough, isEnoughWithSlow } = countReachable(view);
      const consequence = isEnough
        ? 'an election is in progress'
        : isEnoughWithSlow
          ? 'there is currently no leader'
          : 'writes are impossible';
      return { title: 'NO QUORUM', words: `${reachableText} · ${consequence}` };
    }
    case 'stopped':
      return { title: 'STOPPED', words: status.name };
    default:
      return status.state satisfies never;
  }
}

/**
 * Describes a healthy cluster, which is one whose voters all work, however few there are. Users may not expect
 * that a healthy cluster of several voters tolerates no failure, so the text then gives the number of voters,
 * as it does for a degraded cluster.
 */
function describeHealthy(status: ClusterStatus): Verdict {
  const { total, noun } = countVoters(status);
  const words =
    status.tolerates === 0 && total > 1
      ? `${total} of ${total} ${noun} · one failure loses quorum (fault tolerance needs 3)`
      : describeTolerance(status);
  return { title: 'HEALTHY', words: [words, ...summarizeUnconfirmed(status)].join(' · ') };
}

/**
 * Says how many voters the cluster can lose. If it can lose none, the text names the nodes that writes depend
 * on.
 */
export function describeTolerance(status: ClusterStatus): string {
  const { tolerates } = status;
  const names = votersOf(withExternalVoters(status)).map(({ name }) => name);
  const { total, noun } = countVoters(status);
  const neededText = tolerates === 0 ? `, since writes need ${names.join(' ')}` : '';
  return `can lose ${tolerates} of ${total} ${noun}${neededText}`;
}

/**
 * Describes a degraded cluster. Members that are merely slow to respond or unreachable are reported as such,
 * not as missing.
 */
function describeDegraded(view: VerdictView): Verdict {
  const { status, faults } = view;
  const members = withExternalVoters(status);
  const { total, noun } = countVoters(status);
  const writable = writableVoters(members).length;
  const servingText = `${writable} of ${total} ${noun}`;
  if (hasQuorumOnlyWithoutUnstarted(status)) {
    const words = `${servingText} · writes work, but real etcd would block them until the new member starts`;
    return { title: 'DEGRADED', words };
  }
  const slow = listSlowNodes(status);
  const unreachable = status.nodes.flatMap((node) =>
    node.unreachable === undefined ? [] : node.name,
  );
  const unresponsive = [...slow, ...unreachable];
  if (unresponsive.length === 0 && writable <= total / 2) {
    const words = hasConnectedLeader(status)
      ? 'writes fail, or are about to'
      : 'the leader cannot reach a majority · writes are impossible';
    return { title: 'DEGRADED', words };
  }
  if (unresponsive.length === 0 && writable === total && affectsOnlyWorkers(view))
    return { title: 'DEGRADED', words: `${servingText} up` };
  if (unresponsive.length === 0) {
    const toleranceText =
      status.tolerates === 0
        ? 'one more failure loses quorum'
        : `can lose ${status.tolerates} more`;
    return { title: 'DEGRADED', words: `${servingText} · ${toleranceText}` };
  }
  const writesText =
    writable > total / 2 ? 'writes are possible' : 'unknown whether writes are possible';
  const responsive = members.filter(
    ({ name, removed }) => !unresponsive.includes(name) && !removed,
  );
  const areOthersHealthy =
    faults.length === 0 &&
    responsive.every((node) => node.state === 'running' && (!isCentral(node) || node.raft));
  if (areOthersHealthy && unreachable.length === 0)
    return { title: 'SLOW TO ANSWER', words: `${slow.join(' ')} · ${writesText}` };
  const words = [
    ...(areOthersHealthy ? [] : [servingText]),
    ...(unreachable.length === 0 ? [] : [`Corral cannot reach ${unreachable.join(' ')}`]),
    ...(slow.length === 0 ? [] : [`slow to respond: ${slow.join(' ')}`]),
    writesText,
  ].join(' · ');
  return { title: areOthersHealthy ? 'UNREACHABLE' : 'DEGRADED', words };
}

export function listSlowNodes({ nodes }: ClusterStatus): readonly string[] {
  return nodes
    .filter((node) => node.slowToAnswer === true && node.unreachable === undefined)
    .map(({ name }) => name);
}
