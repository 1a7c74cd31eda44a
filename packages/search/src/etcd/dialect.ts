// Faults of etcd in words for people.
import { conditionUnmet } from '@corral/witness';
import type { FailureKind, Seen } from '@corral/witness';
import { retryOf } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';
import { explainLateStart, momentsOf } from './late-start.js';

const keepRetrying = 'Retry with a backoff, until a deadline of your own.';
const inOneWrite =
  'Write in one transaction what belongs together, and attach a lease to what a dead process must not hold.';

const failureWords: Readonly<Record<FailureKind<'etcd'>, FailureWords>> = {
  'answer-lost': {
    short: 'response lost',
    story: 'The response to this request was lost, after etcd had applied it:',
    advice:
      'Make the write idempotent: store an ID of your own with it, and check for that ID after an error or a failed condition. Some clients retry by themselves.',
    arrows: { back: 'broken' },
  },
  refused: {
    short: 'refused',
    story: 'This request failed, and etcd did not apply it:',
    advice: 'Retry the request.',
    advisesRetry: true,
    arrows: { go: 'broken' },
  },
  'lease-expired': {
    short: 'lease expired',
    story: "The application's leases expired just before this request:",
    advice:
      'Make each write conditional on your own key, and start over with a new lease when that key is gone.',
  },
  'watch-ended': {
    short: 'watch ended',
    story: 'The watch ended before this event:',
    advice: 'Resume the watch from the revision after the last event.',
    arrows: { back: 'broken' },
  },
  'renewal-lost': {
    short: 'renewal lost',
    story: 'The stream of this lease renewal ended:',
    advice: 'Open a new stream and renew again, or ask for a new lease.',
    arrows: { back: 'broken' },
  },
  'watch-compacted': {
    short: 'watch compacted',
    story: 'The watch ended before this event, and etcd was compacted past it:',
    advice: 'Read everything again, and watch from that revision.',
    arrows: { back: 'broken' },
  },
  'leader-killed': {
    short: 'leader killed',
    story: 'The leader was killed when this request arrived, and stayed down:',
    advice: 'Give the client the addresses of all members, and retry.',
    arrows: { cross: 'store' },
  },
  'no-leader': {
    short: 'no leader',
    story: 'The cluster had no leader for 2 s from this request on:',
    advice: keepRetrying,
    advisesRetry: true,
  },
  unavailable: {
    short: 'unavailable',
    story: 'All members were unavailable for 2 s from this request on:',
    advice: keepRetrying,
    advisesRetry: true,
    arrows: { go: 'broken', cross: 'store' },
  },
  overtaken: {
    short: 'overtaken',
    story: 'While this request was in flight, another client used the same key:',
    advice: 'Write in a transaction, on the condition that the key is as you read it.',
    arrows: { go: 'held' },
  },
  'killed-before': {
    short: 'process killed before',
    story: 'The process that sent this request was killed before etcd received it:',
    advice: inOneWrite,
    arrows: { go: 'broken', cross: 'client' },
  },
  'killed-after': {
    short: 'process killed after',
    story: 'The process that sent this request was killed after etcd had applied it:',
    advice: inOneWrite,
    arrows: { back: 'broken', cross: 'client' },
  },
  'late-start': {
    short: 'late start',
    story: 'etcd came up 2 s after the first attempt to connect.',
    advice: keepRetrying,
  },
};

export const etcdDialect: Dialect = {
  server: 'Store',
  ofTest:
    'If the test itself sent this request, point it at CORRAL_DIRECT_ENDPOINTS, which has no faults.',
  hasTestLibrary: true,
  wordsOf(kind, hit) {
    const words = (failureWords as Partial<Record<FailureKind, FailureWords>>)[kind];
    return words && { ...words, ...(hit && fitted(kind, hit)) };
  },
  looseName,
  explain,
  momentsOf: (shown) => (shown.failure?.kind === 'late-start' ? momentsOf(shown) : []),
};

/** Where the usual words are about another sort of request. */
function fitted(kind: FailureKind, { sort, name }: Seen): Partial<FailureWords> {
  if (kind === 'overtaken' && sort === 'watch') {
    return {
      story: 'While this watch was in flight, another request wrote one of its keys:',
      advice: 'Watch from the revision after the one that you read.',
    };
  }
  if (kind !== 'answer-lost') return {};
  if (sort === 'read') {
    const story = 'The response to this request was lost:';
    return { story, advice: 'Retry the read.', advisesRetry: true };
  }
  if (name === 'LeaseGrant') {
    return { advice: 'Ask for another lease: the first one expires unused.', advisesRetry: true };
  }
  return /^(Delete|DELETE|LeaseRevoke) /.test(name)
    ? { advice: 'Retry, and treat "not found" as success: the first attempt may have removed it.' }
    : {};
}

function explain(shown: Attempt): readonly string[] {
  if (shown.failure?.kind === 'late-start') return explainLateStart(shown);
  const { seen } = shown;
  const hits = seen.filter(({ failure }) => failure !== undefined);
  const [hit] = hits;
  const last = seen.at(-1);
  if (hit === undefined || last === undefined) return [];
  const second = retryOf(hit, shown);
  if (hit.failure === 'answer-lost' && second?.answer === conditionUnmet) {
    return ['The retry met what the first attempt had done, and took that for a conflict.'];
  }
  if (hit.failure === 'leader-killed' && last === hit) {
    return ['After that, the application reached no other member.'];
  }
  if (hits.length > 1 && last === hits.at(-1)) {
    const seconds = ((last.at - hit.at) / 1000).toFixed(1);
    return [`The application sent ${hits.length} requests within ${seconds} s, and gave up.`];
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
