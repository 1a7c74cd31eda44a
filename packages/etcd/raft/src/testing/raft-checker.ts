// Checks Raft's safety invariants (figure 3 of the paper) after each step, at a cost proportional
// to what the step changed. Log prefixes are identified by hash, so one comparison covers all
// earlier entries.
import type { AppendReply, Entry, HardState, Message, NodeId, Recovered } from '../messages.js';
import type { RaftNode } from '../node.js';
import type { Ready } from '../ready.js';
import { extendLogHash } from './hash.js';
import { MembershipTracker, formatMembers } from './membership-tracker.js';
import type { CheckResults } from './check-results.js';
import type { Invariant } from './guarantees.js';

/** What a member's disk is known to contain. The member's messages are checked against it. */
export type DurableLog = {
  readonly hardState: HardState;
  readonly lastIndex: number;
  /** True if the entry is in the log or covered by a snapshot. */
  holds(index: number, term: number): boolean;
};

/** The checker's record of one member since its last restart. */
export type MemberView = {
  readonly id: NodeId;
  readonly durable: DurableLog;
  /**
   * The hash of the log up to each index. Covers the recovered entries, and those that Readys have
   * returned since.
   */
  chain: number[];
  /** The term of each entry appended since the last restart. */
  terms: number[];
  lastIndex: number;
  commit: number;
  applied: number;
  term: number;
  /** The term in which this member was leader at the last check, or undefined if it was not the leader. */
  leads: number | undefined;
  /**
   * The election that this member has just won: its term, and the highest committed index at that
   * time. Cleared once the member's log has passed the leader completeness check.
   */
  crowned: { readonly term: number; readonly committed: number } | undefined;
  /** Indexes of uncommitted membership entries. */
  changes: number[];
  /** False after a restart or a snapshot, until the member's voters have been compared with the log. */
  isMembershipChecked: boolean;
};

/** A leader's log during its term. `chain[i]` is the hash of the entries up to index i. */
type LeaderLog = { readonly chain: number[]; lastIndex: number };

/** A committed entry. `chain` is the hash of the log up to it. The member `by` committed it in `term`. */
type CommittedEntry = { readonly chain: number; readonly term: number; readonly by?: NodeId };

export class RaftChecker {
  readonly committed: CommittedEntry[] = [{ chain: 0, term: 0 }];
  readonly members = new MembershipTracker();
  readonly #results: CheckResults;
  readonly #preVote: boolean;
  /** The leader of each term. */
  readonly leaders = new Map<number, NodeId>();
  readonly #leaderLogs = new Map<number, LeaderLog>();
  /** Prefix hashes, keyed by index and term. */
  readonly #prefixHashes = new Map<number, number>();
  readonly #votes = new Map<string, NodeId>();
  /** For each candidate and term, the members that granted a pre-vote. */
  readonly #preVoteGrants = new Map<string, Set<NodeId>>();
  /** The disks of all members, including stopped ones. */
  readonly #disks = new Map<NodeId, DurableLog>();
  #lastChangeIndex = 0;

  /** `preVote` must match the members' `RaftConfig.preVote`. */
  constructor(results: CheckResults, { preVote = true }: { readonly preVote?: boolean } = {}) {
    this.#results = results;
    this.#preVote = preVote;
  }

  /** Records the bootstrap log of the initial members, which is committed by definition. */
  booted(entries: readonly Entry[]): void {
    let chain = 0;
    for (const entry of entries) {
      chain = extendLogHash(chain, entry);
      this.members.recordPrefix({ index: entry.index, chain }, entry);
      this.members.recordCommit({ index: entry.index, chain });
      this.committed.push({ chain, term: entry.term });
      this.#prefixHashes.set(entryKey(entry.index, entry.term), chain);
    }
  }

  /** Records a snapshot at index 1 from which the cluster boots, and each member's uncommitted entries after it. */
  bootedFromSnapshot(voters: readonly NodeId[], logs: readonly (readonly Entry[])[]): void {
    this.committed.push({ chain: 0, term: 1 });
    this.members.recordVoters(1, voters);
    for (const entries of logs) {
      let chain = 0;
      for (const entry of entries) {
        chain = extendLogHash(chain, entry);
        this.#prefixHashes.set(entryKey(entry.index, entry.term), chain);
      }
    }
  }

