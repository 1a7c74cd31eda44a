// Failures of etcd in words for people.
import type { FailureKind, Seen } from '@corral/witness';
import { sentAgain } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import type { Dialect, FailureWords } from '../runs/protocol.js';
import { explainLateStart, momentsOf } from './late-start.js';

const tryAgain = 'try again after a pause, until a time limit of your own is over';

const inOneWrite =
  'write in one transaction what belongs together, and to give a lease to what a dead process must not hold';

const failureWords: Readonly<Partial<Record<FailureKind, FailureWords>>> = {
  'answer-lost': {
    story: 'The answer to this request was lost, after the store had taken it:',
    helps:
      'write something that you recognize, and to look for it after an error, and when your condition does not hold: some clients send a request again by themselves',
  },
  refused: {
    story: 'This request failed, and the store did not take it:',
    helps: 'try again',
  },
  'lease-expired': {
    story: 'The leases of the program ended just before this request:',
    helps:
      'let each write demand, in its transaction, that your own key is there, and to begin anew with another lease when it is not',
  },
  'watch-ended': {
    story: 'The watch ended before this event:',
    helps: 'watch again from the revision behind the last event',
  },
  'renewal-lost': {
    story: 'The stream of this renewal ended:',
    helps: 'renew again, or to ask for a new lease',
  },
  'watch-compacted': {
    story: 'The watch ended before this event, and the store was compacted past it:',
    helps: 'read everything again, and to watch from there',
  },
  'leader-killed': {
    story: 'The leader was killed when this request came, and stayed away:',
    helps: 'know the addresses of all members',
  },
  'no-leader': {
    story: 'Nobody led for 2 s from this request on:',
    helps: tryAgain,
  },
  overtaken: {
    story: 'While this request was on its way, another request wrote the same key:',
    helps: 'write in a transaction, on the condition that the key is as you have read it',
  },
  'killed-before': {
    story: 'The process that sent this request was killed before the store got it:',
    helps: inOneWrite,
  },
  'killed-after': {
    story: 'The process that sent this request was killed when the store had taken it:',
    helps: inOneWrite,
  },
  'late-start': {
    story: 'The store came up 2 s after the program.',
    helps: tryAgain,
  },
};

const overtakenWatch: FailureWords = {
  story: 'While this watch was on its way, another request wrote one of its keys:',
  helps: 'watch from the revision behind the one that you have read',
};

export const etcdDialect: Dialect = {
  server: 'Store',
  ofTest:
    'If your test itself sent this request, let it use CORRAL_DIRECT_ENDPOINTS: none fails there.',
  hasTestLibrary: true,
  wordsOf: (kind, hit) =>
    kind === 'overtaken' && hit?.sort === 'watch' ? overtakenWatch : failureWords[kind],
  looseName,
  explain,
  momentsOf: (shown) => (shown.failure?.kind === 'late-start' ? momentsOf(shown) : []),
};

function explain(shown: Attempt): readonly string[] {
  if (shown.failure?.kind === 'late-start') return explainLateStart(shown);
  const { seen } = shown;
  const hits = seen.filter(({ failure }) => failure !== undefined);
  const [hit] = hits;
  const last = seen.at(-1);
  if (hit === undefined || last === undefined) return [];
  const second = sentAgain(hit, seen);
  if (hit.failure === 'answer-lost' && second?.answer === 'condition did not hold') {
    return [
      'The second request met what the first one had done, and the program took that for a failure.',
    ];
  }
  if (hit.failure === 'leader-killed' && last === hit) {
    return ['After that, the program reached no other member. Does it know all addresses?'];
  }
  if (hits.length > 1 && last === hits.at(-1)) {
    const seconds = ((last.at - hit.at) / 1000).toFixed(1);
    return [`The program asked ${hits.length} times within ${seconds} s, and gave up.`];
  }
  return [];
}

/** A mend mostly changes the condition of a transaction, and keeps its last key. */
function looseName(name: string, { seen }: Attempt): string {
  const [, key] = /^Txn: .* ([^\s*]+)$/.exec(name) ?? [];
  const hit = seen.findIndex(({ failure }) => failure !== undefined);
  if (key === undefined || hit === -1) return name;
  const isOther = (one: Seen): boolean =>
    one.name !== name && one.name.startsWith('Txn: ') && one.name.endsWith(key);
  return seen.slice(0, hit).some(isOther) ? name : `Txn: *${key}`;
}
