// Checks Raft's safety invariants (figure 3 of the paper) after each step, at a cost proportional
// to what the step changed. Log prefixes are identified by hash, so one comparison covers all
// earlier entries.
import type { AppendReply, Entry, HardState, Message, NodeId, Recovered } from '../messages.js';
import type { RaftNode } from '../node.js';
import type { Ready } from '../ready.js';
import { extend } from './hash.js';
import { MembersJudge, membersText } from './members-judge.js';
import type { Verdicts } from './verdicts.js';

/** What a member's disk is known to contain. The member's messages are checked against it. */
export type DurableLog = {
  readonly hardState: HardState;
  readonly lastIndex: number;
  /** True if the entry is in the log or covered by a snapshot. */
  holds(index: number, term: number): boolean;
};

/** The checker's record of one member since its last restart. */
export type View = {
  readonly id: NodeId;
  readonly durable: DurableLog;
  /** Hash of the log prefix up to each index, for the entries that Readys have returned so far. */
  chain: number[];
  /** The term of each entry appended since the last restart. */
  terms: number[];
  lastIndex: number;
  commit: number;
  applied: number;
  term: number;
  /** The term in which this member was leader at the last check, if any. */
  leads: number | undefined;
  /**
   * Set when the member has just become leader, until its log has been compared with the entries
   * that were committed at that time.
   */
  crowned: { readonly term: number; readonly committed: number } | undefined;
  /** Indexes of uncommitted membership entries. */
  changes: number[];
};

/** The prefix hashes of a leader's log during its term. The log only grows. */
type LeaderLog = { readonly chain: number[]; lastIndex: number };

type Committed = { readonly chain: number; readonly term: number };

export class RaftJudge {
  readonly committed: Committed[] = [{ chain: 0, term: 0 }];
  readonly #verdicts: Verdicts;
  readonly #preVote: boolean;
  readonly #leaders = new Map<number, NodeId>();
  /** Keyed by term. */
  readonly #leaderLogs = new Map<number, LeaderLog>();
  /** Prefix hashes, keyed by index and term. */
  readonly #prefixes = new Map<number, number>();
  readonly #votes = new Map<string, NodeId>();
  /** The members that granted a pre-vote, keyed by candidate and term. */
  readonly #encouraged = new Map<string, Set<NodeId>>();
  readonly #members = new MembersJudge();
  /** The disks of all members, including stopped ones. */
  readonly #disks = new Map<NodeId, DurableLog>();
  #lastChange = 0;

  /** `preVote` must match the members' `RaftConfig.preVote`. */
  constructor(verdicts: Verdicts, { preVote = true }: { readonly preVote?: boolean } = {}) {
    this.#verdicts = verdicts;
    this.#preVote = preVote;
  }

  /** Records the bootstrap log of the initial members, which is committed by definition. */
  booted(entries: readonly Entry[]): void {
    let chain = 0;
    for (const entry of entries) {
      chain = extend(chain, entry);
      this.#members.saw({ index: entry.index, chain }, entry);
      this.#members.committed({ index: entry.index, chain });
      this.committed.push({ chain, term: entry.term });
      this.#prefixes.set(keyOf(entry.index, entry.term), chain);
    }
  }

  /** Registers a member that has started, and checks the state that it recovered from disk. */
  started(id: NodeId, durable: DurableLog, recovered: Recovered): View {
    this.#disks.set(id, durable);
    return this.wouldStart(id, durable, recovered);
  }

