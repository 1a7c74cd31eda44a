// RaftNode: the interface of the core. Inputs come in as method calls, effects leave as one value
// (ready.ts). Synchronous from end to end: no call is ever interleaved with another.
import { validateConfig } from './config.js';
import type { RaftConfig } from './config.js';
import { Core } from './core.js';
import * as election from './election.js';
import { onAppend, onHeartbeat, onSnapshot } from './follower.js';
import * as leading from './leader.js';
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
import { isWellFormed } from './message-check.js';
import type { Proposed, Ready, Refusal, Role, SoftState, Status } from './ready.js';

/** What a Ready handed out, until it is durable. */
type Unsaved = {
  readonly number: number;
  /** The log ended here; lowered when a later Ready replaces entries of this one. */
  index: Index;
  readonly commit: Index;
  readonly term: Term;
};

const none: readonly never[] = [];

export class RaftNode {
  readonly #core: Core;
  #readyNumber = 0;
  /** Readys with something to save, oldest first. */
  #unsaved: Unsaved[] = [];
  #soft: SoftState;
  #hard: HardState;

  /** Throws RaftError E_RAFT_CONFIG, or E_RAFT_INVARIANT when what was recovered contradicts itself. */
  constructor(config: RaftConfig, recovered: Recovered) {
    validateConfig(config);
    this.#core = new Core(config, recovered);
    const { term, vote, commit, role, leader } = this.#core;
    this.#hard = { term, vote, commit };
    this.#soft = { role, term, vote, leader };
  }

  get term(): Term {
    return this.#core.term;
  }

  /** The term of the last entry in the log; 0 when it is empty. */
  get lastTerm(): Term {
    return this.#core.log.lastTerm;
  }

  get role(): Role {
    return this.#core.role;
  }

  get leader(): NodeId | undefined {
    return this.#core.leader;
  }

  /** It has heard from a leader a moment ago, and hears no other candidate. */
  get inLease(): boolean {
    return this.#core.inLease;
  }

  get commit(): Index {
    return this.#core.commit;
  }

  get voters(): ReadonlySet<NodeId> {
    return this.#core.voters;
  }

  /** Members that get the log and do not vote. */
  get learners(): ReadonlySet<NodeId> {
    return this.#core.learners;
  }

  /** Messages that were dropped because they made no sense. */
  get dropped(): number {
    return this.#core.dropped;
  }

