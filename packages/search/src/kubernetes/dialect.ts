// Faults of a Kubernetes API server in words for people.
import type { RequestFaultKind } from '@corral/witness';
import type { TestRun } from '../runs/test-run.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';

const reconcileAgain =
  'Return the error so that the object is requeued, and make reconciliation idempotent.';
const inAnyOrder =
  'Make each reconciliation read the current state and complete any work that an earlier one left unfinished.';

const failureWords: Readonly<Record<RequestFaultKind<'kubernetes'>, FailureWords>> = {
  'answer-lost': {
    short: 'response lost',
    story: 'The response to this request was lost after the API server had applied the request:',
    advice: reconcileAgain,
    arrows: { back: 'broken' },
  },
  refused: {
    short: 'refused',
    story: 'The API server responded to this request with 503, and did not apply it:',
    advice: reconcileAgain,
    advisesRetry: true,
    arrows: { go: 'broken' },
  },
  throttled: {
    short: 'throttled',
    story: 'The API server responded to this request with 429, and did not apply it:',
    advice: 'Retry after the time in Retry-After.',
    arrows: { go: 'broken' },
  },
  conflict: {
    short: 'conflict',
    story: 'Another client changed an annotation of the object just before this request:',
    advice: reconcileAgain,
  },
  overtaken: {
    short: 'overtaken',
    story: 'While this request was in flight, another client wrote the same object:',
    advice: 'Send the resourceVersion that you read, and start over after a conflict.',
    arrows: { go: 'held' },
  },
  'stale-cache': {
    short: 'stale cache',
    story:
      "The operator's cache was stale: after this write, watch events for its kind were delayed by 500 ms:",
    advice:
      'Do not assume that the cache contains your last write. Derive object names from their owner, so that the API server rejects a duplicate.',
  },
  'watch-ended': {
    short: 'watch closed',
    story: 'The watch was closed before this event was delivered:',
    advice: 'Resume the watch from the last resourceVersion.',
    arrows: { back: 'broken' },
  },
  'watch-expired': {
    short: 'watch expired',
    story: 'The watch was closed before this event was delivered, and could not be resumed (410):',
    advice:
      'List again, and reconcile from the current state, including deleted objects, instead of from individual events.',
    arrows: { back: 'broken' },
  },
  restarted: {
    short: 'API server restarted',
    story: 'The API server was unavailable for 2 s, starting with this request:',
    advice: 'Retry requests and watches with backoff.',
    arrows: { go: 'broken', cross: 'store' },
  },
  'killed-before': {
    short: 'process killed before the request arrived',
    story: 'The process that sent this request was killed before the API server received it:',
    advice: inAnyOrder,
    arrows: { go: 'broken', cross: 'client' },
  },
  'killed-after': {
    short: 'process killed afterwards',
    story: 'The process that sent this request was killed after the API server had applied it:',
    advice: inAnyOrder,
    arrows: { back: 'broken', cross: 'client' },
  },
};

/** For a lost response, by the verb that begins the request's name. */
const adviceByVerb: Readonly<Partial<Record<string, string>>> = {
  create: 'Derive the names of objects from their owner, and treat AlreadyExists as success.',
  delete: 'Treat NotFound as success: the first attempt may have deleted the object.',
};

export const kubernetesDialect: Dialect = {
  server: 'Server',
  hasTestLibrary: false,
  wordsOf(kind, hit) {
    const words = (failureWords as Partial<Record<RequestFaultKind, FailureWords>>)[kind];
    // A subresource, such as an eviction, is no object with a name to choose.
    const [, verb = ''] =
      /^(\w+) (?!\w+ of )/.exec(kind === 'answer-lost' ? (hit?.name ?? '') : '') ?? [];
    return words && { ...words, advice: adviceByVerb[verb] ?? words.advice };
  },
  explain,
  looseName: (name) => name,
  momentsOf: () => [],
  // Each reconciliation reads the same again.
  isRoutine: ({ sort, answer }) => sort === 'read' && (answer === 'found' || answer === 'listed'),
};

function explain({ seen }: TestRun): readonly string[] {
  const at = seen.findIndex(({ failure }) => failure !== undefined);
  const hit = seen[at];
  if (hit?.sort !== 'write' || hit.failure?.startsWith('killed-') === true) return [];
  const later = seen.slice(at + 1).filter((one) => one.sort === 'write' && one.isSpared !== true);
  if (later.length === 0 && (hit.wrote ?? []).length === 0) {
    return ['The write was not applied, and the operator sent no further writes.'];
  }
  const isTwice = later.some((one) => one.text === hit.text && one.answer === 'created');
  return hit.answer === 'created' && isTwice
    ? ['This request created an object, and a later request created a second one.']
    : [];
}
