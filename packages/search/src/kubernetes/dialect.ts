// Failures of an API server of Kubernetes in words for people.
import type { FailureKind } from '@corral/witness';
import type { Attempt } from '../runs/attempt.js';
import type { Dialect, FailureWords } from '../runs/protocol.js';

const again = 'return the error, so that the object is reconciled again';
const inAnyOrder =
  'let each reconciliation look at what is there, and finish what an earlier one has begun';

const failureWords: Readonly<Record<FailureKind<'kubernetes'>, FailureWords>> = {
  'answer-lost': {
    story: 'The answer to this request was lost, after the API server had taken it:',
    helps: 'give objects names that follow from their owner, and to take AlreadyExists for success',
  },
  refused: {
    story: 'The API server answered this request with 503, and did not take it:',
    helps: `${again}, and to make a second reconciliation harmless`,
  },
  throttled: {
    story: 'The API server answered this request with 429, and did not take it:',
    helps: 'try again after the time in Retry-After',
  },
  conflict: {
    story: 'Somebody else changed an annotation of the object just before this request:',
    helps: `${again}, and to make a second reconciliation harmless`,
  },
  overtaken: {
    story: 'While this request was on its way, somebody else wrote the same object:',
    helps: 'send the resourceVersion that you have read, and to begin anew after a conflict',
  },
  'stale-cache': {
    story: 'The cache of the operator was old: events of this kind came 500 ms after this write:',
    helps:
      'expect a cache that lacks your own last write: with names that follow from the owner, the API server refuses a second object',
  },
  'watch-ended': {
    story: 'The watch ended before this event:',
    helps: 'watch again from the last resourceVersion',
  },
  'watch-expired': {
    story: 'The watch ended before this event, and could not go on from there (410):',
    helps: 'list again, and to act on what is there and what is gone, not on single events',
  },
  restarted: {
    story: 'The API server was away for 2 s from this request on:',
    helps: 'try again after a pause, requests as well as watches',
  },
  'killed-before': {
    story: 'The process that sent this request was killed before the API server got it:',
    helps: inAnyOrder,
  },
  'killed-after': {
    story: 'The process that sent this request was killed when the API server had taken it:',
    helps: inAnyOrder,
  },
};

export const kubernetesDialect: Dialect = {
  server: 'Server',
  ofTest: 'If your test itself sent this request, give its client a user agent of its own.',
  hasTestLibrary: false,
  wordsOf: (kind) => (failureWords as Partial<Record<FailureKind, FailureWords>>)[kind],
  explain,
  looseName: (name) => name,
  momentsOf: () => [],
};

function explain({ seen }: Attempt): readonly string[] {
  const at = seen.findIndex(({ failure }) => failure !== undefined);
  const hit = seen[at];
  if (hit?.sort !== 'write' || hit.failure?.startsWith('killed-') === true) return [];
  const later = seen.slice(at + 1).filter((one) => one.sort === 'write' && one.isSpared !== true);
  if (later.length === 0 && (hit.wrote ?? []).length === 0) {
    return ['The write was not taken, and the operator wrote nothing more.'];
  }
  const isTwice = later.some((one) => one.text === hit.text && one.answer === 'created');
  return hit.answer === 'created' && isTwice
    ? ['This request created an object, and a later one created another.']
    : [];
}
