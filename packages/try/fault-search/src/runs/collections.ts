// Groups, counts and sums the items of a list.

/** Groups the items by their key. The groups, and the items in each group, keep their original order. */
export function groupBy<Item, Key>(
  items: readonly Item[],
  getKey: (item: Item) => Key,
): ReadonlyMap<Key, readonly Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = getKey(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Returns a function that tells how many of the items have a given key. */
export function countBy<Item, Key>(
  items: readonly Item[],
  getKey: (item: Item) => Key,
): (key: Key) => number {
  const groups = groupBy(items, getKey);
  return (key) => groups.get(key)?.length ?? 0;
}

export function sumBy<Item>(items: readonly Item[], getValue: (item: Item) => number): number {
  return items.reduce((total, item) => total + getValue(item), 0);
}
