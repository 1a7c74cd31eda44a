// Validates incoming messages. Peers are trusted to follow the protocol, but a malformed message
// from a bug or a corrupt frame must be dropped without harming the node.
import type { Entry, Message, SnapshotMeta } from './messages.js';

export function isWellFormed(message: Message): boolean {
  if (!isIntegerAtLeast(message.term, 1)) return false;
  switch (message.kind) {
    case 'voteRequest':
      return isIntegerAtLeast(message.lastIndex) && isIntegerAtLeast(message.lastTerm);
    case 'append':
      return (
        isIntegerAtLeast(message.prevIndex) &&
        isIntegerAtLeast(message.prevTerm) &&
        message.prevTerm <= message.term &&
        isIntegerAtLeast(message.commit) &&
        areValidEntries(message.entries, message.prevIndex, message.prevTerm, message.term)
      );
    case 'appendReply':
      return (
        isIntegerAtLeast(message.index) &&
        isIntegerAtLeast(message.hintIndex) &&
        isIntegerAtLeast(message.hintTerm)
      );
    case 'heartbeat':
      return isIntegerAtLeast(message.commit) && isIntegerAtLeast(message.readRound);
    case 'heartbeatReply':
      return isIntegerAtLeast(message.readRound);
    case 'snapshot':
      return isValidSnapshot(message.meta, message.term);
    case 'voteReply':
    case 'timeoutNow':
      return true;
    default:
      return false;
  }
}

function isValidSnapshot({ index, term, voters }: SnapshotMeta, messageTerm: number): boolean {
  return (
    isIntegerAtLeast(index, 1) &&
    isIntegerAtLeast(term, 1) &&
    term <= messageTerm &&
    voters.length > 0
  );
}

function areValidEntries(
  entries: readonly Entry[],
  prevIndex: number,
  prevTerm: number,
  messageTerm: number,
): boolean {
  let termMin = Math.max(1, prevTerm);
  for (const [i, { index, term }] of entries.entries()) {
    if (index !== prevIndex + 1 + i || !isIntegerAtLeast(term, termMin) || term > messageTerm)
      return false;
    termMin = term;
  }
  return true;
}

function isIntegerAtLeast(value: number, min = 0): boolean {
  return Number.isSafeInteger(value) && value >= min;
}
