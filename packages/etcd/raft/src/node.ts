// `RaftNode` is the public interface of the core. Inputs are method calls, and effects are returned
// as one value (see ready.ts). All methods are synchronous, so calls never interleave.
import { validateConfig } from './config.js';
import type { RaftConfig } from './config.js';
import { Core } from './core.js';
import * as election from './election.js';
import { onAppend, onHeartbeat, onSnapshot } from './follower.js';
import * as leadership from './leader.js';
import { entryBytes } from './log.js';
import type {
  Entry,
  HardState,
  Index,
  MembershipChange,
  Message,
  NodeId,
  Recovered,
  SnapshotMeta,
  Term,
} from './messages.js';
import { isWellFormed } from './message-validation.js';
import type { AcceptedProposal, Ready, Rejection, Role, SoftState, Status } from './ready.js';

/** A Ready that the host is still persisting, with the log position and state that it will make durable. */
type UnsavedReady = {
  readonly number: number;
  /** The last log index in this Ready. Lowered if a later Ready overwrites some of its entries. */
  index: Index;
  readonly commit: Index;
  readonly term: Term;
};

const noMessages: readonly never[] = [];

export class RaftNode {
  readonly #core: Core;
  #readyNumber = 0;
  /** Readys that are still being persisted, oldest first. */
  #unsaved: UnsavedReady[] = [];
  #softState: SoftState;
  #hardState: HardState;

  /**
   * Throws a `RaftError`: E_RAFT_CONFIG for an invalid config, or E_RAFT_INVARIANT if the recovered
   * state is inconsistent.
   */
  constructor(config: RaftConfig, recovered: Recovered) {
    validateConfig(config);
    this.#core = new Core(config, recovered);
    const { term, vote, commit, role, leader } = this.#core;
    this.#hardState = { term, vote, commit };
    this.#softState = { role, term, vote, leader };
  }

  get term(): Term {
    return this.#core.term;
  }

  get lastIndex(): Index {
    return this.#core.log.lastIndex;
  }

  /** The term of the last log entry, or 0 if the log is empty. */
  get lastTerm(): Term {
    return this.#core.log.lastTerm;
  }

