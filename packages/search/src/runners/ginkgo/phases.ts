// Maps a Ginkgo node to the phase of the test.
import type { Phase } from '../runner.js';

/** The position of a node's spec among the specs of a test. A suite node, such as BeforeSuite, is both first and last. */
export type Position = { readonly isFirst: boolean; readonly isLast: boolean };

export const onlySpec: Position = { isFirst: true, isLast: true };

/** The hooks between the specs of an Ordered container are part of its body. */
export function toPhase(nodeType: string, { isFirst, isLast }: Position): Phase {
  if (nodeType === 'It') return 'body';
  if (nodeType.includes('Before')) return isFirst ? 'set-up' : 'body';
  return isLast ? 'clean-up' : 'body';
}
