// The random choices of a schedule's generators.
import type { Prng } from '@corral/kit';

/** The returned function deals all of `items` in random order, and then starts again. */
export function createDeck<T>(items: readonly T[], prng: Prng): () => T {
  let remaining: T[] = [];
  return () => {
    if (remaining.length === 0) remaining = shuffle(items, prng);
    return remaining.pop() as T;
  };
}

export function shuffle<T>(items: readonly T[], prng: Prng): T[] {
  const remaining = [...items];
  return items.flatMap(() => remaining.splice(prng.below(remaining.length), 1));
}

export function drawBetween([min, max]: readonly [number, number], prng: Prng): number {
  return min + prng.below(max - min);
}