  /** Registers a member that has started, and checks the state that it recovered from disk. */
  started(id: NodeId, durable: DurableLog, recovered: Recovered): MemberView {
    this.#disks.set(id, durable);
    return this.wouldStart(id, durable, recovered);
  }

  /** Checks the state that a member would recover from a copy of its disk, without registering that disk. */
  wouldStart(id: NodeId, durable: DurableLog, recovered: Recovered): MemberView {
    const { hardState, snapshot, entries } = recovered;
    const base = (entries[0]?.index ?? (snapshot?.index ?? 0) + 1) - 1;
    const chain: number[] = [];
    chain[base] = this.committed[base]?.chain ?? 0;
    for (const entry of entries) {
      const { index } = entry;
      chain[index] = extendLogHash(chain[index - 1] ?? 0, entry);
      this.members.recordPrefix({ index, chain: chain[index] }, entry);
    }
    if (snapshot !== undefined) chain[snapshot.index] = this.committed[snapshot.index]?.chain ?? 0;
    const last = entries.at(-1);
    if (last !== undefined) {
      const matches = this.#prefixHashes.get(entryKey(last.index, last.term)) === chain[last.index];
      const invariant = 'a restart finds the log as it was';
      this.#expect(matches, invariant, () => `${id} has a different entry at ${last.index}`);
    }
    const commit = Math.max(hardState.commit, snapshot?.index ?? 0);
    const keepsCommitted = chain[commit] === this.committed[commit]?.chain;
    const describe = (): string => `${id} restarts with a different entry at ${commit}`;
    this.#expect(keepsCommitted, 'a restart keeps what is committed', describe, commit);
    const changes = entries.filter((entry) => entry.change !== undefined).map(({ index }) => index);
    return {
      id,
      durable,
      chain,
      terms: [],
      lastIndex: Math.max(last?.index ?? 0, snapshot?.index ?? 0),
      commit,
      applied: snapshot?.index ?? 0,
      term: hardState.term,
      leads: undefined,
      crowned: undefined,
      changes: changes.filter((index) => index > commit),
      isMembershipChecked: false,
    };
  }

  /** Checks a member's role, term and commit index. Call it after each of the member's events. */
  looked(view: MemberView, core: RaftNode): void {
    const { id } = view;
    const { term, commit, role } = core;
    if (term !== view.term) {
      const describe = (): string => `${id} goes back from term ${view.term} to ${term}`;
      this.#expect(term > view.term, 'terms only grow', describe);
      if (role === 'candidate' && this.#preVote) this.#checkCandidate(id, core);
      view.term = term;
    }
    if (commit < view.commit) {
      const describe = (): string => `${id} lowers its commit index ${view.commit} to ${commit}`;
      this.#expect(false, 'the commit index only grows', describe);
    }
    const leaderTerm = role === 'leader' ? term : undefined;
    if (leaderTerm === view.leads) return;
    view.leads = leaderTerm;
    if (leaderTerm === undefined) return;
    const previousLeader = this.leaders.get(leaderTerm);
    const isOnlyLeader = previousLeader === undefined;
    this.#expect(
      isOnlyLeader,
      'election safety',
      () => `${previousLeader} and ${id} lead in term ${leaderTerm}`,
    );
    this.#checkElection(id, core);
    this.leaders.set(leaderTerm, id);
    this.#leaderLogs.set(leaderTerm, { chain: view.chain.slice(), lastIndex: view.lastIndex });
    view.crowned = { term: leaderTerm, committed: this.committed.length - 1 };
    this.#results.count('elections');
  }

