// Writes elections to the event log: who campaigns with which last log entry, who votes for whom,
// and why a voter rejects a candidate. A member runs a pre-vote before it campaigns.
import type { Message, NodeId, RaftNode, VoteRequest } from '@corral/raft';

/** A voter's state when it receives a vote request. */
type VoterState = Pick<RaftNode, 'term' | 'role' | 'leader' | 'inLease'> & {
  readonly vote: NodeId | undefined;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

type ReceivedRequest = {
  readonly term: number;
  readonly logEnd: string;
  readonly rejectionReason: string;
};

export class ElectionLog {
  readonly #id: NodeId;
  readonly #log: (text: string) => void;
  /** Each candidate's latest request, separately for pre-votes and votes. */
  readonly #requests = new Map<string, ReceivedRequest>();
  /** The last line logged about each candidate, used to skip repeats from retries and duplicated messages. */
  readonly #lastLines = new Map<NodeId, string>();

  constructor(id: NodeId, log: (text: string) => void) {
    this.#id = id;
    this.#log = log;
  }

  /** Call this before the member processes the request. */
  onVoteRequest(core: RaftNode, request: VoteRequest): void {
    const { vote, lastIndex } = core.status();
    const { term, role, leader, inLease, lastTerm } = core;
    const rejectionReason = explainRejection(
      { term, role, leader, inLease, vote, lastIndex, lastTerm },
      request,
    );
    const { from, preVote } = request;
    this.#requests.set(requestKey(from, preVote), {
      term: request.term,
      logEnd: formatLogEnd(lastIndex, lastTerm),
      rejectionReason,
    });
    if (preVote || request.transfer || request.term <= term || !inLease) return;
    this.#logOnce(
      from,
      `${this.#id} ignores the vote request of ${from} in term ${request.term}: ${rejectionReason}`,
    );
  }

  onSend(message: Message): void {
    if (message.kind === 'voteRequest') this.#logCampaign(message);
    if (message.kind !== 'voteReply') return;
    const { to, preVote, granted } = message;
    const received = this.#requests.get(requestKey(to, preVote));
    if (received === undefined) return;
    const { term, logEnd, rejectionReason } = received;
    const verb = preVote
      ? `would${granted ? '' : ' not'} vote`
      : granted
        ? 'votes'
        : 'does not vote';
    const reason = granted ? `its own log ends at ${logEnd}` : rejectionReason;
    this.#logOnce(to, `${this.#id} ${verb} for ${to} in term ${term}: ${reason}`);
  }

  #logCampaign({ term, preVote, transfer, lastIndex, lastTerm }: VoteRequest): void {
    const campaignVerb = transfer ? 'campaigns after a leadership transfer' : 'campaigns';
    const verb = preVote ? 'starts a pre-vote' : campaignVerb;
    const logEnd = formatLogEnd(lastIndex, lastTerm);
    this.#logOnce(this.#id, `${this.#id} ${verb} in term ${term}: its log ends at ${logEnd}`);
  }

  #logOnce(candidate: NodeId, text: string): void {
    if (this.#lastLines.get(candidate) === text) return;
    this.#lastLines.set(candidate, text);
    this.#log(text);
  }
}

/** Returns the first reason that applies for rejecting a vote request. */
export function explainRejection(voter: VoterState, request: VoteRequest): string {
  const { term, role, leader, inLease, vote, lastIndex, lastTerm } = voter;
  const leaderReason = role === 'leader' ? 'it is the leader' : `it follows ${leader}`;
  if (request.term < term) return `it is in term ${term}`;
  if (request.term > term && inLease && !request.transfer) return leaderReason;
  const isBehind =
    request.lastTerm < lastTerm || (request.lastTerm === lastTerm && request.lastIndex < lastIndex);
  if (isBehind) return `its own log ends at ${formatLogEnd(lastIndex, lastTerm)}`;
  if (request.term === term && vote !== undefined) return `it has already voted for ${vote}`;
  return leader === undefined ? 'it is waiting for another election to finish' : leaderReason;
}

function requestKey(candidate: NodeId, preVote: boolean): string {
  return `${candidate} ${preVote}`;
}

function formatLogEnd(index: number, term: number): string {
  return `entry ${index} of term ${term}`;
}
