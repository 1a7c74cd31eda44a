// Tracks the current leader, when it was elected, and how long the cluster has been without one.
// Used to explain timeouts, for statistics, and to speed up the first election.
import type { Clock, Logger } from '@corral/kit';
import type { NodeId, SoftState } from '@corral/raft';
import { compareIds } from '../common/ids.js';

export class LeaderTracker {
  readonly #self: NodeId;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #softState: SoftState;
  /** When the current leader became known, in monotonic milliseconds. */
  leaderSince: number | undefined;
  /** `leaderSince` as wall-clock time, for display. */
  leaderSinceWallTime: number | undefined;
  /** When the leaderless period started, in monotonic milliseconds. Undefined while there is a leader. */
  leaderlessSince: number | undefined;
  changeCount = 0;

  constructor(options: { self: NodeId; clock: Clock; logger: Logger; soft: SoftState }) {
    this.#self = options.self;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#softState = options.soft;
    this.leaderlessSince = options.clock.now();
  }

  get hasSeenLeader(): boolean {
    return this.changeCount > 0;
  }

  /** Whether `record` has already been called with this leader and term. */
  isRecorded({ leader, term }: Pick<SoftState, 'leader' | 'term'>): boolean {
    return leader === this.#softState.leader && term === this.#softState.term;
  }

  /**
   * Records the core's new soft state, and returns whether a leader was lost, elected, or both.
   * Returns undefined if neither the leader nor the term changed.
   */
  record(soft: SoftState): { readonly lost: boolean; readonly elected: boolean } | undefined {
    const previous = this.#softState;
    this.#softState = soft;
    const lostLeader = soft.leader === undefined ? previous.leader : undefined;
    if (lostLeader !== undefined)
      this.#logger.info('lost leader', { term: soft.term, leader: lostLeader });
    if (soft.vote !== previous.vote || soft.term !== previous.term) this.#logVote(soft);
    if (soft.leader === previous.leader && soft.term === previous.term) return undefined;
    if (soft.leader === undefined) {
      this.leaderlessSince ??= this.#clock.now();
      return { lost: previous.leader !== undefined, elected: false };
    }
    this.leaderlessSince = undefined;
    this.leaderSince = this.#clock.now();
    this.leaderSinceWallTime = this.#clock.wallTime();
    this.changeCount += 1;
    this.#logger.info('leader elected', {
      term: soft.term,
      leader: soft.leader,
      role: soft.role,
    });
    return { lost: previous.leader !== undefined, elected: true };
  }

  #logVote({ term, vote }: SoftState): void {
    if (vote === undefined) return;
    if (vote === this.#self) this.#logger.info('stands for election', { term });
    else this.#logger.info('votes', { term, candidate: vote });
  }
}

/**
 * Whether this member should campaign now, which saves a newly started cluster one election
 * timeout. True if a quorum is connected and this member has the lowest ID among the connected
 * voters. The campaign starts with a pre-vote, so it cannot disrupt an existing leader.
 */
export function shouldCampaignFirst(
  self: NodeId,
  voters: Iterable<NodeId>,
  connected: (id: NodeId) => boolean,
): boolean {
  const ids = [...voters].sort(compareIds);
  const reachable = ids.filter((id) => id === self || connected(id));
  return reachable[0] === self && reachable.length > ids.length / 2;
}
