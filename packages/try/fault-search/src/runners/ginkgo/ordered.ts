// Finds the Ordered containers of a Ginkgo suite. Ginkgo's report does not mark them, and the source may be
// unavailable. Corral therefore lists the suite in random orders, with -ginkgo.randomize-all. Only the specs of an
// Ordered container stay together and in order.
import { toSpecKey } from './specs.js';
import type { Node, Spec } from './specs.js';

/** A group of specs that can run on its own: either a single spec, or all specs of an outermost Ordered container. */
export type Unit = { readonly path: readonly Node[]; readonly specs: readonly Spec[] };

/**
 * The accepted probability of mistaking a container for Ordered because it stayed in order by chance. The mistake
 * is cheap: it costs one useless run, and only if one of the container's specs fails alone.
 */
const chanceMax = 0.001;

/**
 * Groups the specs into units that can run alone. `shuffle(seed)` must list the suite's specs in the random order
 * for that seed. It is called at least once.
 */
export async function findUnits(
  specs: readonly Spec[],
  shuffle: (seed: number) => Promise<readonly Spec[]>,
): Promise<Unit[]> {
  const orders: Order[] = [];
  for (;;) {
    orders.push(toOrder(await shuffle(orders.length + 1)));
    const units = splitIntoUnits(specs, 0, orders);
    const isCertain = (unit: Unit): boolean =>
      estimateChance(unit, units.length) ** orders.length <= chanceMax;
    if (units.every(isCertain)) return units;
  }
}

/** Maps the key of each spec to its position in one shuffled listing. */
type Order = ReadonlyMap<string, number>;

function toOrder(specs: readonly Spec[]): Order {
  return new Map([...new Set(specs.map(({ key }) => key))].map((key, i) => [key, i]));
}

function splitIntoUnits(specs: readonly Spec[], depth: number, orders: readonly Order[]): Unit[] {
  return groupByChild(specs, depth).flatMap((childSpecs) => {
    const path = childSpecs[0]?.path.slice(0, depth + 1) ?? [];
    const isLeaf = childSpecs.some((spec) => spec.path.length === path.length);
    // If a container has a single child, use the child as the unit, because its text is more specific.
    const isUnit =
      isLeaf ||
      (groupByChild(childSpecs, depth + 1).length > 1 && staysInOrder(childSpecs, orders));
    return isUnit ? [{ path, specs: childSpecs }] : splitIntoUnits(childSpecs, depth + 1, orders);
  });
}

function groupByChild(specs: readonly Spec[], depth: number): (readonly Spec[])[] {
  return [...Map.groupBy(specs, ({ path }) => toSpecKey(path.slice(depth, depth + 1))).values()];
}

function staysInOrder(specs: readonly Spec[], orders: readonly Order[]): boolean {
  const keys = [...new Set(specs.map(({ key }) => key))];
  return orders.every((order) => {
    // Skip the specs that are missing from this shuffled listing. If a spec's text has a random part, its key
    // differs in each listing. Such a spec still takes up a position, so the offsets of the others stay valid.
    const offsets = keys.flatMap((key, i) => {
      const position = order.get(key);
      return position === undefined ? [] : [position - i];
    });
    return new Set(offsets).size <= 1;
  });
}

/**
 * Estimates the probability that a container looks Ordered by chance, because one shuffle leaves its children
 * adjacent and in order.
 */
function estimateChance({ path, specs }: Unit, unitCount: number): number {
  const children = groupByChild(specs, path.length).length;
  if (children === 1) return 0;
  let chance = 1;
  for (let i = 1; i < children; i += 1) chance /= unitCount + i;
  return chance;
}
