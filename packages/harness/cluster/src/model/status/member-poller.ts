// Queries the etcd member on each node once, with a timeout, to build the cluster's status.
import type { Clock } from '@corral/kit';
import type { RaftStatus, RaisedAlarm, StoreAdapter } from '../store-adapters/store-adapter.js';
import type { Alarm, NodeStatus } from './status.js';
import type { NoResponse } from '../store-adapters/http-probe.js';

export type MemberView = Pick<
  NodeStatus,
  'raft' | 'memberId' | 'slowToAnswer' | 'unreachable' | 'waitsForQuorum'
> & {
  readonly alarms?: readonly RaisedAlarm[];
  readonly disk?: RaftStatus['disk'];
};

/** The view of a node that was not queried, or is not a member. */
export const emptyView: MemberView = { raft: null, memberId: null };

/** The result of one status query, or the reason why a running member cannot be queried. */
export type PollResult = RaftStatus | NoResponse | { readonly unreachable: string };

type MemberQueries = Pick<StoreAdapter, 'getRaftStatus'>;

export class MemberPoller {
  readonly #clock: Clock;
  readonly #store: MemberQueries;
  /** The last status that each member reported, by node name. */
  readonly #lastStatus = new Map<string, RaftStatus>();

  constructor(clock: Clock, store: MemberQueries) {
    this.#clock = clock;
    this.#store = store;
  }

  query(url: string | undefined): Promise<RaftStatus | NoResponse> {
    return url === undefined
      ? Promise.resolve('none')
      : this.#store.getRaftStatus(url, this.#clock);
  }

  /**
   * Converts the results of a poll to each node's status fields. Both maps are keyed by node name. A member
   * that is slow or unreachable is not marked as down. It is still reported as the leader if other members
   * follow it.
   */
  toViews(results: ReadonlyMap<string, PollResult>): ReadonlyMap<string, MemberView> {
    const responses = [...results.values()].flatMap((result) =>
      typeof result === 'string' || 'unreachable' in result ? [] : [result],
    );
    return new Map(
      [...results].map(([node, result]): [string, MemberView] => {
        const last = this.#lastStatus.get(node);
        if (result === 'late') return [node, inferSlowMemberView(last, responses)];
        if (typeof result === 'string') return [node, emptyView];
        if ('unreachable' in result)
          return [node, { ...inferSlowMemberView(last, responses), ...result }];
        this.#lastStatus.set(node, result);
        const { memberId, role, term, commit, applied, learner, waitsForQuorum, alarms, disk } =
          result;
        const learnerField = learner === true ? { learner } : {};
        return [
          node,
          {
            memberId,
            raft: { role, term, commit, applied, ...learnerField },
            ...(waitsForQuorum && { waitsForQuorum }),
            ...(alarms && { alarms }),
            ...(disk && { disk }),
          },
        ];
      }),
    );
  }
}

/**
 * Returns the alarms according to the member with the highest applied index. A partitioned member
 * may still report alarms that have been cleared.
 */
export function collectAlarms(views: ReadonlyMap<string, MemberView>): readonly Alarm[] {
  const [newest] = [...views.values()]
    .filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true)
    .sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0));
  return (newest?.alarms ?? []).map(({ alarm, memberId }) => {
    const [node = null] = [...views].find(([, view]) => view.memberId === memberId) ?? [];
    return { alarm, memberId, node };
  });
}

/**
 * Infers the status of a member that did not respond in time. It counts as the leader if other members follow
 * it, since they only do so while it sends heartbeats. Its last known applied index is kept as a lower bound.
 */
function inferSlowMemberView(
  last: RaftStatus | undefined,
  responses: readonly RaftStatus[],
): MemberView {
  const memberId = last?.memberId ?? null;
  const followers = responses.filter(
    ({ role, leaderId }) => role === 'follower' && leaderId === memberId,
  );
  if (last === undefined || followers.length === 0) {
    return { memberId, raft: null, slowToAnswer: true };
  }
  const term = Math.max(...followers.map((follower) => follower.term));
  const commit = Math.max(last.commit, ...followers.map((follower) => follower.commit));
  return {
    memberId,
    raft: { role: 'leader', term, commit, applied: last.applied },
    slowToAnswer: true,
  };
}
