// Finds the Ordered containers of a suite. Ginkgo's report does not name them and the source may be elsewhere, but
// they are the only ones whose specs stay together and in order when -ginkgo.randomize-all shuffles the suite.
import { keyOf } from './specs.js';
import type { Node, Spec } from './specs.js';

/** What can run alone for sure: a spec, or the specs of an outermost Ordered container. */
export type Unit = { readonly path: readonly Node[]; readonly specs: readonly Spec[] };

/** The accepted chance that a container stays in order by luck. It is then tried in vain when one of its specs fails alone. */
const chanceMax = 0.001;

/** `shuffle` lists the suite again with a seed. It is called at least once. */
export async function unitsOf(
  specs: readonly Spec[],
  shuffle: (seed: number) => Promise<readonly Spec[]>,
): Promise<Unit[]> {
  const orders: Order[] = [];
  for (;;) {
    orders.push(orderOf(await shuffle(orders.length + 1)));
    const units = split(specs, 0, orders);
    const isCertain = (unit: Unit): boolean =>
      chanceOf(unit, units.length) ** orders.length <= chanceMax;
    if (units.every(isCertain)) return units;
  }
}

/** The position of each key. */
type Order = ReadonlyMap<string, number>;

function orderOf(specs: readonly Spec[]): Order {
  return new Map([...new Set(specs.map(({ key }) => key))].map((key, i) => [key, i]));
}

function split(specs: readonly Spec[], depth: number, orders: readonly Order[]): Unit[] {
  return childrenOf(specs, depth).flatMap((inside) => {
    const path = inside[0]?.path.slice(0, depth + 1) ?? [];
    const isLeaf = inside.some((spec) => spec.path.length === path.length);
    // A container with a single child is left to that child, which has the more telling text.
    const isUnit =
      isLeaf || (childrenOf(inside, depth + 1).length > 1 && staysInOrder(inside, orders));
    return isUnit ? [{ path, specs: inside }] : split(inside, depth + 1, orders);
  });
}

function childrenOf(specs: readonly Spec[], depth: number): Spec[][] {
  const children = new Map<string, Spec[]>();
  for (const spec of specs) {
    const key = keyOf(spec.path.slice(depth, depth + 1));
    const child = children.get(key) ?? [];
    child.push(spec);
    children.set(key, child);
  }
  return [...children.values()];
}

function staysInOrder(specs: readonly Spec[], orders: readonly Order[]): boolean {
  const keys = [...new Set(specs.map(({ key }) => key))];
  return orders.every((order) => {
    // A text with a random part is not found again, but still takes a position.
    const offsets = keys.flatMap((key, i) => {
      const position = order.get(key);
      return position === undefined ? [] : [position - i];
    });
    return new Set(offsets).size <= 1;
  });
}

/** That one shuffle leaves the children of a container that is not Ordered in a row and in order. */
function chanceOf({ path, specs }: Unit, unitCount: number): number {
  const children = childrenOf(specs, path.length).length;
  if (children === 1) return 0;
  let chance = 1;
  for (let i = 1; i < children; i += 1) chance /= unitCount + i;
  return chance;
}
