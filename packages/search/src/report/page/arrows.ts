// How the way of a request and of its answer is drawn, for each kind of failure.
import type { RecordedRequest } from '@corral/witness';
import type { Arrows, Dialect } from '../../runs/dialect.js';

export function arrowsOf(seen: RecordedRequest, dialect: Dialect): Arrows {
  const { failure, sort, answer } = seen;
  const change = (failure && dialect.wordsOf(failure, seen)?.arrows) ?? {};
  if (sort === 'event') return { back: answer === undefined ? 'broken' : 'whole', ...change };
  // What has not reached the store has no answer.
  const isBack = answer !== undefined && change.go === undefined;
  return { go: 'whole', ...(isBack && { back: 'whole' }), ...change };
}
