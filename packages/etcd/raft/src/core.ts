// The state of one member and its transitions between roles. Message handling for each role is in
// follower.ts, election.ts and leader.ts. The public interface is in node.ts.
import { defaultConfig } from './config.js';
import type { RaftConfig } from './config.js';
import { invariant } from './errors.js';
import { Log, entryBytes } from './log.js';
import type {
  Entry,
  Index,
  MembershipChange,
  Message,
  NodeId,
  Recovered,
  SnapshotMeta,
  Term,
} from './messages.js';
import { Progress } from './progress.js';
import { ReadIndex } from './read-index.js';
import type { FailedRead, ReadState, Role, WakeRequest } from './ready.js';

const noData = new Uint8Array(0);

/**
 * State of a fast election, which does not wait for the election timeout. One starts when the
 * leader's process is known to be gone, or when connectivity returns during a stalled pre-vote.
 */
type FastElection = {
  attemptsLeft: number;
  /** This member's position among the remaining voters, sorted by ID. Lower ranks campaign first. */
  readonly rank: number;
  /** The leader whose process is gone. Undefined if restored connectivity triggered the election. */
  readonly lostLeader: NodeId | undefined;
  /** True if this member has voted for another candidate, which may be about to become leader. */
  awaitsWinner: boolean;
};

/** The kind of vote being requested. `transfer` means that the election is part of a leadership transfer. */
export type ElectionRound = { readonly preVote: boolean; readonly transfer: boolean };

export class Core {
  readonly config: RaftConfig;
  readonly log: Log;
  role: Role = 'follower';
  term: Term;
  vote: NodeId | undefined;
  leader: NodeId | undefined = undefined;
  commit: Index;
  /** The highest index that a Ready has passed to the host to apply. */
  applied: Index;
  voters: Set<NodeId>;
  /** Learners receive the log like voters, but do not count toward a quorum. */
  learners: Set<NodeId>;

  electionElapsed = 0;
  electionTimeout = 0;
  votes = new Map<NodeId, boolean>();
  electionRound: ElectionRound = { preVote: false, transfer: false };
  fastElection: FastElection | undefined = undefined;
  wakeToken = 0;
  /**
   * The term in which this member, as the only voter, has voted for itself and is waiting for the
   * vote to be persisted.
   */
  soloElectionTerm: Term | undefined = undefined;
  /** True if this follower has replied to an append. Reset on every tick and on every new connection. */
  hasRepliedToAppend = false;

  // Leader-only state.
  heartbeatElapsed = 0;
  readonly progress = new Map<NodeId, Progress>();
  readonly reads = new ReadIndex();
  uncommittedBytes = 0;
  /** Index of the pending membership change. It stays set until a Ready passes the entry to the host to apply. */
  pendingChange: Index | undefined = undefined;
  transferee: NodeId | undefined = undefined;
  transferElapsed = 0;
  /** True once this leader's own removal is committed. The leader notifies the other members, then steps down. */
  isRemovalCommitted = false;
  /** The heartbeat round that announces this leader's removal. */
  removalRound: number | undefined = undefined;
  /** Ticks since this leader's removal was committed. */
  removalElapsed = 0;
  /**
   * Maps each removed member that has not been notified yet to the index of its committed removal.
   * The member is notified once it has that entry.
   */
  readonly unannouncedRemovals = new Map<NodeId, Index>();
  /** True if the next Ready must send updates to the followers. */
  broadcastDue = false;
  /**
   * The commit index whose broadcast is delayed. When the wake timer fires, it is sent to any
   * follower that has not received it.
   */
  delayedCommitIndex: Index | undefined = undefined;

  // Effects to return in the next Ready.
  outbox: Message[] = [];
  /** Messages that may be sent only after all state from this and earlier Readys is durable. */
  outboxAfterSave: Message[] = [];
  confirmedReads: ReadState[] = [];
  failedReads: FailedRead[] = [];
  wake: WakeRequest | undefined = undefined;
  snapshotToInstall: SnapshotMeta | undefined = undefined;
  /**
   * Indexes of committed membership entries. Each stays here until a commit index that covers it is
   * durable on this member.
   */
  unsavedChanges: Index[] = [];
  /** Number of invalid messages dropped. */
  dropped = 0;

