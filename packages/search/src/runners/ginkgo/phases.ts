// Which phase of a test a node of Ginkgo belongs to.
import type { Phase } from '../runner.js';

/** Where the node's spec stands in its test. A node of the suite, such as BeforeSuite, is both first and last. */
export type Position = { readonly isFirst: boolean; readonly isLast: boolean };

export const onlySpec: Position = { isFirst: true, isLast: true };

/** The hooks between the specs of an Ordered container are part of its body. */
export function toPhase(nodeType: string, { isFirst, isLast }: Position): Phase {
  if (nodeType === 'It') return 'body';
  if (nodeType.includes('Before')) return isFirst ? 'set-up' : 'body';
  return isLast ? 'clean-up' : 'body';
}