  /** Checks the state that a member would recover from a copy of its disk, without registering that disk. */
  wouldStart(id: NodeId, durable: DurableLog, recovered: Recovered): View {
    const { hardState, snapshot, entries } = recovered;
    const base = (entries[0]?.index ?? (snapshot?.index ?? 0) + 1) - 1;
    const chain: number[] = [];
    chain[base] = this.committed[base]?.chain ?? 0;
    for (const entry of entries) {
      const { index } = entry;
      chain[index] = extend(chain[index - 1] ?? 0, entry);
      this.#members.saw({ index, chain: chain[index] }, entry);
    }
    if (snapshot !== undefined) chain[snapshot.index] = this.committed[snapshot.index]?.chain ?? 0;
    const last = entries.at(-1);
    if (last !== undefined) {
      const same = this.#prefixes.get(keyOf(last.index, last.term)) === chain[last.index];
      const rule = 'a restart finds the log as it was';
      this.#expect(same, rule, () => `${id} has another entry ${last.index}`);
    }
    const commit = Math.max(hardState.commit, snapshot?.index ?? 0);
    const kept = chain[commit] === this.committed[commit]?.chain;
    this.#expect(kept, 'a restart keeps what is committed', () => `${id}: ${commit}`);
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
    };
  }

  /** Checks a member's role, term and commit index. Call it after each of the member's events. */
  looked(view: View, core: RaftNode): void {
    const { id } = view;
    const { term, commit, role } = core;
    if (term !== view.term) {
      this.#expect(term > view.term, 'terms only grow', () => `${id}: ${view.term}, then ${term}`);
      if (role === 'candidate' && this.#preVote) this.#checkCandidate(id, core);
      view.term = term;
    }
    if (commit < view.commit) {
      this.#expect(false, 'the commit index only grows', () => `${id}: ${view.commit}, ${commit}`);
    }
    const leads = role === 'leader' ? term : undefined;
    if (leads === view.leads) return;
    view.leads = leads;
    if (leads === undefined) return;
    const known = this.#leaders.get(leads);
    const first = known === undefined;
    this.#expect(first, 'election safety', () => `${known} and ${id} lead in term ${leads}`);
    this.#leaders.set(leads, id);
    this.#leaderLogs.set(leads, { chain: view.chain.slice(), lastIndex: view.lastIndex });
    view.crowned = { term: leads, committed: this.committed.length - 1 };
    this.#verdicts.count('elections');
    this.#verdicts.tell(`${id} leads in term ${leads}`);
  }

  /** Checks the log entries and the commit index of a Ready. */
  readied(view: View, core: RaftNode, ready: Ready): void {
    this.looked(view, core);
    if (ready.snapshot !== undefined) this.#installed(view, ready.snapshot.index);
    for (const entry of ready.entries) this.#appended(view, core, entry);
    if (view.crowned !== undefined) this.#checkCompleteness(view, view.crowned);
    if (core.commit > view.commit) this.#committedUpTo(view, core);
    const pending = view.changes.length;
    const rule = 'one membership change at a time';
    this.#expect(
      pending <= 1,
      rule,
      () => `${view.id} holds changes at ${view.changes.join(', ')}`,
    );
    for (const entry of ready.committed) this.#applied(view, entry);
  }

  /** Checks that everything an outgoing message promises is already durable. */
  sent(view: View, message: Message): void {
    const { id, durable } = view;
    const { hardState } = durable;
    const { term } = message;
    const newer = hardState.term > term;
    const rule = 'a promise is durable before it is spoken';
    if (message.kind === 'voteReply' && message.granted && !message.preVote) {
      const key = `${id} ${term}`;
      const known = this.#votes.get(key) ?? message.to;
      const one = known === message.to;
      this.#expect(one, 'one vote a term', () => `${id} votes for ${known} and ${message.to}`);
      this.#votes.set(key, message.to);
      const voted = hardState.term === term && hardState.vote === message.to;
      this.#expect(newer || voted, rule, () => `${id} votes in term ${term}`);
    } else if (message.kind === 'voteReply' && message.granted) {
      this.#encourage(message.to, term, id);
    } else if (message.kind === 'timeoutNow') {
      // A leadership transfer starts an election without pre-votes.
      this.#encourage(message.to, term + 1, 'leader');
    } else if (message.kind === 'voteRequest' && !message.preVote) {
      const voted = hardState.term === term && hardState.vote === id;
      this.#expect(newer || voted, rule, () => `${id} asks for votes in term ${term}`);
    } else if (message.kind === 'append') {
      this.#expect(hardState.term >= term, rule, () => `${id} leads in term ${term}`);
    } else if (message.kind === 'appendReply' && message.accepted) {
      // Skip the entry check if a newer leader may have replaced the acknowledged entries since.
      const entryTerm = view.term > term ? undefined : view.terms[message.index];
      const held =
        hardState.term === term &&
        durable.lastIndex >= message.index &&
        (entryTerm === undefined || durable.holds(message.index, entryTerm));
      this.#expect(newer || held, rule, () => `${id} says that it has ${message.index}`);
      if (view.term === term) this.#checkAcknowledgement(view, message);
    } else if (message.kind === 'snapshot') {
      this.#verdicts.count('snapshots sent');
    }
  }

  /**
   * The leader relies on an acknowledged prefix having the same contents as its own log, not just
   * the same length.
   */
  #checkAcknowledgement(view: View, { index, term }: AppendReply): void {
    const log = this.#leaderLogs.get(term);
    if (log === undefined) return;
    // Entries replaced by a snapshot were committed, so fall back to the committed hash.
    const committed = this.committed[index]?.chain;
    const own = view.chain[index] ?? committed;
    const same = index <= log.lastIndex && own === (log.chain[index] ?? committed);
    const rule = 'an acknowledgement is true';
    this.#expect(same, rule, () => {
      const leader = this.#leaders.get(term);
      return `${view.id} acknowledges ${index} to ${leader}, whose log of term ${term} is another`;
    });
  }

  #expect(condition: boolean, invariant: string, message: () => string): void {
    this.#verdicts.expect(condition, invariant, message);
  }

  #encourage(candidate: NodeId, term: number, by: NodeId): void {
    const key = `${candidate} ${term}`;
    this.#encouraged.set(key, (this.#encouraged.get(key) ?? new Set()).add(by));
  }

  /** With PreVote, no member starts a term without pre-votes from a majority (dissertation 9.6). */
  #checkCandidate(id: NodeId, { term, voters }: RaftNode): void {
    const by = this.#encouraged.get(`${id} ${term}`) ?? new Set();
    const enough = by.has('leader') || by.size + 1 > voters.size / 2;
    const rule = 'terms begin with a majority';
    this.#expect(enough, rule, () => `${id} begins term ${term} after ${by.size} pre-votes`);
  }

  #applied(view: View, { index, term }: Entry): void {
    const { id, durable } = view;
    this.#expect(
      index === view.applied + 1,
      'entries are applied in order',
      () => `${id} applies ${index} behind ${view.applied}`,
    );
    this.#expect(
      durable.holds(index, term),
      'what is applied is durable',
      () => `${id} applies ${index} of term ${term}; its disk ends at ${durable.lastIndex}`,
    );
    view.applied = index;
  }

  #installed(view: View, index: number): void {
    const { id } = view;
    const committed = this.committed[index];
    const known = committed !== undefined;
    this.#expect(known, 'snapshots hold committed entries', () => `${id}: ${index}`);
    this.#expect(index > view.commit, 'old snapshots are ignored', () => `${id}: ${index}`);
    this.#verdicts.count('snapshots installed');
    view.chain = [];
    view.terms = [];
    view.chain[index] = committed?.chain ?? 0;
    view.lastIndex = index;
    view.commit = index;
    view.applied = index;
    view.changes = [];
  }

  #appended(view: View, core: RaftNode, entry: Entry): void {
    const { id, chain } = view;
    const { index, term } = entry;
    if (index <= view.lastIndex) {
      this.#verdicts.count('overwritten entries');
      const open = index > view.commit;
      this.#expect(open, 'committed entries stay', () => `${id} overwrites ${index}`);
      const leads = view.leads !== undefined && view.crowned === undefined;
      const rule = 'leader append-only';
      this.#expect(!leads, rule, () => `${id} overwrites ${index} in term ${core.term}`);
      view.changes = view.changes.filter((change) => change < index);
    }
    const before = index === 1 ? 0 : chain[index - 1];
    this.#expect(before !== undefined, 'logs have no gaps', () => `${id} appends ${index}`);
    const hash = extend(before ?? 0, entry);
    chain[index] = hash;
    this.#members.saw({ index, chain: hash }, entry);
    view.terms[index] = term;
    view.lastIndex = index;
    const led = view.leads === undefined ? undefined : this.#leaderLogs.get(view.leads);
    if (led !== undefined) {
      led.chain[index] = hash;
      led.lastIndex = index;
    }
    if (entry.change !== undefined) view.changes.push(index);
    const key = keyOf(index, term);
    const known = this.#prefixes.get(key);
    if (known === undefined) this.#prefixes.set(key, hash);
    else
      this.#expect(known === hash, 'log matching', () => `${id}: entry ${index} of term ${term}`);
  }

  /** Leader completeness: a leader has every entry that was committed in an earlier term. */
  #checkCompleteness(view: View, crowned: NonNullable<View['crowned']>): void {
    view.crowned = undefined;
    let index = crowned.committed;
    while (index > 0 && (this.committed[index]?.term ?? 0) >= crowned.term) index -= 1;
    const held = view.chain[index];
    const rule = 'leader completeness';
    if (index === 0 || held === undefined) {
      this.#expect(view.lastIndex >= index, rule, () => `${view.id} lacks ${index}`);
      return;
    }
    const same = held === this.committed[index]?.chain;
    this.#expect(same, rule, () => `${view.id} leads with another entry at ${index}`);
  }

  #committedUpTo(view: View, core: RaftNode): void {
    const { id, chain } = view;
    const { commit, term } = core;
    const isFirst = commit >= this.committed.length;
    for (let index = this.committed.length; index <= commit; index += 1) {
      const hash = chain[index];
      this.#expect(hash !== undefined, 'what is committed is held', () => `${id} lacks ${index}`);
      this.committed.push({ chain: hash ?? 0, term });
      this.#members.committed({ index, chain: hash ?? 0 });
      this.#verdicts.count('committed entries');
    }
    if (isFirst) this.#checkQuorum(view, commit);
    const same = chain[commit] === this.committed[commit]?.chain;
    this.#expect(same, 'state machine safety', () => `${id} commits another entry at ${commit}`);
    view.commit = commit;
    const last = view.changes.findLast((index) => index <= commit);
    if (last === undefined) return;
    view.changes = view.changes.filter((index) => index > commit);
    const members = membersText(core);
    const known = membersText(this.#members.at(commit));
    const agree = known === members;
    this.#expect(
      agree,
      'members agree on the voters',
      () => `${id}: ${members}; the log: ${known}`,
    );
    if (last <= this.#lastChange) return;
    this.#lastChange = last;
    this.#verdicts.count('membership changes');
    this.#verdicts.tell(`the members are ${members} from entry ${last} on`);
  }

  /** The first member to commit an entry must have a quorum in one of the voter sets that it knew up to then. */
  #checkQuorum({ id, chain, commit: before }: View, index: number): void {
    const term = this.#members.termOf({ index, chain: chain[index] ?? 0 }) ?? 0;
    const holds = (voter: NodeId): boolean => this.#disks.get(voter)?.holds(index, term) === true;
    const known = this.#members.votersBetween(before, index);
    const enough = known.some((voters) => voters.filter(holds).length > voters.length / 2);
    const rule = 'more than half of the voters have what is committed';
    this.#expect(enough, rule, () => {
      const voters = known.at(-1) ?? [];
      return `${id} commits ${index}; of ${voters.join(' ')} have it: ${voters.filter(holds).join(' ')}`;
    });
  }
}

function keyOf(index: number, term: number): number {
  return index * 1_048_576 + term;
}
