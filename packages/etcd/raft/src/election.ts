// Elections: PreVote (dissertation 9.6), voting (3.4, 3.6.1), leadership transfer (3.10), and the
// fast election that starts when the leader's process is known to be gone or when connectivity
// returns.
import type { Core, ElectionRound } from './core.js';
import type { NodeId, TimeoutNow, VoteReply, VoteRequest } from './messages.js';
import { tallyVotes } from './quorum.js';

const fastElectionRetryMs = 20;

/**
 * Starts an election. A pre-vote round comes first, unless PreVote is disabled or this is a
 * leadership transfer.
 */
export function campaign(core: Core, transfer = false): void {
  if (!core.isVoter || core.role === 'leader' || isAwaitingSoloVoteSave(core)) return;
  if (core.config.preVote && !transfer) {
    core.becomePreCandidate();
    requestVotes(core, { preVote: true, transfer: false });
  } else {
    core.becomeCandidate();
    requestVotes(core, { preVote: false, transfer });
  }
  countVotes(core);
}

export function tickElection(core: Core): void {
  core.hasRepliedToAppend = false;
  core.electionElapsed += 1;
  if (core.electionElapsed < core.electionTimeout || !core.isVoter) return;
  core.resetElectionTimer();
  campaign(core);
}

/** The caller has already processed the message's term. */
export function onVoteRequest(core: Core, message: VoteRequest): void {
  // During a fast election, reject pre-votes while this member is a candidate or has voted for one.
  // The candidate may be about to win once a disk write completes, and a new election would depose
  // it.
  const isVoteInProgress =
    core.fastElection !== undefined &&
    (core.role === 'candidate' || core.fastElection.awaitsWinner);
  const canVote =
    core.vote === message.from ||
    (core.vote === undefined && core.leader === undefined) ||
    (message.preVote && message.term > core.term && !isVoteInProgress);
  const granted = canVote && core.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (granted && !message.preVote) {
    core.vote = message.from;
    core.resetElectionTimer();
    // Give the candidate time to win before retrying the fast election.
    if (core.fastElection !== undefined) {
      core.fastElection.awaitsWinner = true;
      scheduleFastElection(core, fastElectionRetryMs);
    }
  }
  replyToVote(core, message, granted);
}

export function replyToVote(core: Core, message: VoteRequest, granted: boolean): void {
  const { preVote } = message;
  // When granting a pre-vote, reply with the requested term. Otherwise, reply with this member's current
  // term.
  const term = granted && preVote ? message.term : core.term;
  const reply: VoteReply = {
    kind: 'voteReply',
    from: core.id,
    to: message.from,
    term,
    preVote,
    granted,
  };
  if (preVote) core.send(reply);
  else core.sendAfterSave(reply);
}

export function onVoteReply(core: Core, message: VoteReply): void {
  const expectedRole = message.preVote ? 'preCandidate' : 'candidate';
  if (core.role !== expectedRole) return;
  // Ignore a stale grant from an earlier pre-vote round, whose term has already been reached.
  if (message.preVote && message.granted && message.term !== core.term + 1) return;
  if (!core.votes.has(message.from)) core.votes.set(message.from, message.granted);
  countVotes(core);
}

export function onTimeoutNow(core: Core, message: TimeoutNow): void {
  if (core.leader === message.from) campaign(core, true);
}

/**
 * Starts a fast election when the leader's process is gone: its connection was reset or closed, and
 * reconnecting was refused. Ends the leader lease and schedules a pre-vote. Each member waits
 * according to its rank, so the first candidate runs unopposed.
 */
export function onLeaderLost(core: Core, leader: NodeId): void {
  if (core.leader !== leader || core.role === 'leader' || core.config.quickAttempts === 0) return;
  core.leader = undefined;
  if (core.isVoter) startFastElection(core, leader);
}

/**
 * Called when a connection to a voter is established. Starts a fast election if this member's
 * pre-vote has been stalled for at least a tick. Connectivity returns to all members at once, so
 * fast elections are staggered to avoid a split vote.
 */
