// Orders a set of units by After= and Before=, dropping the edges that would close a cycle. It has
// no side effects. (systemd.unit(5))
import type { UnitDependencies } from '../options/dependencies.js';

export type OrderingOptions = Pick<UnitDependencies, 'After' | 'Before'>;

type Ordering = {
  readonly predecessors: ReadonlyMap<string, ReadonlySet<string>>;
  /** The edges that were dropped because they close a cycle, as "a after b". */
  readonly dropped: readonly string[];
};

/**
 * Computes each unit's predecessors. References to units outside `units` are ignored, and the
 * result does not depend on the map's iteration order.
 */
export function orderUnits(units: ReadonlyMap<string, OrderingOptions>): Ordering {
  const names = [...units.keys()].sort();
  const predecessors = new Map(names.map((name) => [name, new Set<string>()]));
  for (const name of names) {
    for (const other of units.get(name)?.After ?? []) {
      if (predecessors.has(other) && other !== name) predecessors.get(name)?.add(other);
    }
    for (const other of units.get(name)?.Before ?? []) {
      if (other !== name) predecessors.get(other)?.add(name);
    }
  }
  const dropped: string[] = [];
  const visited = new Set<string>();
  const inProgress = new Set<string>();
  const visit = (name: string): void => {
    inProgress.add(name);
    const earlierUnits = predecessors.get(name) ?? new Set();
    for (const other of [...earlierUnits].sort()) {
      if (inProgress.has(other)) {
        earlierUnits.delete(other);
        dropped.push(`${name} after ${other}`);
      } else if (!visited.has(other)) visit(other);
    }
    inProgress.delete(name);
    visited.add(name);
  };
  for (const name of names) if (!visited.has(name)) visit(name);
  return { predecessors, dropped };
}

/**
 * Returns extra After= dependencies that make the units in `list` start one at a time, in list
 * order. Explicit Before= and After= options take precedence over that order.
 */
export function computeSequentialOrdering(
  list: readonly string[],
  orders: ReadonlyMap<string, OrderingOptions>,
): ReadonlyMap<string, readonly string[]> {
  const { predecessors } = orderUnits(orders);
  const seen = new Set<string>();
  const extraAfter = new Map<string, readonly string[]>();
  let previous: string | undefined;
  const visit = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    for (const other of predecessors.get(name) ?? []) visit(other);
    if (!list.includes(name)) return;
    if (previous !== undefined) extraAfter.set(name, [previous]);
    previous = name;
  };
  for (const name of list) visit(name);
  return extraAfter;
}
