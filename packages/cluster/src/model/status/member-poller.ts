// Queries the etcd member on each node once, with a timeout, to build the cluster's status.
import type { Clock } from '@corral/kit';
import type { RaftStatus, RaisedAlarm, StoreAdapter } from '../store-adapters/store-adapter.js';
import type { Alarm, NodeStatus } from './status.js';

export type MemberView = Pick<
  NodeStatus,
  'raft' | 'memberId' | 'slowToAnswer' | 'waitsForQuorum'
> & {
  readonly alarms?: readonly RaisedAlarm[];
  readonly disk?: RaftStatus['disk'];
};

/** The view of a node that was not queried, or is not a member. */
export const emptyView: MemberView = { raft: null, memberId: null };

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

  /**
   * Both maps are keyed by node name. A member that times out is marked as slow, not as down. It is
   * still reported as the leader if other members follow it.
   */
  async query(urls: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, MemberView>> {
    const results = await Promise.all(
      [...urls].map(
        async ([node, url]) => [node, await this.#store.getRaftStatus(url, this.#clock)] as const,
      ),
    );
    const responses = results.flatMap(([, response]) =>
      typeof response === 'string' ? [] : [response],
    );
    return new Map(
      results.map(([node, response]): [string, MemberView] => {
        if (response === 'none') return [node, emptyView];
        const last = this.#lastStatus.get(node);
        if (response === 'late') return [node, inferSlowMemberView(last, responses)];
        this.#lastStatus.set(node, response);
        const { memberId, role, term, commit, applied, learner, waitsForQuorum, alarms, disk } =
          response;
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
 * A member that did not respond in time counts as the leader if others follow it, since that takes
 * frequent heartbeats. Its last known applied index is kept as a lower bound.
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