  /** The term of the last committed entry, and the first index at which the log is known to have that term. */
  get committedTerm(): { readonly term: Term; readonly firstIndex: Index } | undefined {
    const { log, commit } = this.#core;
    const term = log.term(commit);
    if (term === undefined) return undefined;
    let [low, high] = [log.firstIndex, commit];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (log.term(middle) === term) high = middle;
      else low = middle + 1;
    }
    return { term, firstIndex: high };
  }

  get role(): Role {
    return this.#core.role;
  }

  get leader(): NodeId | undefined {
    return this.#core.leader;
  }

  /** True if this member has heard from a leader recently, and therefore ignores other candidates. */
  get inLease(): boolean {
    return this.#core.inLease;
  }

  get commit(): Index {
    return this.#core.commit;
  }

  get voters(): ReadonlySet<NodeId> {
    return this.#core.voters;
  }

  /** Members that receive the log but do not vote. */
  get learners(): ReadonlySet<NodeId> {
    return this.#core.learners;
  }

  /** Number of invalid messages dropped. */
  get dropped(): number {
    return this.#core.dropped;
  }

  tick(): void {
    if (this.#core.role === 'leader') leadership.tickLeader(this.#core);
    else election.tickElection(this.#core);
  }

  /**
   * Processes a message from a peer. Malformed or misaddressed messages are dropped and counted.
   * Throws an E_RAFT_INVARIANT `RaftError` only if the message proves that this member has lost
   * entries that it had acknowledged.
   */
  step(message: Message): void {
    const core = this.#core;
    if (message.to !== core.id || message.from === core.id || !isWellFormed(message)) {
      core.dropped += 1;
      return;
    }
    if (message.term > core.term && !this.#onHigherTerm(message)) return;
    if (message.term < core.term) {
      this.#onLowerTerm(message);
      return;
    }
    this.#dispatch(message);
  }

  /**
   * Appends a command to the log. Rejected unless this member is the leader. `requester` is the
   * peer whose client is waiting for the result.
   */
  propose(data: Uint8Array, requester?: NodeId): AcceptedProposal | Rejection {
    return leadership.propose(this.#core, data, requester);
  }

  /** Proposes a single membership change, which takes effect when it is committed. */
  proposeMembership(change: MembershipChange): AcceptedProposal | Rejection {
    return leadership.proposeMembership(this.#core, change);
  }

  /** True if this leader's log contains a pending removal of `node`, or `node` is neither a voter nor a learner. */
  isLeaving(node: NodeId): boolean {
    return leadership.isLeaving(this.#core, node);
  }

  /**
   * Requests a linearizable read. `id` is returned later in `Ready.reads` or `Ready.failedReads`.
   * `requester` is the peer that forwarded the read.
   * If `RaftConfig.askerConfirms` is set, the requester counts toward the read's quorum. It must
   * then have considered this member its leader at some point after the read started.
   */
  requestRead(id: number, requester?: NodeId): { readonly ok: true } | Rejection {
    return leadership.requestRead(this.#core, id, requester);
  }

  /** Transfers leadership to `to` once it has caught up. The transfer is abandoned after one election timeout. */
  transferLeadership(to: NodeId): { readonly ok: true } | Rejection {
    return leadership.transferLeadership(this.#core, to);
  }

  /** Starts an election immediately, with a pre-vote round if PreVote is enabled. */
  campaign(): void {
    election.campaign(this.#core);
  }

  /**
   * Reports that the leader's process is gone: its connection was reset or closed, and reconnecting
   * was refused.
   */
  leaderLost(leader: NodeId): void {
    election.onLeaderLost(this.#core, leader);
  }

  /** Called when the timer requested by `Ready.wake` fires. Stale tokens are ignored. */
  wake(token: number): void {
    if (this.#core.role === 'leader') leadership.onWake(this.#core, token);
    else election.onWake(this.#core, token);
  }

  /** Reports that the transport has connected to `node`, which may have missed earlier messages. */
  reportReachable(node: NodeId): void {
    // Clear this flag, so that the reply to the next heartbeat is not skipped. The leader sends a heartbeat
    // on each new connection, and needs the reply to resume replication.
    this.#core.hasRepliedToAppend = false;
    if (this.#core.role === 'leader') leadership.onReachable(this.#core, node);
    else election.onReachable(this.#core, node);
  }

  /** Reports that the connection to `node` was lost. The leader probes it before sending more entries. */
  reportUnreachable(node: NodeId): void {
    this.#core.progress.get(node)?.onUnreachable();
  }

  reportSnapshot(node: NodeId, succeeded: boolean): void {
    this.#core.progress.get(node)?.onSnapshotFinished(succeeded);
  }

  /**
   * Returns the start index of the longest range of entries that ends at `index` and stays within
   * `entriesMax` and `bytesMax`. Use it as `keepFrom` in `compact`.
   */
  tailStart(index: Index, entriesMax: number, bytesMax: number): Index {
    return this.#core.log.tailStart(index, entriesMax, bytesMax);
  }

  /** Reports that the snapshot `meta` is durable, so entries before `keepFrom` can be discarded. */
  compact(meta: SnapshotMeta, keepFrom: Index): void {
    this.#core.log.compact(meta, keepFrom);
  }

  /**
   * True if `ready` has work for the host. New entries and a new commit index are not checked here,
   * because they always come with a message or a broadcast.
   */
  hasReady(): boolean {
    const core = this.#core;
    return (
      core.hasEffects ||
      core.broadcastDue ||
      core.applied < this.#lastApplicableIndex() ||
      this.#hasSoftStateChanged()
    );
  }

  /** Returns the effects that the host must perform now. See the contract in ready.ts. */
  ready(): Ready {
    const core = this.#core;
    if (core.broadcastDue) leadership.broadcast(core);
    this.#readyNumber += 1;
    const number = this.#readyNumber;
    const entries = core.log.takeUnsubmitted();
    this.#truncatePendingSaves(entries[0]?.index);
    const snapshot = core.snapshotToInstall;
    const termOrVoteChanged =
      core.term !== this.#hardState.term || core.vote !== this.#hardState.vote;
    // Sync a committed membership change to disk. Otherwise a restart could bring back the old
    // voters, which may have been shut down since.
    const membershipChanged = (core.unsavedChanges.at(-1) ?? 0) > this.#hardState.commit;
    const mustSync =
      entries.length > 0 || termOrVoteChanged || snapshot !== undefined || membershipChanged;
    const savesHardState = mustSync || core.commit !== this.#hardState.commit;
    const hardState = savesHardState ? this.#takeHardState() : undefined;
    if (mustSync) {
      const { commit, term } = core;
      this.#unsaved.push({ number, index: core.log.lastIndex, commit, term });
    }
    const hasUnsaved = this.#unsaved.length > 0;
    const messages = hasUnsaved ? core.outbox : [...core.outbox, ...core.outboxAfterSave];
    const messagesAfterSave = hasUnsaved ? core.outboxAfterSave : noMessages;
    const ready: Ready = {
      number,
      hardState,
      entries,
      snapshot,
      messages,
      messagesAfterSave,
      committed: this.#takeCommitted(),
      reads: core.confirmedReads,
      failedReads: core.failedReads,
      soft: this.#takeSoftState(),
      wake: core.wake,
      mustSync,
    };
    core.clearEffects();
    return ready;
  }

  /** Reports that all Readys up to and including `number` are durable. */
  saved(number: number): void {
    const core = this.#core;
    let lastSaved: UnsavedReady | undefined;
    while ((this.#unsaved[0]?.number ?? Infinity) <= number) lastSaved = this.#unsaved.shift();
    if (lastSaved !== undefined) {
      const { index, commit, term } = lastSaved;
      core.log.markStable(index);
      core.unsavedChanges = core.unsavedChanges.filter((change) => change > commit);
      // A single voter wins the election once its own vote is durable. Any save in the election's
      // term includes that vote.
      const hasVoted = core.soloElectionTerm === term && term === core.term;
      if (hasVoted && core.role === 'candidate') core.becomeLeader();
    }
    if (core.role === 'leader') leadership.maybeCommit(core);
  }

  status(): Status {
    return buildStatus(this.#core);
  }

  /**
   * Steps down to the message's higher term, where Raft requires it. Returns true if the caller
   * should still dispatch the message.
   */
  #onHigherTerm(message: Message): boolean {
    const core = this.#core;
    if (message.kind === 'voteRequest') {
      if (core.inLease && !message.transfer) {
        // Ignore the candidate's term while this member still hears from a leader (4.2.3).
        if (message.preVote) election.replyToVote(core, message, false);
        return false;
      }
      if (message.preVote) return true;
      core.becomeFollower(message.term, undefined);
      return true;
    }
    if (message.kind === 'voteReply' && message.preVote && message.granted) return true;
    const isFromLeader =
      message.kind === 'append' || message.kind === 'heartbeat' || message.kind === 'snapshot';
    core.becomeFollower(message.term, isFromLeader ? message.from : undefined);
    return true;
  }

  #onLowerTerm(message: Message): void {
    const core = this.#core;
    if (message.kind === 'voteRequest') {
      election.replyToVote(core, message, false);
      return;
    }
    if (message.kind === 'voteReply' || message.kind === 'appendReply') return;
    if (message.kind === 'heartbeatReply' || message.kind === 'timeoutNow') return;
    // Tell the stale leader about the current term. Otherwise a member whose term advanced during a
    // partition could never rejoin.
    core.sendAfterSave({
      kind: 'appendReply',
      from: core.id,
      to: message.from,
      term: core.term,
      accepted: false,
      index: 0,
      hintIndex: 0,
      hintTerm: 0,
    });
  }

  #dispatch(message: Message): void {
    const core = this.#core;
    switch (message.kind) {
      case 'voteRequest':
        election.onVoteRequest(core, message);
        break;
      case 'voteReply':
        election.onVoteReply(core, message);
        break;
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        if (core.role === 'leader') {
          core.dropped += 1;
          return;
        }
        if (core.leader === message.from) core.electionElapsed = 0;
        else core.becomeFollower(message.term, message.from);
        if (message.kind === 'append') onAppend(core, message);
        else if (message.kind === 'heartbeat') onHeartbeat(core, message);
        else onSnapshot(core, message);
        break;
      case 'appendReply':
        if (core.role === 'leader') leadership.onAppendReply(core, message);
        break;
      case 'heartbeatReply':
        leadership.onHeartbeatReply(core, message);
        break;
      case 'timeoutNow':
        election.onTimeoutNow(core, message);
        break;
      default:
        message satisfies never;
    }
  }

  /**
   * Lowers the last index of each pending save to just before `firstReplaced`, so that overwritten
   * entries are not marked stable. This is needed even if an identical entry is appended again
   * later, because the disk holds a different entry in between.
   */
  #truncatePendingSaves(firstReplaced: Index | undefined): void {
    if (firstReplaced === undefined) return;
    for (const unsaved of this.#unsaved) unsaved.index = Math.min(unsaved.index, firstReplaced - 1);
  }

  /**
   * Returns the highest index that may be applied. An entry must be both committed and durable. For
   * a membership change, the commit index that covers it must be durable too.
   */
  #lastApplicableIndex(): Index {
    const { commit, log, unsavedChanges } = this.#core;
    return Math.min(commit, log.stableIndex, (unsavedChanges[0] ?? Infinity) - 1);
  }

  /** Returns the next entries to apply, up to `maxCommittedBytes`. */
  #takeCommitted(): readonly Entry[] {
    const core = this.#core;
    const end = this.#lastApplicableIndex();
    const committed: Entry[] = [];
    let bytes = 0;
    while (core.applied < end) {
      const entry = core.log.at(core.applied + 1);
      bytes += entryBytes(entry);
      if (entry === undefined) break;
      if (committed.length > 0 && bytes > core.config.maxCommittedBytes) break;
      committed.push(entry);
      core.applied += 1;
      if (core.pendingChange === core.applied) core.pendingChange = undefined;
    }
    return committed;
  }

  #takeHardState(): HardState {
    const { term, vote, commit } = this.#core;
    this.#hardState = { term, vote, commit };
    return this.#hardState;
  }

  #hasSoftStateChanged(): boolean {
    const { role, term, vote, leader } = this.#core;
    const soft = this.#softState;
    return role !== soft.role || term !== soft.term || vote !== soft.vote || leader !== soft.leader;
  }

  #takeSoftState(): SoftState | undefined {
    if (!this.#hasSoftStateChanged()) return undefined;
    const { role, term, vote, leader } = this.#core;
    this.#softState = { role, term, vote, leader };
    return this.#softState;
  }
}

function buildStatus(core: Core): Status {
  const progress = [...core.progress].map(
    ([id, peerProgress]) => [id, peerProgress.status()] as const,
  );
  return {
    id: core.id,
    role: core.role,
    term: core.term,
    vote: core.vote,
    leader: core.leader,
    commit: core.commit,
    applied: core.applied,
    firstIndex: core.log.firstIndex,
    lastIndex: core.log.lastIndex,
    stableIndex: core.log.stableIndex,
    voters: [...core.voters].sort(),
    learners: [...core.learners].sort(),
    progress: new Map(progress),
    transferee: core.transferee,
    pendingChange: core.pendingChange,
  };
}