  /** One tick of logical time. */
  tick(): void {
    if (this.#core.role === 'leader') leading.tickLeader(this.#core);
    else election.tickElection(this.#core);
  }

  /**
   * A message from a member. A malformed or foreign one is dropped and counted. Throws RaftError
   * E_RAFT_INVARIANT only when it proves that this member has lost entries it had acknowledged.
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
   * Appends a command to the log of the leader; refused elsewhere. `requester` is another member whose
   * client waits for the outcome.
   */
  propose(data: Uint8Array, askedBy?: NodeId): Proposed | Refusal {
    return leading.propose(this.#core, data, askedBy);
  }

  /** Proposes one change of the members. It takes effect when it is committed. */
  proposeMembership(change: MembershipChange): Proposed | Refusal {
    return leading.proposeMembership(this.#core, change);
  }

  /** The log of this leader holds the removal of `node`, or it is neither voter nor learner. */
  isLeaving(node: NodeId): boolean {
    return leading.isLeaving(this.#core, node);
  }

  /**
   * Asks for a linearizable read; `id` comes back in Ready.reads or Ready.failedReads. `requester` is another member that
   * waits for it. With `askerConfirms` that member must have taken this one for its leader after the read began.
   */
  requestRead(id: number, askedBy?: NodeId): { readonly ok: true } | Refusal {
    return leading.requestRead(this.#core, id, askedBy);
  }

  /** Hands leadership to `to` once it has caught up; given up after one election time-out. */
  transferLeadership(to: NodeId): { readonly ok: true } | Refusal {
    return leading.transferLeadership(this.#core, to);
  }

  /** Starts an election at once (a pre-vote round when pre-vote is on). */
  campaign(): void {
    election.campaign(this.#core);
  }

  /** Evidence that the leader's process is gone: reset or ended, then refused. */
  leaderLost(leader: NodeId): void {
    election.leaderLost(this.#core, leader);
  }

  /** Answers a Ready.wake. Stale tokens are ignored. */
  wake(token: number): void {
    if (this.#core.role === 'leader') leading.onWake(this.#core, token);
    else election.onWake(this.#core, token);
  }

  /** The transport is connected to `node`, which may have missed what was said before. */
  reportReachable(node: NodeId): void {
    // The leader's greeting needs its answer, whatever it tells.
    this.#core.hasReplied = false;
    if (this.#core.role === 'leader') leading.greet(this.#core, node);
    else election.onReachable(this.#core, node);
  }

  /** The transport lost the connection to `node`: probe before sending more. */
  reportUnreachable(node: NodeId): void {
    this.#core.progress.get(node)?.unreachable();
  }

  /** How sending a snapshot to `node` ended. */
  reportSnapshot(node: NodeId, arrived: boolean): void {
    this.#core.progress.get(node)?.snapshotEnded(arrived);
  }

  /** Where the newest entries up to `index` begin that are within both limits; for `compact`. */
  tailStart(index: Index, entriesMax: number, bytesMax: number): Index {
    return this.#core.log.tailStart(index, entriesMax, bytesMax);
  }

  /** The host holds a durable snapshot of `meta`; entries before `keepFrom` may be dropped. */
  compact(meta: SnapshotMeta, keepFrom: Index): void {
    this.#core.log.compact(meta, keepFrom);
  }

  /** New entries and a new commit index need no look: a message or a broadcast comes with them. */
  hasReady(): boolean {
    const core = this.#core;
    return (
      core.hasEffects ||
      core.broadcastDue ||
      core.applied < this.#applicableEnd() ||
      this.#softChanged()
    );
  }

  /** What is to be done now; see the host's contract in ready.ts. */
  ready(): Ready {
    const core = this.#core;
    if (core.broadcastDue) leading.broadcast(core);
    this.#readyNumber += 1;
    const number = this.#readyNumber;
    const entries = core.log.takeUnhanded();
    this.#forgetReplaced(entries[0]?.index);
    const snapshot = core.snapshotToInstall;
    const promised = core.term !== this.#hard.term || core.vote !== this.#hard.vote;
    // A restart must not fall back to older voters: others may have been switched off since.
    const changed = (core.unsavedChanges.at(-1) ?? 0) > this.#hard.commit;
    const mustSync = entries.length > 0 || promised || snapshot !== undefined || changed;
    const saves = mustSync || core.commit !== this.#hard.commit;
    const hardState = saves ? this.#takeHardState() : undefined;
    if (mustSync) {
      const { commit, term } = core;
      this.#unsaved.push({ number, index: core.log.lastIndex, commit, term });
    }
    const waits = this.#unsaved.length > 0;
    const messages = waits ? core.outbox : [...core.outbox, ...core.outboxAfterSave];
    const messagesAfterSave = waits ? core.outboxAfterSave : none;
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
    core.forgetEffects();
    return ready;
  }

  /** Everything up to Ready `number` is durable. */
  saved(number: number): void {
    const core = this.#core;
    let marked: Unsaved | undefined;
    while ((this.#unsaved[0]?.number ?? Infinity) <= number) marked = this.#unsaved.shift();
    if (marked !== undefined) {
      const { index, commit, term } = marked;
      core.log.markStable(index);
      core.unsavedChanges = core.unsavedChanges.filter((change) => change > commit);
      // Whatever is saved of the term in which a single voter stands has its own vote, too.
      const hasVoted = core.soloElection === term && term === core.term;
      if (hasVoted && core.role === 'candidate') core.becomeLeader();
    }
    if (core.role === 'leader') leading.maybeCommit(core);
  }

  status(): Status {
    return statusOf(this.#core);
  }

  /** False when the message is dealt with. */
  #onHigherTerm(message: Message): boolean {
    const core = this.#core;
    if (message.kind === 'voteRequest') {
      if (core.inLease && !message.transfer) {
        // Hearing from a leader: a candidate that does not is no reason to change (4.2.3).
        if (message.preVote) election.replyToVote(core, message, false);
        return false;
      }
      if (message.preVote) return true;
      core.becomeFollower(message.term, undefined);
      return true;
    }
    if (message.kind === 'voteReply' && message.preVote && message.granted) return true;
    const leads =
      message.kind === 'append' || message.kind === 'heartbeat' || message.kind === 'snapshot';
    core.becomeFollower(message.term, leads ? message.from : undefined);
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
    // A leader of an older term must learn of this one, or a member that went ahead alone while
    // it was cut off could never come back.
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
        if (core.role === 'leader') leading.onAppendReply(core, message);
        break;
      case 'heartbeatReply':
        leading.onHeartbeatReply(core, message);
        break;
      case 'timeoutNow':
        election.onTimeoutNow(core, message);
        break;
      default:
        message satisfies never;
    }
  }

  /**
   * Saves that are still out say nothing about entries from `firstReplaced` on any more, not even when an
   * equal entry comes back later: on the disk it is replaced in between.
   */
  #forgetReplaced(first: Index | undefined): void {
    if (first === undefined) return;
    for (const unsaved of this.#unsaved) unsaved.index = Math.min(unsaved.index, first - 1);
  }

  /**
   * What may be applied: committed and durable. A membership change waits until the knowledge that
   * it is committed is durable, too.
   */
  #applicableEnd(): Index {
    const { commit, log, unsavedChanges } = this.#core;
    return Math.min(commit, log.stableIndex, (unsavedChanges[0] ?? Infinity) - 1);
  }

  /** Entries that may be applied, within the limit. */
  #takeCommitted(): readonly Entry[] {
    const core = this.#core;
    const end = this.#applicableEnd();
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
    this.#hard = { term, vote, commit };
    return this.#hard;
  }

  #softChanged(): boolean {
    const { role, term, vote, leader } = this.#core;
    const soft = this.#soft;
    return role !== soft.role || term !== soft.term || vote !== soft.vote || leader !== soft.leader;
  }

  #takeSoftState(): SoftState | undefined {
    if (!this.#softChanged()) return undefined;
    const { role, term, vote, leader } = this.#core;
    this.#soft = { role, term, vote, leader };
    return this.#soft;
  }
}

function statusOf(core: Core): Status {
  const progress = [...core.progress].map(([id, one]) => [id, one.status()] as const);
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
