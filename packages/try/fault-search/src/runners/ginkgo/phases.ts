// Maps a Ginkgo node to the phase of the test.
import type { Phase } from '../runner.js';

/** Whether a spec is the first or the last one in its test. A suite node, such as BeforeSuite, counts as both. */
export type Position = { readonly isFirst: boolean; readonly isLast: boolean };

export const singleSpecPosition: Position = { isFirst: true, isLast: true };

/**
 * Returns the phase that a Ginkgo node belongs to. Only hooks before the first spec are setup, and only hooks
 * after the last spec are cleanup. In a test with several specs, the hooks between them count as the body.
 */
export function toPhase(nodeType: string, { isFirst, isLast }: Position): Phase {
  if (nodeType === 'It') return 'body';
  if (nodeType.includes('Before')) return isFirst ? 'set-up' : 'body';
  return isLast ? 'clean-up' : 'body';
}