export function onReachable(core: Core, node: NodeId): void {
  const isPreVoteStalled = core.role === 'preCandidate' && core.electionElapsed > 0;
  if (!isPreVoteStalled || core.config.quickAttempts === 0) sendVoteRequest(core, node);
  else if (core.fastElection === undefined && core.voters.has(node))
    startFastElection(core, undefined);
}

function startFastElection(core: Core, lostLeader: NodeId | undefined): void {
  const remainingVoters = [...core.voters].filter((voter) => voter !== lostLeader).sort();
  const rank = Math.max(0, remainingVoters.indexOf(core.id));
  core.fastElection = {
    attemptsLeft: core.config.quickAttempts,
    rank,
    lostLeader,
    awaitsWinner: false,
  };
  scheduleFastElection(core, 0);
}

/** Starts the next attempt of a fast election when its timer fires. */
export function onWake(core: Core, token: number): void {
  const { fastElection } = core;
  if (token !== core.wakeToken || fastElection === undefined) return;
  if (fastElection.attemptsLeft <= 0) {
    core.fastElection = undefined;
    return;
  }
  fastElection.attemptsLeft -= 1;
  fastElection.awaitsWinner = false;
  scheduleFastElection(core, fastElectionRetryMs);
  // If this member is already a candidate, let that election finish. Its votes may only be waiting
  // for a disk write.
  if (core.role !== 'candidate') campaign(core);
}

function scheduleFastElection(core: Core, extraMs: number): void {
  const { quickRankMs, quickJitterMs, random } = core.config;
  const rank = core.fastElection?.rank ?? 0;
  core.requestWake(extraMs + rank * quickRankMs + random.next() * quickJitterMs);
}

function requestVotes(core: Core, round: ElectionRound): void {
  core.votes.set(core.id, true);
  core.electionRound = round;
  for (const voter of core.voters) sendVoteRequest(core, voter);
}

/** Sends a vote request to a voter that has not replied yet (5.1: servers retry). */
function sendVoteRequest(core: Core, to: NodeId): void {
  const { electionRound: round, log, role, votes, voters } = core;
  if (role !== 'candidate' && role !== 'preCandidate') return;
  if (!voters.has(to) || votes.has(to)) return;
  const request: VoteRequest = {
    kind: 'voteRequest',
    from: core.id,
    to,
    term: round.preVote ? core.term + 1 : core.term,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    ...round,
  };
  if (round.preVote) core.send(request);
  else core.sendAfterSave(request);
}

/**
 * True if this member is the only voter and is waiting for its own vote to be persisted. Starting
 * another election would only restart that wait.
 */
function isAwaitingSoloVoteSave(core: Core): boolean {
  return core.role === 'candidate' && core.soloElectionTerm === core.term;
}

function countVotes(core: Core): void {
  const { fastElection, voters, votes } = core;
  // If any voter has rejected this candidate, count the lost leader's vote as a rejection too.
  // Otherwise two candidates in the same term would both wait for that vote. If no voter has, keep
  // waiting, because the lost leader may restart and grant its vote.
  const hasRejection = [...votes.values()].includes(false);
  const lostLeader = hasRejection ? fastElection?.lostLeader : undefined;
  const assumeRejection = lostLeader !== undefined && !votes.has(lostLeader);
  const result = tallyVotes(
    voters,
    assumeRejection ? new Map([...votes, [lostLeader, false]]) : votes,
  );
  if (result === 'open') return;
  if (result === 'lost') {
    core.becomeFollower(core.term, undefined);
    return;
  }
  if (core.role === 'preCandidate') {
    core.becomeCandidate();
    requestVotes(core, { preVote: false, transfer: false });
    countVotes(core);
  } else if (core.role === 'candidate' && core.voters.size > 1) {
    core.becomeLeader();
  } else if (core.role === 'candidate') {
    // As the only voter, record the term and become leader after the save. This member's own vote is a
    // majority, but counts only once it is durable.
    core.soloElectionTerm = core.term;
  }
}
