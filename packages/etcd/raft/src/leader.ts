// The leader's logic: proposals, replication, commits, read confirmation and leadership transfer.
import type { Core } from './core.js';
import { entryBytes } from './log.js';
import type {
  AppendReply,
  Entry,
  HeartbeatReply,
  Index,
  MembershipChange,
  NodeId,
  Term,
} from './messages.js';
import type { Progress } from './progress.js';
import { majorityIndex, quorumSize } from './quorum.js';
import type { AcceptedProposal, Rejection } from './ready.js';

export function propose(
  core: Core,
  data: Uint8Array,
  requester?: NodeId,
): AcceptedProposal | Rejection {
  const reason = checkProposal(core, data.length);
  if (reason !== undefined) return reject(core, reason);
  const { index, term } = core.append('command', data, undefined);
  if (requester !== undefined) markClientWaiting(core, requester, index);
  return { ok: true, index, term };
}

/**
 * Appends a membership change. Only one may be in progress at a time (4.1): the host must apply the
 * previous change first, so that it can validate this one against the resulting membership.
 * A change is also rejected until an entry of the current term is committed. Otherwise leaders of
 * two terms could each append a change, with majorities that do not overlap.
 */
export function proposeMembership(
  core: Core,
  change: MembershipChange,
): AcceptedProposal | Rejection {
  const reason = checkProposal(core, 64 + change.context.length);
  if (reason !== undefined) return reject(core, reason);
  if (core.pendingChange !== undefined) return reject(core, 'change-pending');
  if (core.log.term(core.commit) !== core.term) return reject(core, 'no-entry-in-term');
  const isVoter = core.voters.has(change.node);
  const isAddition = change.kind === 'add' || change.kind === 'addLearner';
  if (isAddition && isVoter) return reject(core, 'already-a-voter');
  if (change.kind === 'remove' && isVoter && isSoleVoter(core)) return reject(core, 'last-voter');
  const { index, term } = core.append('membership', new Uint8Array(0), change);
  core.pendingChange = index;
  // Tell all members about the commit without delay. A client that changes the membership usually
  // lists the members next, and may ask any of them.
  for (const node of core.progress.keys()) markClientWaiting(core, node, index);
  return { ok: true, index, term };
}

export function requestRead(
  core: Core,
  id: number,
  requester?: NodeId,
): { readonly ok: true } | Rejection {
  if (core.role !== 'leader' || core.isRemovalCommitted) return reject(core, 'not-leader');
  // Postpone the read until an entry of the current term is committed, because the commit index may be stale
  // before that (6.4).
  if (core.log.term(core.commit) !== core.term) core.reads.postpone(id);
  else if (isConfirmedByRequester(core, requester))
    core.confirmedReads.push({ id, index: core.commit });
  else core.reads.add(id);
  if (requester !== undefined) markClientWaiting(core, requester, core.commit);
  core.broadcastDue = true;
  return { ok: true };
}

/**
 * True if a read needs no heartbeat round, because this leader and the requester form a majority.
 * The round would prove that a majority was in no later term when the read started. The leader
 * knows its own term, and the requester has proved the same by sending its request to this leader.
 */
function isConfirmedByRequester(core: Core, requester: NodeId | undefined): boolean {
  if (requester === undefined || core.config.askerConfirms !== true) return false;
  return isMajority(core, new Set([core.id, requester]));
}

export function transferLeadership(core: Core, to: NodeId): { readonly ok: true } | Rejection {
  if (core.role !== 'leader') return reject(core, 'not-leader');
  const progress = core.progress.get(to);
  if (progress === undefined || !core.voters.has(to)) return reject(core, 'not-a-voter');
  core.transferee = to;
  core.transferElapsed = 0;
  if (progress.match === core.log.lastIndex) sendTimeoutNow(core, to);
  return { ok: true };
}

/** Advances the leader's timers: heartbeats, CheckQuorum and the timeout of a leadership transfer. */
export function tickLeader(core: Core): void {
  const { config } = core;
  core.electionElapsed += 1;
  if (core.transferee !== undefined) {
    core.transferElapsed += 1;
    if (core.transferElapsed >= config.electionTicks) core.transferee = undefined;
  }
  if (core.electionElapsed >= config.electionTicks) {
    core.electionElapsed = 0;
    if (config.checkQuorum && !quorumIsActive(core)) {
      core.becomeFollower(core.term, undefined);
      return;
    }
  }
  if (core.isRemovalCommitted) {
    core.removalElapsed += 1;
    if (core.removalElapsed >= config.electionTicks) {
      core.becomeFollower(core.term, undefined);
      return;
    }
  }
  core.heartbeatElapsed += 1;
  if (core.heartbeatElapsed < config.heartbeatTicks) return;
  core.heartbeatElapsed = 0;
  for (const [to, progress] of core.progress) sendHeartbeat(core, to, progress);
}

