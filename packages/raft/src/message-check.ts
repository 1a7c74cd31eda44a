// Validates incoming messages. Peers are trusted to follow the protocol, but a bug or a corrupt
// frame must not cost more than that one message.
import type { Entry, Message, SnapshotMeta } from './messages.js';

export function isWellFormed(message: Message): boolean {
  if (!isCount(message.term, 1)) return false;
  switch (message.kind) {
    case 'voteRequest':
      return isCount(message.lastIndex) && isCount(message.lastTerm);
    case 'append':
      return (
        isCount(message.prevIndex) &&
        isCount(message.prevTerm) &&
        message.prevTerm <= message.term &&
        isCount(message.commit) &&
        follows(message.entries, message.prevIndex, message.prevTerm, message.term)
      );
    case 'appendReply':
      return isCount(message.index) && isCount(message.hintIndex) && isCount(message.hintTerm);
    case 'heartbeat':
      return isCount(message.commit) && isCount(message.readRound);
    case 'heartbeatReply':
      return isCount(message.readRound);
    case 'snapshot':
      return isSnapshot(message.meta, message.term);
    case 'voteReply':
    case 'timeoutNow':
      return true;
    default:
      return false;
  }
}

function isSnapshot({ index, term, voters }: SnapshotMeta, messageTerm: number): boolean {
  return isCount(index, 1) && isCount(term, 1) && term <= messageTerm && voters.length > 0;
}

function follows(
  entries: readonly Entry[],
  prevIndex: number,
  prevTerm: number,
  messageTerm: number,
): boolean {
  let termMin = Math.max(1, prevTerm);
  for (const [i, { index, term }] of entries.entries()) {
    if (index !== prevIndex + 1 + i || !isCount(term, termMin) || term > messageTerm) return false;
    termMin = term;
  }
  return true;
}

function isCount(value: number, least = 0): boolean {
  return Number.isSafeInteger(value) && value >= least;
}
