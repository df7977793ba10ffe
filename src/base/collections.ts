/** At least one. */
export type NonEmpty<Item> = [Item, ...Item[]];

/** Items by their key, as `Map.groupBy` gives them from Node 21 on. */
export function indexed<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, NonEmpty<Item>> {
  const groups = new Map<Key, NonEmpty<Item>>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    // On `push` V8 makes room for 16 more, which most groups never use.
    else if (group.length < 4) groups.set(key, group.concat([item]) as NonEmpty<Item>);
    else group.push(item);
  }
  return groups;
}

/** Items that agree in what `identity` says, in the order of their first. */
export function grouped<Item>(items: Iterable<Item>, identity: (item: Item) => unknown): NonEmpty<Item>[] {
  return [...indexed(items, (item) => JSON.stringify(identity(item))).values()];
}

/** The same within each value of a plain key. For many items: the identities of only one key are kept at a time. */
export function* groupedWithin<Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => unknown,
  identity: (item: Item) => unknown,
): Generator<NonEmpty<Item>> {
  for (const same of indexed(items, keyOf).values()) yield* grouped(same, identity);
}

/** The last item that passes a test which all before it pass too: a binary search. */
export function lastWhere<Item>(items: readonly Item[], test: (item: Item) => boolean): Item | undefined {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return items[low - 1];
}

/** Each value once. */
export function unique<Row, Value>(rows: readonly Row[], pick: (row: Row) => Value): Value[] {
  return [...new Set(rows.map(pick))];
}

export function sumOf<Item>(items: readonly Item[], amount: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + amount(item), 0);
}

/** The largest amount, at least 0. NaN is ignored. */
export function maxOf<Item>(items: readonly Item[], amount: (item: Item) => number): number {
  return items.reduce((max, item) => Math.max(max, amount(item) || 0), 0);
}