/** Sends a heartbeat to a member that has just connected, so that it learns of the leader before the next tick. */
export function onReachable(core: Core, node: NodeId): void {
  const progress = core.progress.get(node);
  if (progress !== undefined) sendHeartbeat(core, node, progress);
}

export function onAppendReply(core: Core, message: AppendReply): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined) {
    if (message.accepted) core.announceRemoval(message.from, message.index);
    return;
  }
  progress.recentlyActive = true;
  if (!message.accepted) {
    const nextProbe = core.log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm);
    if (progress.onRejected(message.index, nextProbe)) core.broadcastDue = true;
    return;
  }
  if (message.index > core.log.lastIndex) {
    // The follower has committed entries that a majority has lost. It stops when it learns that this log has no
    // entry there, which the term 0 says.
    core.dropped += 1;
    const { id: from, term } = core;
    const probe = { prevIndex: message.index, prevTerm: 0, entries: [], commit: 0 };
    core.send({ kind: 'append', from, to: message.from, term, ...probe });
    return;
  }
  if (progress.onAccepted(message.index)) maybeCommit(core);
  if (needsUpdate(core, progress)) core.broadcastDue = true;
  if (core.transferee === message.from && progress.match === core.log.lastIndex) {
    sendTimeoutNow(core, message.from);
  }
}

export function onHeartbeatReply(core: Core, message: HeartbeatReply): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined) return;
  progress.onHeartbeatReply();
  // The follower is alive but lagging, so an append may have been lost. Probe for its position.
  if (progress.match < core.log.lastIndex) {
    core.broadcastDue = true;
    if (progress.next > core.log.lastIndex) {
      sendAppend(core, message.from, progress, core.log.lastTerm, []);
    }
  }
  if (message.readRound === 0) return;
  const confirmed = core.reads.acknowledge(message.from, message.readRound, (ids) =>
    isMajority(core, ids),
  );
  core.confirmedReads.push(...confirmed);
  // Step down once a majority of the remaining voters has confirmed this leader's removal. They can
  // now elect a leader on their own.
  const { removalRound } = core;
  if (removalRound !== undefined && core.reads.confirmedRound >= removalRound) {
    core.becomeFollower(core.term, undefined);
  }
}

/**
 * Commits the highest index that a majority has replicated, but only if that entry is from the
 * current term (5.4.2, figure 8).
 */
export function maybeCommit(core: Core): void {
  const matches: number[] = [];
  for (const voter of core.voters) {
    if (voter === core.id) matches.push(core.log.stableIndex);
    else matches.push(core.progress.get(voter)?.match ?? 0);
  }
  const index = majorityIndex(matches);
  if (index <= core.commit || core.log.term(index) !== core.term) return;
  core.advanceCommit(index);
  core.reads.releasePostponed();
}

/** Queues all pending messages for the followers. Called once per Ready, so that changes are batched. */
export function broadcast(core: Core): void {
  core.broadcastDue = false;
  // As the only voter, confirm all reads at once. This includes reads that were waiting for a reply from a
  // voter that has just been removed.
  if (isSoleVoter(core)) core.confirmedReads.push(...core.reads.confirmAll(core.commit));
  else if (core.reads.hasWaiting) startReadRound(core);
  for (const [to, progress] of core.progress) replicate(core, to, progress);
  if (core.isRemovalCommitted && core.removalRound === undefined)
    core.removalRound = startReadRound(core);
}

function replicate(core: Core, to: NodeId, progress: Progress): void {
  const { maxAppendBytes } = core.config;
  const { log } = core;
  while (!progress.paused && progress.next <= log.lastIndex) {
    const prevTerm = log.term(progress.next - 1);
    if (prevTerm === undefined) {
      sendSnapshot(core, to, progress);
      return;
    }
    sendAppend(core, to, progress, prevTerm, log.slice(progress.next, maxAppendBytes));
  }
  if (progress.state === 'probe' && !progress.paused) {
    sendAppend(core, to, progress, log.lastTerm, []);
  }
  if (!isCommitUnsent(core, progress)) return;
  if (isCommitUrgent(core, progress)) {
    sendHeartbeat(core, to, progress);
  } else if (core.delayedCommitIndex === undefined) {
    core.delayedCommitIndex = core.commit;
    core.requestWake(core.config.commitDelayMs);
  }
}

/**
 * True if the leader has entries or a commit index to send or schedule for this follower. If not,
 * the follower's acknowledgment can be handled without producing a Ready.
 */
function needsUpdate(core: Core, progress: Progress): boolean {
  if (progress.next <= core.log.lastIndex) return true;
  return (
    isCommitUnsent(core, progress) &&
    (core.delayedCommitIndex === undefined || isCommitUrgent(core, progress))
  );
}

function isCommitUnsent(core: Core, progress: Progress): boolean {
  return progress.commitSent < Math.min(core.commit, progress.match);
}

/** True if the commit index must be sent now, without waiting for an append to carry it. */
function isCommitUrgent(core: Core, progress: Progress): boolean {
  return core.config.commitDelayMs === 0 || progress.commitSent < progress.awaitedIndex;
}

