// How a follower handles messages from its leader.
import type { Core } from './core.js';
import { RaftError, invariant } from './errors.js';
import type { Append, AppendReply, Heartbeat, Index, InstallSnapshot, Term } from './messages.js';

export function onAppend(core: Core, message: Append): void {
  const { prevIndex, prevTerm, entries, commit } = message;
  requireSameCommittedEntry(core, prevIndex, prevTerm);
  if (prevIndex < core.commit) {
    for (const { index, term, data } of entries) requireSameCommittedEntry(core, index, term, data);
    // Ignore the entries of this stale message, and acknowledge the commit index instead. The log is already
    // known to match the leader's up to that index.
    sendAppendReply(core, message.from, {
      accepted: true,
      index: core.commit,
      hintIndex: 0,
      hintTerm: 0,
    });
    return;
  }
  if (core.log.term(prevIndex) !== prevTerm) {
    const hintIndex = core.log.lastIndexWithTermAtMost(prevIndex, prevTerm);
    const hintTerm = core.log.term(hintIndex) ?? 0;
    sendAppendReply(core, message.from, { accepted: false, index: prevIndex, hintIndex, hintTerm });
    return;
  }
  for (const entry of entries) {
    const existingTerm = core.log.term(entry.index);
    if (existingTerm === entry.term) continue;
    // Truncate only on a real conflict. A delayed message with fewer entries must not shorten the log.
    if (existingTerm !== undefined) core.log.truncateFrom(entry.index, core.commit);
    core.log.push(entry);
  }
  const lastVerified = prevIndex + entries.length;
  core.advanceCommit(Math.min(commit, lastVerified));
  sendAppendReply(core, message.from, {
    accepted: true,
    index: lastVerified,
    hintIndex: 0,
    hintTerm: 0,
  });
}

export function onHeartbeat(core: Core, message: Heartbeat): void {
  invariant(
    message.commit <= core.log.lastIndex,
    `the leader reports that this member has entry ${message.commit}, but its log ends ` +
      `at ${core.log.lastIndex}: entries that it had acknowledged are gone. Remove this ` +
      'member from the cluster and add it again with an empty data directory',
  );
  // Skip the reply to a heartbeat that only advances the commit index, if this member has already
  // replied to an append in this tick. One reply per tick is enough to show the leader that this
  // member is alive.
  const isCommitOnly = message.commit > core.commit && message.readRound === 0;
  core.advanceCommit(message.commit);
  if (isCommitOnly && core.hasRepliedToAppend && core.config.commitDelayMs > 0) return;
  core.sendAfterSave({
    kind: 'heartbeatReply',
    from: core.id,
    to: message.from,
    term: core.term,
    readRound: message.readRound,
  });
}

/** Decides whether to install a snapshot whose data the host has already received. */
export function onSnapshot(core: Core, message: InstallSnapshot): void {
  const { meta } = message;
  requireSameCommittedEntry(core, meta.index, meta.term);
  const ack = { accepted: true, index: core.commit, hintIndex: 0, hintTerm: 0 };
  if (meta.index <= core.commit) {
    sendAppendReply(core, message.from, ack);
    return;
  }
  if (core.log.term(meta.index) === meta.term) {
    // The log already contains the snapshot's last entry. Keep the log and only advance the commit
    // index.
    core.advanceCommit(meta.index);
    sendAppendReply(core, message.from, { ...ack, index: meta.index });
    return;
  }
  core.log.restore(meta);
  core.commit = meta.index;
  core.applied = meta.index;
  core.voters = new Set(meta.voters);
  core.learners = new Set(meta.learners ?? []);
  core.unsavedChanges = [];
  core.snapshotToInstall = meta;
  sendAppendReply(core, message.from, { ...ack, index: meta.index });
}

/**
 * Throws if the leader's entry at `index` differs from one that this member has committed. Raft rules that out
 * unless a majority has lost durable entries. This member could then never apply another entry.
 */
function requireSameCommittedEntry(
  core: Core,
  index: Index,
  leaderTerm: Term,
  leaderData?: Uint8Array,
): void {
  if (index > core.commit) return;
  const term = core.log.term(index);
  // The term of a compacted entry is unknown, but terms never decrease along a log.
  const isSameTerm =
    term === undefined ? leaderTerm <= (core.log.snapshot?.term ?? 0) : leaderTerm === term;
  // A majority that has also lost its term may use it again for other entries.
  if (isSameTerm && mayBeEqual(core.log.at(index)?.data, leaderData)) return;
  throw new RaftError(
    'E_RAFT_INVARIANT',
    `this member has committed another entry ${index} than the leader has: entries that a majority had ` +
      'acknowledged are gone, for example because data directories were restored from older copies. ' +
      "To keep the leader's data, remove this member from the cluster and add it again with an empty " +
      "data directory. To keep this member's data, stop the others, start it with --force-new-cluster, " +
      'and add them again',
  );
}

function mayBeEqual(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === undefined || b === undefined) return true;
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

function sendAppendReply(
  core: Core,
  to: AppendReply['to'],
  fields: Pick<AppendReply, 'accepted' | 'index' | 'hintIndex' | 'hintTerm'>,
): void {
  core.hasRepliedToAppend = true;
  core.sendAfterSave({ kind: 'appendReply', from: core.id, to, term: core.term, ...fields });
}
