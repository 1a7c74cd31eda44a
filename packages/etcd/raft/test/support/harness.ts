// A test harness for a single Raft node. It exposes every message that the node sends, and lets the
// test decide when saves complete.
import { seededPrng } from '@corral/kit';
import { RaftNode, defaultConfig } from '../../src/index.js';
import type {
  Append,
  Entry,
  FailedRead,
  MembershipChange,
  Message,
  NodeId,
  RaftConfig,
  ReadState,
  Ready,
  SnapshotMeta,
  Term,
} from '../../src/index.js';

const noBytes = new Uint8Array(0);

export type HarnessOptions = {
  readonly voters?: readonly NodeId[];
  /** The term of each log entry, starting at index 1. */
  readonly log?: readonly Term[];
  readonly term?: Term;
  readonly vote?: NodeId;
  readonly commit?: number;
  readonly snapshot?: SnapshotMeta;
  readonly config?: Partial<RaftConfig>;
};

export function entry(index: number, term: Term, data: Uint8Array = noBytes): Entry {
  return { index, term, kind: 'command', data, change: undefined };
}

export function membershipChange(kind: MembershipChange['kind'], node: NodeId): MembershipChange {
  return { kind, node, context: noBytes };
}

/** Runs member "a", by default in a cluster of a, b and c, with a log of the given terms. */
export class Harness {
  readonly core: RaftNode;
  readonly reads: ReadState[] = [];
  readonly failedReads: FailedRead[] = [];
  readonly applied: number[] = [];
  readonly appliedTerms: Term[] = [];
  readonly readys: Ready[] = [];

  constructor(options: HarnessOptions = {}) {
    const { voters = ['a', 'b', 'c'], log = [], vote, config = {} } = options;
    const snapshot = options.snapshot ?? { index: 0, term: 0, voters };
    const entries = log.map((term, i) => entry(snapshot.index + 1 + i, term));
    const term = options.term ?? log.at(-1) ?? snapshot.term;
    const commit = options.commit ?? 0;
    this.core = new RaftNode(
      { ...defaultConfig, preVote: false, id: 'a', random: seededPrng(1), ...config },
      { hardState: { term, vote, commit }, snapshot, entries },
    );
  }

  takeReady(): Ready {
    const ready = this.core.ready();
    this.readys.push(ready);
    this.reads.push(...ready.reads);
    this.failedReads.push(...ready.failedReads);
    this.applied.push(...ready.committed.map(({ index }) => index));
    this.appliedTerms.push(...ready.committed.map(({ term }) => term));
    return ready;
  }

  /** Processes all Readys, saving each immediately, and returns the messages sent. */
  drain(): Message[] {
    const sent: Message[] = [];
    while (this.core.hasReady()) {
      const ready = this.takeReady();
      sent.push(...ready.messages);
      this.core.saved(ready.number);
      sent.push(...ready.messagesAfterSave);
    }
    return sent;
  }

  /** Delivers a message and returns the messages sent in response. */
  step(message: Message): Message[] {
    this.core.step(message);
    return this.drain();
  }

  stepUnsaved(message: Message): Ready {
    this.core.step(message);
    return this.takeReady();
  }

  /** Proposes a command and returns the messages sent. */
  propose(): Message[] {
    this.core.propose(new Uint8Array(1));
    return this.drain();
  }

  proposeMembership(kind: MembershipChange['kind'], node: NodeId): Message[] {
    this.core.proposeMembership(membershipChange(kind, node));
    return this.drain();
  }

  campaign(): Message[] {
    this.core.campaign();
    return this.drain();
  }

  /** Ticks until `isDone` returns true, at most `limit` times. Returns the number of ticks. */
  tickUntil(isDone: () => boolean, limit = 100): number {
    for (let ticks = 0; ticks <= limit; ticks += 1) {
      if (isDone()) return ticks;
      this.core.tick();
    }
    throw new Error(`condition not met after ${limit} ticks`);
  }

  tick(count: number): Message[] {
    for (let i = 0; i < count; i += 1) this.core.tick();
    return this.drain();
  }

  /** Wins an election in a new term with the votes of `voters`. */
  becomeLeader(...voters: readonly NodeId[]): Message[] {
    const sent = this.campaign();
    const { term } = this.core;
    for (const from of voters) sent.push(...this.step(voteReply(from, term)));
    return sent;
  }

  acknowledge(from: NodeId, index: number): Message[] {
    return this.step(appendAck(from, this.core.term, index));
  }
}

/** Creates a leader in a new term, whose log is committed and replicated to all voters. */
export function createStableLeader(options: HarnessOptions = {}): Harness {
  const harness = new Harness(options);
  const others = harness.core.status().voters.filter((id) => id !== 'a');
  harness.becomeLeader(...others);
  for (const from of others) harness.acknowledge(from, harness.core.status().lastIndex);
  return harness;
}

export function voteReply(from: NodeId, term: Term, granted = true): Message {
  return { kind: 'voteReply', from, to: 'a', term, preVote: false, granted };
}

export function preVoteReply(from: NodeId, term: Term, granted = true): Message {
  return { kind: 'voteReply', from, to: 'a', term, preVote: true, granted };
}

export function appendAck(from: NodeId, term: Term, index: number): Message {
  const kind = 'appendReply';
  return { kind, from, to: 'a', term, accepted: true, index, hintIndex: 0, hintTerm: 0 };
}

export function append(
  from: NodeId,
  term: Term,
  prev: readonly [index: number, term: Term],
  terms: readonly Term[],
  commit = 0,
): Append {
  const [prevIndex, prevTerm] = prev;
  const entries = terms.map((entryTerm, i) => entry(prevIndex + 1 + i, entryTerm));
  return { kind: 'append', from, to: 'a', term, prevIndex, prevTerm, entries, commit };
}

export function voteRequest(
  from: NodeId,
  term: Term,
  last: readonly [index: number, term: Term],
  options: { readonly preVote?: boolean; readonly transfer?: boolean } = {},
): Message {
  const { preVote = false, transfer = false } = options;
  const [lastIndex, lastTerm] = last;
  return { kind: 'voteRequest', from, to: 'a', term, preVote, lastIndex, lastTerm, transfer };
}

export function heartbeat(from: NodeId, term: Term, commit = 0, readRound = 0): Message {
  return { kind: 'heartbeat', from, to: 'a', term, commit, readRound };
}

export function heartbeatReply(from: NodeId, term: Term, readRound: number): Message {
  return { kind: 'heartbeatReply', from, to: 'a', term, readRound };
}

export function filterByKind<Kind extends Message['kind']>(
  messages: readonly Message[],
  kind: Kind,
): Extract<Message, { kind: Kind }>[] {
  return messages.filter(
    (message): message is Extract<Message, { kind: Kind }> => message.kind === kind,
  );
}

export function lastWakeToken(harness: Harness): number {
  return harness.readys.findLast(({ wake }) => wake !== undefined)!.wake!.token;
}

export function fireWake(harness: Harness): void {
  harness.core.wake(lastWakeToken(harness));
  harness.drain();
}