/** Sends the delayed commit index to every follower that has not received it with an append in the meantime. */
export function onWake(core: Core, token: number): void {
  const { delayedCommitIndex } = core;
  if (token !== core.wakeToken || delayedCommitIndex === undefined) return;
  core.delayedCommitIndex = undefined;
  for (const [to, progress] of core.progress) {
    if (progress.commitSent < Math.min(delayedCommitIndex, progress.match)) {
      sendHeartbeat(core, to, progress);
    }
  }
  core.broadcastDue = true;
}

/**
 * Sends the entries that start at `progress.next`. `prevTerm` is the term of the preceding entry.
 * An append without entries probes where the follower's log matches.
 */
function sendAppend(
  core: Core,
  to: NodeId,
  progress: Progress,
  prevTerm: Term,
  entries: readonly Entry[],
): void {
  const prevIndex = progress.next - 1;
  const { id: from, term, commit } = core;
  core.send({ kind: 'append', from, to, term, prevIndex, prevTerm, entries, commit });
  const last = entries.at(-1);
  if (last === undefined) {
    progress.onProbeSent();
    return;
  }
  progress.commitSent = commit;
  progress.onEntriesSent(
    last.index,
    entries.reduce((sum, entry) => sum + entryBytes(entry), 0),
  );
}

function sendSnapshot(core: Core, to: NodeId, progress: Progress): void {
  const meta = core.log.snapshot;
  // Do not send a snapshot to a member that appears to be down.
  if (meta === undefined || !progress.recentlyActive) return;
  progress.onSnapshotSent(meta.index);
  core.send({ kind: 'snapshot', from: core.id, to, term: core.term, meta });
}

function sendHeartbeat(core: Core, to: NodeId, progress: Progress): void {
  const commit = Math.min(core.commit, progress.match);
  progress.commitSent = Math.max(progress.commitSent, commit);
  const { id: from, term } = core;
  const readRound = core.reads.pendingRound;
  core.send({ kind: 'heartbeat', from, to, term, commit, readRound });
}

function startReadRound(core: Core): number {
  const round = core.reads.startRound(core.commit, core.id);
  for (const [to, progress] of core.progress) sendHeartbeat(core, to, progress);
  return round;
}

function sendTimeoutNow(core: Core, to: NodeId): void {
  core.send({ kind: 'timeoutNow', from: core.id, to, term: core.term });
}

/** Records that a client of member `node` is waiting for the entries up to `index` to be committed. */
function markClientWaiting(core: Core, node: NodeId, index: Index): void {
  const progress = core.progress.get(node);
  if (progress !== undefined) progress.awaitedIndex = Math.max(progress.awaitedIndex, index);
}

function checkProposal(core: Core, bytes: number): Rejection['reason'] | undefined {
  if (core.role !== 'leader' || core.isRemovalCommitted) return 'not-leader';
  if (core.transferee !== undefined || isBeingRemoved(core)) return 'transferring';
  const { maxUncommittedBytes } = core.config;
  // A single proposal of any size is accepted if nothing is uncommitted. Otherwise it could never
  // succeed.
  if (core.uncommittedBytes > 0 && core.uncommittedBytes + bytes > maxUncommittedBytes) {
    return 'too-much-uncommitted';
  }
  return undefined;
}

/**
 * True if this leader's own removal is pending, in which case it must append nothing more. Until
 * the remaining voters learn of the removal, they need this member's vote. If its log were longer
 * than theirs, it would refuse to vote for them. It could not become leader either, so the cluster
 * would deadlock.
 */
function isBeingRemoved(core: Core): boolean {
  return getPendingRemoval(core) === core.id;
}

/** Returns the member that the unapplied membership change removes, if any. */
function getPendingRemoval(core: Core): NodeId | undefined {
  if (core.pendingChange === undefined) return undefined;
  const change = core.log.at(core.pendingChange)?.change;
  return change?.kind === 'remove' ? change.node : undefined;
}

export function isLeaving(core: Core, node: NodeId): boolean {
  const isMember = core.voters.has(node) || core.learners.has(node);
  return !isMember || getPendingRemoval(core) === node;
}

function reject(core: Core, reason: Rejection['reason']): Rejection {
  return { ok: false, reason, leader: core.leader };
}

function quorumIsActive(core: Core): boolean {
  const active = new Set([core.id]);
  for (const [id, progress] of core.progress) {
    if (progress.recentlyActive) active.add(id);
    progress.recentlyActive = false;
  }
  return isMajority(core, active);
}

function isMajority(core: Core, ids: ReadonlySet<NodeId>): boolean {
  let count = 0;
  for (const id of ids) if (core.voters.has(id)) count += 1;
  return count >= quorumSize(core.voters.size);
}

function isSoleVoter(core: Core): boolean {
  return core.voters.size === 1 && core.isVoter;
}
