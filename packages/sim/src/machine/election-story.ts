// Elections as the story of a world tells them: who stands with which end of the log, who votes for whom, and why a
// voter refuses. Before a member stands, it starts a pre-vote (pre-vote).
import type { Message, NodeId, RaftNode, VoteRequest } from '@corral/raft';

/** The facts that a voter has when it is asked. */
export type Voter = Pick<RaftNode, 'term' | 'role' | 'leader' | 'inLease'> & {
  readonly vote: NodeId | undefined;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

type Asked = { readonly term: number; readonly end: string; readonly why: string };

export class ElectionStory {
  readonly #id: NodeId;
  readonly #tell: (text: string) => void;
  /** The last question of each candidate, in a pre-vote and in an election. */
  readonly #asked = new Map<string, Asked>();
  /** The last line about each candidate: it asks again and again, and so do networks that send things twice. */
  readonly #told = new Map<NodeId, string>();

  constructor(id: NodeId, tell: (text: string) => void) {
    this.#id = id;
    this.#tell = tell;
  }

  /** Before the member deals with it. */
  asked(core: RaftNode, request: VoteRequest): void {
    const { vote, lastIndex } = core.status();
    const { term, role, leader, inLease, lastTerm } = core;
    const why = whyNot({ term, role, leader, inLease, vote, lastIndex, lastTerm }, request);
    const { from, preVote } = request;
    this.#asked.set(keyOf(from, preVote), {
      term: request.term,
      end: endOf(lastIndex, lastTerm),
      why,
    });
    if (preVote || request.transfer || request.term <= term || !inLease) return;
    this.#once(
      from,
      `${this.#id} ignores the vote request of ${from} in term ${request.term}: ${why}`,
    );
  }

  /** The requests and answers that the member sends. */
  says(message: Message): void {
    if (message.kind === 'voteRequest') this.#stands(message);
    if (message.kind !== 'voteReply') return;
    const { to, preVote, granted } = message;
    const asked = this.#asked.get(keyOf(to, preVote));
    if (asked === undefined) return;
    const { term, end, why } = asked;
    const does = preVote
      ? `would${granted ? '' : ' not'} vote`
      : granted
        ? 'votes'
        : 'does not vote';
    const reason = granted ? `its own log ends at ${end}` : why;
    this.#once(to, `${this.#id} ${does} for ${to} in term ${term}: ${reason}`);
  }

  #stands({ term, preVote, transfer, lastIndex, lastTerm }: VoteRequest): void {
    const stands = transfer ? 'campaigns after a leadership transfer' : 'campaigns';
    const does = preVote ? 'starts a pre-vote' : stands;
    const end = endOf(lastIndex, lastTerm);
    this.#once(this.#id, `${this.#id} ${does} in term ${term}: its log ends at ${end}`);
  }

  #once(candidate: NodeId, text: string): void {
    if (this.#told.get(candidate) === text) return;
    this.#told.set(candidate, text);
    this.#tell(text);
  }
}

/** The first reason against a vote, in the order in which a member looks at them. */
export function whyNot(voter: Voter, request: VoteRequest): string {
  const { term, role, leader, inLease, vote, lastIndex, lastTerm } = voter;
  const led = role === 'leader' ? 'it is the leader' : `it follows ${leader}`;
  if (request.term < term) return `it is in term ${term}`;
  if (request.term > term && inLease && !request.transfer) return led;
  const isBehind =
    request.lastTerm < lastTerm || (request.lastTerm === lastTerm && request.lastIndex < lastIndex);
  if (isBehind) return `its own log ends at ${endOf(lastIndex, lastTerm)}`;
  if (request.term === term && vote !== undefined) return `it has already voted for ${vote}`;
  return leader === undefined ? 'it is waiting for another election to finish' : led;
}

function keyOf(candidate: NodeId, preVote: boolean): string {
  return `${candidate} ${preVote}`;
}

function endOf(index: number, term: number): string {
  return `entry ${index} of term ${term}`;
}
