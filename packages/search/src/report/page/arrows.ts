// How the way of a request and of its answer is drawn, for each kind of failure.
import type { Seen } from '@corral/witness';

export type Arrows = {
  /** From the client to the store. `late`: the rest of a way that was `held`. */
  readonly go?: 'whole' | 'broken' | 'held' | 'late';
  readonly back?: 'whole' | 'broken';
  /** Whose process ended, or was not there yet. */
  readonly cross?: 'client' | 'store';
};

/** What differs from a request that nothing happened to. */
const changes: Readonly<Partial<Record<string, Arrows>>> = {
  'answer-lost': { back: 'broken' },
  refused: { go: 'broken' },
  'watch-ended': { back: 'broken' },
  'renewal-lost': { back: 'broken' },
  'watch-compacted': { back: 'broken' },
  'leader-killed': { cross: 'store' },
  'no-leader': { go: 'broken' },
  throttled: { go: 'broken' },
  'watch-expired': { back: 'broken' },
  restarted: { go: 'broken', cross: 'store' },
  overtaken: { go: 'held' },
  'killed-before': { go: 'broken', cross: 'client' },
  'killed-after': { back: 'broken', cross: 'client' },
};

/** A kind that is not among them looks like no failure; the words beside the arrows tell of it. */
export function arrowsOf({ failure, sort, answer }: Seen): Arrows {
  const change: Arrows = (failure === undefined ? undefined : changes[failure]) ?? {};
  if (sort === 'event') return { back: answer === undefined ? 'broken' : 'whole', ...change };
  // What has not reached the store has no answer.
  const isBack = answer !== undefined && change.go === undefined;
  return { go: 'whole', ...(isBack && { back: 'whole' }), ...change };
}
