// Writes elections to the event log: who campaigns with which last log entry, who votes for whom,
// and why a voter rejects a candidate. A member runs a pre-vote before it campaigns.
import type { Message, NodeId, RaftNode, VoteRequest } from '@corral/raft';

/** A voter's state when it receives a vote request. */
export type Voter = Pick<RaftNode, 'term' | 'role' | 'leader' | 'inLease'> & {
  readonly vote: NodeId | undefined;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

type Asked = { readonly term: number; readonly end: string; readonly why: string };

export class ElectionStory {
  readonly #id: NodeId;
  readonly #tell: (text: string) => void;
  /** Each candidate's latest request, separately for pre-votes and votes. */
  readonly #asked = new Map<string, Asked>();
  /**
   * The last line logged about each candidate. It suppresses the duplicates that retries and
   * duplicated messages would cause.
   */
  readonly #told = new Map<NodeId, string>();

  constructor(id: NodeId, tell: (text: string) => void) {
    this.#id = id;
    this.#tell = tell;
  }

  /** Records a vote request. Call it before the member processes the request. */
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

  /** Logs the vote requests and vote responses that the member sends. */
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

/** Returns the first reason to reject a vote request, in the order in which Raft checks them. */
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
