import { indexed } from '../../base/collections.ts';

/** Up to so many items are searched one by one. */
export const MOST_LISTED = 8;

/** Items by a number that several may share. A few are just a list: a Map takes 200 bytes, and there are several for each topic. */
export type SmallIndex<Item> = readonly Item[] | Map<number, readonly Item[]>;

export const NO_ITEMS: readonly never[] = [];

/** All items with a key, and perhaps a few others. */
export function candidates<Item>(index: SmallIndex<Item> | undefined, key: number): readonly Item[] {
  return (index instanceof Map ? index.get(key) : index) ?? NO_ITEMS;
}

export function itemsOf<Item>(index: SmallIndex<Item>): readonly Item[] {
  return index instanceof Map ? [...index.values()].flat() : index;
}

export function indexOf<Item>(items: readonly Item[], keyOf: (item: Item) => number): SmallIndex<Item> {
  return items.length > MOST_LISTED ? indexed(items, keyOf) : items;
}

/** The result replaces `index`. */
export function withItem<Item>(index: SmallIndex<Item>, item: Item, keyOf: (item: Item) => number): SmallIndex<Item> {
  const items = candidates(index, keyOf(item)).concat([item]);
  return index instanceof Map ? index.set(keyOf(item), items) : indexOf(items, keyOf);
}

export function byPartition({ partition }: { readonly partition: number }): number {
  return partition;
}