  constructor(config: RaftConfig, recovered: Recovered) {
    this.config = { ...defaultConfig, ...config };
    const { hardState, snapshot, entries } = recovered;
    this.log = new Log(snapshot, entries);
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.applied = snapshot?.index ?? 0;
    this.commit = Math.max(hardState.commit, this.applied);
    invariant(
      this.commit <= this.log.lastIndex,
      `the commit index ${this.commit} is beyond the log, which ends at ${this.log.lastIndex}: ` +
        'entries have been lost',
    );
    this.voters = new Set(snapshot?.voters ?? []);
    this.learners = new Set(snapshot?.learners ?? []);
    for (let i = this.applied + 1; i <= this.commit; i += 1) {
      const change = this.log.at(i)?.change;
      if (change !== undefined) this.#applyMembershipChange(change, i);
    }
    this.resetElectionTimer();
  }

  get id(): NodeId {
    return this.config.id;
  }

  get isVoter(): boolean {
    return this.voters.has(this.config.id);
  }

  /** True if this member has heard from a leader within the minimum election timeout. */
  get inLease(): boolean {
    if (!this.config.checkQuorum && !this.config.preVote) return false;
    return this.leader !== undefined && this.electionElapsed < this.config.electionTicks;
  }

  get hasEffects(): boolean {
    return (
      this.outbox.length > 0 ||
      this.outboxAfterSave.length > 0 ||
      this.snapshotToInstall !== undefined ||
      this.confirmedReads.length > 0 ||
      this.failedReads.length > 0 ||
      this.wake !== undefined
    );
  }

  clearEffects(): void {
    this.outbox = [];
    this.outboxAfterSave = [];
    this.confirmedReads = [];
    this.failedReads = [];
    this.wake = undefined;
    this.snapshotToInstall = undefined;
  }

  resetElectionTimer(): void {
    const { electionTicks, random } = this.config;
    this.electionElapsed = 0;
    this.electionTimeout = electionTicks + Math.floor(random.next() * electionTicks);
  }

  becomeFollower(term: Term, leader: NodeId | undefined): void {
    this.#leaveRole();
    if (term > this.term) {
      this.term = term;
      this.vote = undefined;
    }
    this.role = 'follower';
    this.leader = leader;
    if (leader !== undefined) this.fastElection = undefined;
    this.resetElectionTimer();
  }

  becomePreCandidate(): void {
    this.#leaveRole();
    this.role = 'preCandidate';
    this.leader = undefined;
    this.resetElectionTimer();
  }

  becomeCandidate(): void {
    this.#leaveRole();
    this.role = 'candidate';
    this.leader = undefined;
    this.term += 1;
    this.vote = this.id;
    this.resetElectionTimer();
  }

  becomeLeader(): void {
    this.role = 'leader';
    this.leader = this.id;
    this.fastElection = undefined;
    this.resetElectionTimer();
    this.removalRound = undefined;
    this.removalElapsed = 0;
    this.delayedCommitIndex = undefined;
    this.uncommittedBytes = 0;
    for (let i = this.applied + 1; i <= this.log.lastIndex; i += 1) {
      const entry = this.log.at(i);
      if (i > this.commit) this.uncommittedBytes += entryBytes(entry);
      if (entry?.kind === 'membership') this.pendingChange = i;
    }
    for (const member of [...this.voters, ...this.learners]) this.addProgress(member);
    // Append an empty entry, because entries from earlier terms can be committed only by committing an entry
    // from the current term (5.4.2).
    this.append('empty', noData, undefined);
  }

  addProgress(node: NodeId): void {
    if (node === this.id) return;
    const { maxInflightMessages: messages, maxInflightBytes: bytes } = this.config;
    const progress = new Progress(this.log.lastIndex + 1, { messages, bytes });
    // Start out as active, so that CheckQuorum does not depose a new leader before the followers
    // have had time to reply.
    progress.recentlyActive = true;
    this.progress.set(node, progress);
  }

