// The verdict over a cluster in words, as `corral status` and the dashboard begin. Pure, also for pages in a browser.
import type { FaultRecord } from '@corral/trials';
import { describeAlarms } from './alarms.js';
import { countReachable, countVoters } from './missing.js';
import { hasQuorum, servingOf, votersOf, withOthers } from './status.js';
import type { ClusterStatus } from './status.js';

export type VerdictView = {
  readonly status: ClusterStatus;
  /** In force now. */
  readonly faults: readonly FaultRecord[];
  /** Milliseconds since the epoch. */
  readonly wallTime: number;
};

export type Verdict = {
  readonly title: 'HEALTHY' | 'DEGRADED' | 'SLOW TO ANSWER' | 'NO QUORUM' | 'STOPPED';
  readonly words: string;
};

export function describeVerdict(view: VerdictView): Verdict {
  const { title, words } = describeMembers(view);
  const alarms = describeAlarms(view.status);
  if (alarms.length === 0) return { title, words };
  if (title === 'NO QUORUM') return { title, words: [words, ...alarms].join(' · ') };
  // That the members could write is of no use to anybody now.
  const members = words.replace(/ · writes are possible$/, '');
  return {
    title: 'DEGRADED',
    words: [...alarms, title === 'SLOW TO ANSWER' ? `slow to respond: ${members}` : members].join(
      ' · ',
    ),
  };
}

function describeMembers(view: VerdictView): Verdict {
  const { status } = view;
  switch (status.state) {
    case 'healthy':
      return { title: 'HEALTHY', words: toleranceOf(status) };
    case 'degraded':
      return describeDegraded(view);
    case 'no-quorum': {
      const { words, isEnough, isEnoughWithSlow } = countReachable(view);
      const why = isEnough
        ? 'an election is in progress'
        : isEnoughWithSlow
          ? 'there is currently no leader'
          : 'writes are impossible';
      return { title: 'NO QUORUM', words: `${words} · ${why}` };
    }
    case 'stopped':
      return { title: 'STOPPED', words: status.name };
    default:
      return status.state satisfies never;
  }
}

/** Says how many losses a healthy cluster bears, and which nodes must not be lost at all. */
export function toleranceOf(status: ClusterStatus): string {
  const { tolerates } = status;
  const names = votersOf(withOthers(status)).map(({ name }) => name);
  const { total, noun } = countVoters(status);
  const needed = tolerates === 0 ? `, since writes need ${names.join(' ')}` : '';
  return `can lose ${tolerates} of ${total} ${noun}${needed}`;
}

/** Members that are only slow to answer are not called missing; only what was seen is claimed. */
function describeDegraded({ status, faults }: VerdictView): Verdict {
  const members = withOthers(status);
  const { total, noun } = countVoters(status);
  const up = `${votersOf(servingOf(members)).length} of ${total} ${noun}`;
  const slow = slowOf(status);
  if (slow.length === 0) {
    const left =
      status.tolerates === 0
        ? 'one more failure loses quorum'
        : `can lose ${status.tolerates} more`;
    return { title: 'DEGRADED', words: `${up} · ${left}` };
  }
  const writes = hasQuorum(members) ? 'writes are possible' : 'unknown whether writes are possible';
  const others = members.filter(({ name }) => !slow.includes(name));
  const isAllElse =
    faults.length === 0 &&
    others.every(({ role, state, raft }) => state === 'running' && (role === 'worker' || raft));
  return isAllElse
    ? { title: 'SLOW TO ANSWER', words: `${slow.join(' ')} · ${writes}` }
    : { title: 'DEGRADED', words: `${up} · slow to respond: ${slow.join(' ')} · ${writes}` };
}

/** Nodes whose stores did not answer in time when they were asked. */
export function slowOf({ nodes }: ClusterStatus): readonly string[] {
  return nodes.filter((node) => node.slowToAnswer === true).map(({ name }) => name);
}
