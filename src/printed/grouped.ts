/** Items that agree in what `identity` says, in the order of their first. */
export function grouped<Item>(items: Iterable<Item>, identity: (item: Item) => unknown): [Item, ...Item[]][] {
  const groups = new Map<string, [Item, ...Item[]]>();
  for (const item of items) {
    const key = JSON.stringify(identity(item));
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return [...groups.values()];
}

/** Each text once. */
export function unique<Row>(rows: readonly Row[], text: (row: Row) => string): string[] {
  return [...new Set(rows.map(text))];
}

export function sumOf<Item>(items: readonly Item[], amount: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + amount(item), 0);
}

/** The largest amount, at least 0. NaN is ignored. */
export function maxOf<Item>(items: readonly Item[], amount: (item: Item) => number): number {
  return items.reduce((max, item) => Math.max(max, amount(item) || 0), 0);
}
