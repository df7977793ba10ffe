/** A sorted copy, in which items of equal size keep their order. Each size is computed only once. */
export function largestFirst<Item>(items: readonly Item[], sizeOf: (item: Item) => number): Item[] {
  const sizes = items.map(sizeOf);
  const indexes = items.map((_, index) => index);
  indexes.sort((one, other) => (sizes[other] as number) - (sizes[one] as number));
  return indexes.map((index) => items[index] as Item);
}
