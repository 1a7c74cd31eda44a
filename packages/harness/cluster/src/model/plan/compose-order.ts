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

/** Stops each node as soon as those that depend on it have stopped. Nodes without a container depend on nothing. */
export async function stopDependentsFirst<T extends Node>(
  nodes: readonly T[],
  stop: (node: T) => Promise<void>,
): Promise<void> {
  const stops = new Map<T, Promise<void>>();
  for (const node of sortByDependencies(nodes).toReversed()) {
    const earlier = [...stops].filter(([other]) => dependsOn(other, node)).map(([, done]) => done);
    stops.set(
      node,
      Promise.allSettled(earlier).then(() => stop(node)),
    );
  }
  await Promise.all(stops.values());
}

function dependsOn(node: Node, other: Node): boolean {
  const { dependsOn: dependencies = [] } = node.plan.compose ?? {};
  return dependencies.some(({ service }) => service === other.plan.compose?.service);
}