  /** Checks the log entries and the commit index of a Ready. */
  readied(view: MemberView, core: RaftNode, ready: Ready): void {
    this.looked(view, core);
    if (ready.snapshot !== undefined) this.#checkSnapshot(view, ready.snapshot.index);
    for (const entry of ready.entries) this.#checkAppended(view, core, entry);
    if (view.crowned !== undefined) this.#checkCompleteness(view, view.crowned);
    const describeCut = (): string => `${view.id} cuts its log after entry ${core.lastIndex}`;
    const isWhole = core.lastIndex >= view.lastIndex;
    this.#expect(isWhole, 'entries are removed only on a conflict', describeCut, view.lastIndex);
    if (core.commit > view.commit) this.#checkCommit(view, core);
    if (!view.isMembershipChecked) this.#checkMembership(view, core);
    const pending = view.changes.length;
    const invariant = 'one membership change at a time';
    this.#expect(
      pending <= 1,
      invariant,
      () => `${view.id} holds changes at ${view.changes.join(', ')}`,
    );
    for (const entry of ready.committed) this.#checkApplied(view, entry);
  }

  /** Checks that everything an outgoing message promises is already durable. */
  sent(view: MemberView, message: Message): void {
    const { id, durable } = view;
    const { hardState } = durable;
    const { term } = message;
    const hasNewerTerm = hardState.term > term;
    const invariant = 'a promise is durable before it is spoken';
    if (message.kind === 'voteReply' && message.granted && !message.preVote) {
      this.#checkVote(view, term, message.to);
    } else if (message.kind === 'voteReply' && message.granted) {
      this.#recordPreVote(message.to, term, id);
    } else if (message.kind === 'timeoutNow') {
      // A leadership transfer skips the pre-vote, so record the leader's request in place of a
      // quorum of pre-votes.
      this.#recordPreVote(message.to, term + 1, 'leader');
    } else if (message.kind === 'voteRequest' && !message.preVote) {
      this.#checkVote(view, term, id);
    } else if (message.kind === 'append') {
      const describe = (): string => `${id} leads in term ${term} before it has saved that term`;
      this.#expect(hardState.term >= term, invariant, describe);
    } else if (message.kind === 'appendReply' && message.accepted) {
      // If the member is already in a newer term, the acknowledged entry may have been overwritten,
      // so do not check it.
      const entryTerm = view.term > term ? undefined : view.terms[message.index];
      const isEntryDurable =
        hardState.term === term &&
        durable.lastIndex >= message.index &&
        (entryTerm === undefined || durable.holds(message.index, entryTerm));
      this.#expect(
        hasNewerTerm || isEntryDurable,
        invariant,
        () => `${id} acknowledges entry ${message.index}, which is not on its disk`,
        message.index,
      );
      if (view.term === term) this.#checkAcknowledgement(view, message);
    } else if (message.kind === 'snapshot') {
      this.#results.count('snapshots sent');
    }
  }

  /** Checks a vote that a member announces, either for another member or, as a candidate, for itself. */
  #checkVote({ id, durable: { hardState } }: MemberView, term: number, candidate: NodeId): void {
    const key = `${id} ${term}`;
    const savedVote = hardState.term === term ? hardState.vote : undefined;
    // A second vote can overwrite the first on disk before the first is sent, so consult the disk too.
    const otherVote = this.#votes.get(key) ?? savedVote ?? candidate;
    this.#votes.set(key, candidate);
    const describe = (): string => `${id} votes for ${otherVote} and ${candidate} in term ${term}`;
    this.#expect(otherVote === candidate, 'one vote a term', describe);
    this.#expect(
      hardState.term > term || savedVote !== undefined,
      'a promise is durable before it is spoken',
      () => `${id} announces its vote for ${candidate} in term ${term} before it has saved it`,
    );
  }

  #checkElection(id: NodeId, { term, voters }: RaftNode): void {
    const votes = [...voters].filter(
      (voter) => voter === id || this.#votes.get(`${voter} ${term}`) === id,
    );
    const isElected = voters.has(id) && votes.length > voters.size / 2;
    const describe = (): string =>
      `${id} leads in term ${term} with the votes of ${votes.join(' ')}; the voters are ${[...voters].join(' ')}`;
    this.#expect(isElected, 'a majority elects the leader', describe);
  }

  /**
   * Checks that the entries a follower acknowledges are identical to the leader's. Having the same
   * number of entries is not enough.
   */
  #checkAcknowledgement(view: MemberView, { index, term }: AppendReply): void {
    const log = this.#leaderLogs.get(term);
    if (log === undefined) return;
    // Entries replaced by a snapshot were committed, so fall back to the committed hash.
    const committed = this.committed[index]?.chain;
    const followerHash = view.chain[index] ?? committed;
    const matches = index <= log.lastIndex && followerHash === (log.chain[index] ?? committed);
    const invariant = 'an acknowledgement is true';
    const describe = (): string =>
      `${view.id} acknowledges ${index} to ${this.leaders.get(term)}, whose log of term ${term} differs`;
    this.#expect(matches, invariant, describe, index);
  }

  #expect(condition: boolean, invariant: Invariant, message: () => string, index?: number): void {
    this.#results.expect(condition, invariant, message, index);
  }

  #recordPreVote(candidate: NodeId, term: number, grantor: NodeId): void {
    const key = `${candidate} ${term}`;
    this.#preVoteGrants.set(key, (this.#preVoteGrants.get(key) ?? new Set()).add(grantor));
  }

  /** With PreVote, no member starts a term without pre-votes from a majority (dissertation 9.6). */
  #checkCandidate(id: NodeId, { term, voters }: RaftNode): void {
    const grantors = this.#preVoteGrants.get(`${id} ${term}`) ?? new Set();
    const hasQuorum = grantors.has('leader') || grantors.size + 1 > voters.size / 2;
    const invariant = 'terms begin with a majority';
    this.#expect(
      hasQuorum,
      invariant,
      () => `${id} starts term ${term} after ${grantors.size} pre-votes`,
    );
  }

  #checkApplied(view: MemberView, entry: Entry): void {
    const { index, term } = entry;
    const { id, durable } = view;
    this.#expect(
      index === view.applied + 1,
      'entries are applied in order',
      () => `${id} applies ${index} after ${view.applied}`,
    );
    this.#expect(
      durable.holds(index, term),
      'what is applied is durable',
      () => `${id} applies ${index} of term ${term}; its disk ends at ${durable.lastIndex}`,
      index,
    );
    this.#expect(
      extendLogHash(this.committed[index - 1]?.chain ?? 0, entry) === this.committed[index]?.chain,
      'state machine safety',
      () => `${id} applies entry ${index} of term ${term}, which is not committed`,
      index,
    );
    view.applied = index;
  }

  #checkSnapshot(view: MemberView, index: number): void {
    const { id } = view;
    const committed = this.committed[index];
    const isCommitted = committed !== undefined;
    const describe = (): string =>
      `${id} installs a snapshot at ${index}; its commit index was ${view.commit}`;
    this.#expect(isCommitted, 'snapshots hold committed entries', describe, index);
    this.#expect(index > view.commit, 'old snapshots are ignored', describe, index);
    this.#results.count('snapshots installed');
    view.chain = [];
    view.terms = [];
    view.chain[index] = committed?.chain ?? 0;
    view.lastIndex = index;
    view.commit = index;
    view.applied = index;
    view.changes = [];
    view.isMembershipChecked = false;
  }

  #checkAppended(view: MemberView, core: RaftNode, entry: Entry): void {
    const { id, chain } = view;
    const { index, term } = entry;
    if (index <= view.lastIndex) {
      this.#results.count('overwritten entries');
      const isUncommitted = index > view.commit;
      const describe = (): string => `${id} overwrites entry ${index} in term ${core.term}`;
      this.#expect(isUncommitted, 'committed entries stay', describe, index);
      const isLeader = view.leads !== undefined && view.crowned === undefined;
      this.#expect(!isLeader, 'leader append-only', describe, index);
      view.changes = view.changes.filter((change) => change < index);
    }
    const previousHash = index === 1 ? 0 : chain[index - 1];
    this.#expect(previousHash !== undefined, 'logs have no gaps', () => `${id} appends ${index}`);
    const hash = extendLogHash(previousHash ?? 0, entry);
    chain[index] = hash;
    this.members.recordPrefix({ index, chain: hash }, entry);
    view.terms[index] = term;
    view.lastIndex = index;
    const leaderLog = view.leads === undefined ? undefined : this.#leaderLogs.get(view.leads);
    if (leaderLog !== undefined) {
      leaderLog.chain[index] = hash;
      leaderLog.lastIndex = index;
    }
    if (entry.change !== undefined) view.changes.push(index);
    const key = entryKey(index, term);
    const expectedHash = this.#prefixHashes.get(key);
    if (expectedHash === undefined) this.#prefixHashes.set(key, hash);
    else
      this.#expect(
        expectedHash === hash,
        'log matching',
        () =>
          `${id} stores entry ${index} of term ${term}, but its log up to there differs from that of the entry's leader`,
        index,
      );
  }

  /** Leader completeness: a leader has every entry that was committed in an earlier term. */
  #checkCompleteness(view: MemberView, election: NonNullable<MemberView['crowned']>): void {
    view.crowned = undefined;
    let index = election.committed;
    while (index > 0 && (this.committed[index]?.term ?? 0) >= election.term) index -= 1;
    const leaderHash = view.chain[index];
    // A hash is unknown if a snapshot has replaced its entry.
    const isComplete =
      view.lastIndex >= index &&
      (leaderHash === undefined || leaderHash === this.committed[index]?.chain);
    const describe = (): string =>
      `${view.id} leads in term ${election.term} without ${this.#describeCommitted(index)}`;
    this.#expect(isComplete, 'leader completeness', describe, index);
  }

  #describeCommitted(index: number): string {
    const { chain = 0, term, by = 'the cluster' } = this.committed[index] ?? {};
    const entryTerm = this.members.termOf({ index, chain });
    return `entry ${index} of term ${entryTerm}, which ${by} committed in term ${term}`;
  }

  #checkCommit(view: MemberView, core: RaftNode): void {
    const { id, chain } = view;
    const { commit, term } = core;
    const isFirstToCommit = commit >= this.committed.length;
    for (let index = this.committed.length; index <= commit; index += 1) {
      const hash = chain[index];
      this.#expect(hash !== undefined, 'what is committed is held', () => `${id} lacks ${index}`);
      this.committed.push({ chain: hash ?? 0, term, by: id });
      this.members.recordCommit({ index, chain: hash ?? 0 });
      this.#results.count('committed entries');
    }
    if (isFirstToCommit) this.#checkQuorum(view, commit);
    const matches = chain[commit] === this.committed[commit]?.chain;
    this.#expect(
      matches,
      'state machine safety',
      () => `${id} commits a different entry in place of ${this.#describeCommitted(commit)}`,
      commit,
    );
    view.commit = commit;
    const last = view.changes.findLast((index) => index <= commit);
    if (last === undefined) return;
    view.changes = view.changes.filter((index) => index > commit);
    this.#checkMembership(view, core);
    if (last <= this.#lastChangeIndex) return;
    this.#lastChangeIndex = last;
    this.#results.count('membership changes');
    this.#results.tell(`the members are ${formatMembers(core)} from entry ${last} on`);
  }

  #checkMembership(view: MemberView, core: RaftNode): void {
    view.isMembershipChecked = true;
    const members = formatMembers(core);
    const expectedMembers = formatMembers(this.members.at(core.commit));
    this.#expect(
      expectedMembers === members,
      'members agree on the voters',
      () => `${view.id} has the members ${members}, but its committed log says ${expectedMembers}`,
    );
  }

  /**
   * Checks that a newly committed entry is durable on a majority of the voters. Any voter set that
   * was in effect since this member's previous commit index is accepted.
   */
  #checkQuorum({ id, chain, commit: previousCommit }: MemberView, index: number): void {
    const term = this.members.termOf({ index, chain: chain[index] ?? 0 }) ?? 0;
    const hasEntry = (voter: NodeId): boolean =>
      this.#disks.get(voter)?.holds(index, term) === true;
    const voterSets = this.members.votersBetween(previousCommit, index);
    const hasQuorum = voterSets.some(
      (voters) => voters.filter(hasEntry).length > voters.length / 2,
    );
    const invariant = 'more than half of the voters have what is committed';
    const voters = voterSets.at(-1) ?? [];
    const describe = (): string =>
      `${id} commits ${index}; voters: ${voters.join(' ')}; voters with the entry: ${voters.filter(hasEntry).join(' ')}`;
    this.#expect(hasQuorum, invariant, describe, index);
  }
}

function entryKey(index: number, term: number): number {
  return index * 1_048_576 + term;
}