  append(kind: Entry['kind'], data: Uint8Array, change: MembershipChange | undefined): Entry {
    const entry = { index: this.log.lastIndex + 1, term: this.term, kind, data, change };
    this.log.push(entry);
    this.uncommittedBytes += entryBytes(entry);
    this.broadcastDue = true;
    return entry;
  }

  /** Advances the commit index. Newly committed membership changes take effect immediately. */
  advanceCommit(index: Index): void {
    invariant(
      index <= this.log.lastIndex,
      `entry ${index} is committed but this log ends at ${this.log.lastIndex}: entries that this ` +
        'member had acknowledged are gone',
    );
    if (index <= this.commit) return;
    const from = this.commit + 1;
    this.commit = index;
    for (let i = from; i <= index; i += 1) {
      const entry = this.log.at(i);
      if (this.role === 'leader') this.uncommittedBytes -= entryBytes(entry);
      if (entry?.change !== undefined) {
        this.#applyMembershipChange(entry.change, i);
        this.unsavedChanges.push(i);
      }
    }
    this.broadcastDue = true;
  }

  /** Queues a message that does not depend on unsaved state, so the host can send it immediately. */
  send(message: Message): void {
    this.outbox.push(message);
  }

  /**
   * Queues a message to send once the current term, vote and log are durable. Consecutive
   * acknowledgments in the same term are merged into the one with the highest index, because an
   * acknowledgment stays valid for the whole term.
   */
  sendAfterSave(message: Message): void {
    const last = this.outboxAfterSave.at(-1);
    const canMerge =
      message.kind === 'appendReply' &&
      message.accepted &&
      last?.kind === 'appendReply' &&
      last.accepted &&
      last.term === message.term;
    if (!canMerge) this.outboxAfterSave.push(message);
    else if (message.index > last.index) this.outboxAfterSave.splice(-1, 1, message);
  }

  /**
   * Notifies a removed member that its removal is committed, once the member has the entry. `match`
   * is the member's match index.
   * The member may shut down when notified, so the message waits until the commit is durable on
   * this leader. Otherwise the leader of a two-voter cluster could restart with the old membership,
   * and wait forever for the removed member's vote.
   */
  announceRemoval(to: NodeId, match: Index): void {
    const removalIndex = this.unannouncedRemovals.get(to);
    if (removalIndex === undefined || match < removalIndex || to === this.id) return;
    this.unannouncedRemovals.delete(to);
    const commit = Math.min(this.commit, match);
    const { id: from, term } = this;
    this.sendAfterSave({ kind: 'heartbeat', from, to, term, commit, readRound: 0 });
  }

  requestWake(afterMs: number): void {
    this.wakeToken += 1;
    this.wake = { afterMs, token: this.wakeToken };
  }

  #leaveRole(): void {
    if (this.role === 'leader') {
      this.failedReads.push(...this.reads.failAll());
      this.progress.clear();
      this.transferee = undefined;
      this.pendingChange = undefined;
      this.isRemovalCommitted = false;
    }
    this.votes = new Map();
  }

  #applyMembershipChange({ kind, node }: MembershipChange, index: Index): void {
    const isLeader = this.role === 'leader';
    if (kind === 'add' || (kind === 'addLearner' && !this.voters.has(node))) {
      if (kind === 'add') this.learners.delete(node);
      (kind === 'add' ? this.voters : this.learners).add(node);
      if (isLeader && !this.progress.has(node)) this.addProgress(node);
    } else if (kind === 'remove') {
      this.voters.delete(node);
      this.learners.delete(node);
      if (!isLeader) return;
      this.unannouncedRemovals.set(node, index);
      this.announceRemoval(node, this.progress.get(node)?.match ?? 0);
      this.progress.delete(node);
      if (node === this.transferee) this.transferee = undefined;
      if (node === this.id) this.isRemovalCommitted = true;
    }
  }
}
