// Finds the Ordered containers of a suite. Ginkgo's report does not name them and the source may be elsewhere, but
// they are the only ones whose specs stay together and in order when -ginkgo.randomize-all shuffles the suite.
import { toSpecKey } from './specs.js';
import type { Node, Spec } from './specs.js';

/** Specs that can certainly run alone: a spec, or the specs of an outermost Ordered container. */
export type Unit = { readonly path: readonly Node[]; readonly specs: readonly Spec[] };

/** The accepted probability that a container stays in order by chance. That only costs a useless run if one of its specs fails alone. */
const chanceMax = 0.001;

/** `shuffle` lists the suite again with a seed. It is called at least once. */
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

/** The position of each key. */
type Order = ReadonlyMap<string, number>;

function toOrder(specs: readonly Spec[]): Order {
  return new Map([...new Set(specs.map(({ key }) => key))].map((key, i) => [key, i]));
}

function splitIntoUnits(specs: readonly Spec[], depth: number, orders: readonly Order[]): Unit[] {
  return groupByChild(specs, depth).flatMap((childSpecs) => {
    const path = childSpecs[0]?.path.slice(0, depth + 1) ?? [];
    const isLeaf = childSpecs.some((spec) => spec.path.length === path.length);
    // A container with a single child is represented by that child, whose text is more specific.
    const isUnit =
      isLeaf ||
      (groupByChild(childSpecs, depth + 1).length > 1 && staysInOrder(childSpecs, orders));
    return isUnit ? [{ path, specs: childSpecs }] : splitIntoUnits(childSpecs, depth + 1, orders);
  });
}

function groupByChild(specs: readonly Spec[], depth: number): Spec[][] {
  const children = new Map<string, Spec[]>();
  for (const spec of specs) {
    const key = toSpecKey(spec.path.slice(depth, depth + 1));
    const child = children.get(key) ?? [];
    child.push(spec);
    children.set(key, child);
  }
  return [...children.values()];
}

function staysInOrder(specs: readonly Spec[], orders: readonly Order[]): boolean {
  const keys = [...new Set(specs.map(({ key }) => key))];
  return orders.every((order) => {
    // A text with a random part is missing from other listings, but still occupies a position.
    const offsets = keys.flatMap((key, i) => {
      const position = order.get(key);
      return position === undefined ? [] : [position - i];
    });
    return new Set(offsets).size <= 1;
  });
}

/** Estimates the probability that one shuffle leaves the children of an unordered container adjacent and in order. */
function estimateChance({ path, specs }: Unit, unitCount: number): number {
  const children = groupByChild(specs, path.length).length;
  if (children === 1) return 0;
  let chance = 1;
  for (let i = 1; i < children; i += 1) chance /= unitCount + i;
  return chance;
}
