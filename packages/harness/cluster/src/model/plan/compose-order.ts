// Orders work on the nodes of a Compose project by `depends_on`. Compose has already rejected cycles.
import type { NodePlan } from './cluster-plan.js';
import type { DependencyCondition } from './compose-plan.js';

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

/** Stops each node as soon as those that depend on it have stopped. */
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

/** Lists the nodes of the containers that the node's container depends on, also through others such as a job. */
export function listDependencies(
  nodes: readonly Pick<NodePlan, 'name' | 'compose'>[],
  node: string,
): readonly { readonly node: string; readonly condition: DependencyCondition }[] {
  const visited = new Set([node]);
  const dependencies = [];
  // The loop also visits the names that it adds.
  for (const dependent of visited) {
    const { dependsOn: uses = [] } = nodes.find(({ name }) => name === dependent)?.compose ?? {};
    for (const { service, condition } of uses) {
      for (const { name } of nodes.filter(({ compose }) => compose?.service === service)) {
        visited.add(name);
        dependencies.push({ node: name, condition });
      }
    }
  }
  return dependencies;
}

function dependsOn(node: Node, other: Node): boolean {
  const { dependsOn: dependencies = [] } = node.plan.compose ?? {};
  return dependencies.some(({ service }) => service === other.plan.compose?.service);
}
