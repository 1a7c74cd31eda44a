// Counts and sums the items of a list.

/** Returns a function that tells how many of the items have a given key. */
export function countBy<Item, Key>(
  items: readonly Item[],
  getKey: (item: Item) => Key,
): (key: Key) => number {
  const groups = Map.groupBy(items, getKey);
  return (key) => groups.get(key)?.length ?? 0;
}

export function sumBy<Item>(items: readonly Item[], getValue: (item: Item) => number): number {
  return items.reduce((total, item) => total + getValue(item), 0);
}
