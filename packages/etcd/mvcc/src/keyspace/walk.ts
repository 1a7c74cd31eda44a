// Walks a range of keys incrementally, while writes continue. A key added during the walk is
// visited if it is ahead of the cursor. The caller can recognize it by its newer revision.
import type { KeyRange } from '../requests/key-range.js';
import type { Bytes } from '../requests/requests.js';
import type { KeyIndex } from './key-index.js';
import type { StepBudget, Incremental } from './incremental.js';
import type { Version } from './version.js';

/**
 * Calls `visit` for each key in the range until it returns false, like `KeyIndex.walk`. Yields
 * whenever `budget` is used up.
 */
export function* walkInParts(
  index: KeyIndex,
  { from, to }: KeyRange,
  revision: number,
  budget: StepBudget,
  visit: (version: Version) => boolean,
): Incremental<void> {
  let next: Bytes | undefined = from;
  while (next !== undefined) {
    const remaining = { from: next, to };
    // The cast prevents narrowing, because the compiler cannot see that the callback assigns `next`.
    next = undefined as Bytes | undefined;
    index.walk(remaining, revision, (version) => {
      if (!visit(version)) return false;
      if (!budget.step()) return true;
      next = `${version.key}\0`;
      return false;
    });
    if (next !== undefined) yield;
  }
}
