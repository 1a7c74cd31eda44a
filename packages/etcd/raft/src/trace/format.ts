// Formats entries, messages and Readys for scenarios and traces. An entry is written as index/term.
import type { Entry, Message, Ready, Status } from '../index.js';

export function formatEntries(entries: readonly Entry[]): string {
  return entries.map(formatEntry).join(' ');
}

function formatEntry({ index, term, kind, data, change }: Entry): string {
  const position = `${index}/${term}`;
  if (change !== undefined) return `${position}(${change.kind} ${change.node})`;
  if (kind === 'empty') return `${position}()`;
  return data.length === 0 ? position : `${position}"${String.fromCharCode(...data)}"`;
}

/** Formats a message without its sender and recipient. By default, the text holds no command's data. */
export function formatMessage(
  message: Message,
  formatList: typeof formatEntries = formatPositions,
): string {
  const { term } = message;
  switch (message.kind) {
    case 'voteRequest': {
      const kind = message.preVote ? 'pre-vote' : 'vote';
      const transfer = message.transfer ? ' transfer' : '';
      return `${kind}? term ${term} last ${message.lastIndex}/${message.lastTerm}${transfer}`;
    }
    case 'voteReply':
      return `${message.preVote ? 'pre-vote' : 'vote'} ${message.granted ? 'yes' : 'no'} term ${term}`;
    case 'append': {
      const { prevIndex, prevTerm, entries, commit } = message;
      return `append term ${term} after ${prevIndex}/${prevTerm} [${formatList(entries)}] commit ${commit}`;
    }
    case 'appendReply':
      return message.accepted
        ? `accepted term ${term} up to ${message.index}`
        : `rejected term ${term} at ${message.index}, hint ${message.hintIndex}/${message.hintTerm}`;
    case 'heartbeat':
      return `heartbeat term ${term} commit ${message.commit}${formatRound(message.readRound)}`;
    case 'heartbeatReply':
      return `heartbeat reply term ${term}${formatRound(message.readRound)}`;
    case 'snapshot':
      return `snapshot term ${term} of ${message.meta.index}/${message.meta.term}`;
    case 'timeoutNow':
      return `timeout now term ${term}`;
    default:
      // An experiment may add a kind of message without changing this file.
      return listScalars(message)
        .map((field) => field.join(' '))
        .join(' ');
  }
}

/** Returns the kind, and the fields that cannot hold a user's keys or values. */
export function listScalars(message: Message): readonly [string, unknown][] {
  return Object.entries(message).filter(
    ([key, value]) => key === 'kind' || ['number', 'bigint', 'boolean'].includes(typeof value),
  );
}

function formatPositions(entries: readonly Pick<Entry, 'index' | 'term'>[]): string {
  const items = entries.map(({ index, term }) => `${index}/${term}`);
  return (items.length > 4 ? [items[0], '…', items.at(-1)] : items).join(' ');
}

function formatRound(round: number): string {
  return round === 0 ? '' : ` round ${round}`;
}

/** Formats the effects of a Ready, except for its messages. */
export function formatReady(ready: Ready): readonly string[] {
  const { hardState, entries, snapshot, soft, wake, committed } = ready;
  const lines: string[] = [];
  if (soft !== undefined) {
    const leader = soft.leader === undefined ? 'no leader' : `${soft.leader} leads`;
    lines.push(`is ${soft.role} in term ${soft.term}, ${leader}`);
  }
  const saves: string[] = [];
  if (hardState !== undefined) {
    const { term, vote, commit } = hardState;
    saves.push(`term ${term} vote ${vote ?? '-'} commit ${commit}`);
  }
  if (snapshot !== undefined) {
    const { index, term, voters, learners = [] } = snapshot;
    const learnerText = learners.length === 0 ? '' : `, learners ${learners.join(' ')}`;
    saves.push(`snapshot ${index}/${term} of ${voters.join(' ')}${learnerText}`);
  }
  if (entries.length > 0) saves.push(formatEntries(entries));
  if (saves.length > 0) lines.push(`${ready.mustSync ? 'saves' : 'notes'} ${saves.join(', ')}`);
  if (committed.length > 0) lines.push(`applies ${formatEntries(committed)}`);
  for (const { id, index } of ready.reads) lines.push(`confirms read ${id} at ${index}`);
  for (const { id } of ready.failedReads) lines.push(`fails read ${id}`);
  if (wake !== undefined) lines.push(`requests a wake-up in ${wake.afterMs} ms`);
  return lines;
}

export function formatStatus(status: Status): readonly string[] {
  const { id, role, term, leader = '-', commit, applied, voters, learners, progress } = status;
  const members = [...voters, ...(learners.length === 0 ? [] : ['learners', ...learners])].join(
    ' ',
  );
  return [
    `${id} ${role} term ${term} leader ${leader} commit ${commit} applied ${applied} voters ${members}`,
    ...[...progress].map(([peer, { state, match, next, inflight }]) => {
      return `  ${peer} ${state} match ${match} next ${next} inflight ${inflight}`;
    }),
  ];
}
