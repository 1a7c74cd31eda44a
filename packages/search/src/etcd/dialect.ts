// Faults of etcd in words for people.
import { conditionUnmet } from '@corral/witness';
import type { RequestFaultKind, RecordedRequest } from '@corral/witness';
import { findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';
import { explainLateStart, momentsOf } from './late-start.js';

const keepRetrying = 'Retry with backoff until your own deadline expires.';
const inOneWrite =
  'Put related writes in one transaction, and attach a lease to keys that must not outlive the process.';

const failureWords: Readonly<Record<RequestFaultKind<'etcd'>, FailureWords>> = {
  'answer-lost': {
    short: 'response lost',
    story: 'The response to this request was lost after etcd had applied the request:',
    advice:
      'Make the write idempotent: store a request ID with it, and check for that ID after an error or a failed condition. Note that some clients retry automatically.',
    arrows: { back: 'broken' },
  },
  refused: {
    short: 'refused',
    story: 'This request failed, and etcd did not apply it:',
    advice: 'Retry the request in your application, or return the error.',
    advisesRetry: true,
    arrows: { go: 'broken' },
  },
  'lease-expired': {
    short: 'lease expired',
    story: "The application's leases expired just before this request:",
    advice:
      'Make each write conditional on the key that holds your lease, and start over with a new lease if that key is gone.',
  },
  'watch-ended': {
    short: 'watch closed',
    story: 'The watch was closed before this event was delivered:',
    advice: 'Resume the watch from the revision after the last event that you received.',
    arrows: { back: 'broken' },
  },
  'renewal-lost': {
    short: 'renewal lost',
    story: 'The keep-alive stream was closed during this lease renewal:',
    advice: 'Open a new keep-alive stream and renew again, or request a new lease.',
    arrows: { back: 'broken' },
  },
  'watch-compacted': {
    short: 'watch compacted',
    story:
      'The watch was closed before this event was delivered, and the event was compacted away:',
    advice: 'Read the current state again, and watch from the revision of that read.',
    arrows: { back: 'broken' },
  },
  'leader-killed': {
    short: 'leader killed',
    story: 'The leader was killed when this request arrived, and stayed down:',
    advice: 'Configure the client with the endpoints of all members, and retry.',
    arrows: { cross: 'store' },
  },
  'no-leader': {
    short: 'no leader',
    story: 'The cluster had no leader for 2 s, starting with this request:',
    advice: keepRetrying,
    advisesRetry: true,
  },
  unavailable: {
    short: 'unavailable',
    story: 'All members were unavailable for 2 s, starting with this request:',
    advice: keepRetrying,
    advisesRetry: true,
    arrows: { go: 'broken', cross: 'store' },
  },
  overtaken: {
    short: 'overtaken',
    story: 'While this request was in flight, another client used the same key:',
    advice: 'Write in a transaction that checks that the key has not changed since you read it.',
    arrows: { go: 'held' },
  },
  'killed-before': {
    short: 'process killed before the request arrived',
    story: 'The process that sent this request was killed before etcd received it:',
    advice: inOneWrite,
    arrows: { go: 'broken', cross: 'client' },
  },
  'killed-after': {
    short: 'process killed afterwards',
    story: 'The process that sent this request was killed after etcd had applied it:',
    advice: inOneWrite,
    arrows: { back: 'broken', cross: 'client' },
  },
  'late-start': {
    short: 'late start',
    story: 'etcd started 2 s after the first connection attempt.',
    advice: keepRetrying,
  },
};

export const etcdDialect: Dialect = {
  server: 'etcd',
  ofTest:
    'If this request comes from the test code, send it to CORRAL_DIRECT_ENDPOINTS, where no faults are injected.',
  hasTestLibrary: true,
  wordsOf(kind, hit) {
    const words = (failureWords as Partial<Record<RequestFaultKind, FailureWords>>)[kind];
    return words && { ...words, ...(hit && fitted(kind, hit)) };
  },
  looseName,
  explain,
  momentsOf: (shown) => (shown.failure?.kind === 'late-start' ? momentsOf(shown) : []),
};

/** Where the usual words are about another sort of request. */
function fitted(kind: RequestFaultKind, { sort, name }: RecordedRequest): Partial<FailureWords> {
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
    return {
      advice: 'Request another lease. The first one will expire unused.',
      advisesRetry: true,
    };
  }
  return /^(Delete|DELETE|LeaseRevoke) /.test(name)
    ? { advice: 'Retry, and treat "not found" as success: the first attempt may have removed it.' }
    : {};
}

function explain(shown: TestRun): readonly string[] {
  if (shown.failure?.kind === 'late-start') return explainLateStart(shown);
  const { seen } = shown;
  const hits = seen.filter(({ failure }) => failure !== undefined);
  const [hit] = hits;
  const last = seen.at(-1);
  if (hit === undefined || last === undefined) return [];
  const second = findRetry(hit, shown);
  if (hit.failure === 'answer-lost' && second?.answer === conditionUnmet) {
    return [
      'The condition of the retry failed because the first attempt had already been applied.',
    ];
  }
  if (hit.failure === 'leader-killed' && last === hit) {
    return ['After that, the application sent no request to another member.'];
  }
  if (hits.length > 1 && last === hits.at(-1)) {
    const seconds = ((last.at - hit.at) / 1000).toFixed(1);
    return [`The application sent ${hits.length} requests within ${seconds} s, and gave up.`];
  }
  return [];
}

/** A mend mostly changes the condition of a transaction, and keeps its last key. */
function looseName(name: string, { seen }: TestRun): string {
  const [, key] = /^Txn: .* ([^\s*]+)$/.exec(name) ?? [];
  const hit = seen.findIndex(({ failure }) => failure !== undefined);
  if (key === undefined || hit === -1) return name;
  const isOther = (one: RecordedRequest): boolean =>
    one.name !== name && one.name.startsWith('Txn: ') && one.name.endsWith(key);
  return seen.slice(0, hit).some(isOther) ? name : `Txn: *${key}`;
}
