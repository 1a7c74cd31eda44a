// Orders work on the nodes of a Compose project by `depends_on`. Compose has already rejected cycles.
import type { NodePlan } from './cluster-plan.js';

type Node = { readonly plan: Pick<NodePlan, 'compose'> };

/** Returns `nodes` with each one after those that it depends on. */
export function sortByDependencies<T extends Node>(nodes: readonly T[]): readonly T[] {
  const sorted = new Set<T>();
  const add = (node: T): void => {
    if (sorted.has(node)) return;
    for (const other of nodes) if (dependsOn(node, other)) add(other);
    sorted.add(node);
  };
  for (const node of nodes) add(node);
  return [...sorted];
}

function dependsOn(node: Node, other: Node): boolean {
  const { dependsOn: dependencies = [] } = node.plan.compose ?? {};
  return dependencies.some(({ service }) => service === other.plan.compose?.service);
}
