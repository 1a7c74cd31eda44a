// Selects the ports, mounts and images that apply to a node. Does no I/O.
import type { NodePlan, NodeRule } from './cluster-plan.js';
import { slotOf } from './node-slots.js';

export function selectRules<Rule extends NodeRule>(
  rules: readonly Rule[] | undefined,
  node: NodePlan,
): readonly Rule[] {
  return (rules ?? []).filter(
    ({ target }) => target === undefined || target === node.role || target === slotOf(node),
  );
}
