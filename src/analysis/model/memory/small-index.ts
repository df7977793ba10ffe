import { groupBy } from '../../../base/collections.ts';

/** Up to this many items are kept in a plain list, and searched linearly. */
export const MAX_SCANNED_ITEMS = 8;

/**
 * Items by a key, which several may share. A few items are just a list, because a Map takes 200 bytes and each topic has several
 * indexes.
 */
export type SmallIndex<Item, Key = number> = readonly Item[] | Map<Key, readonly Item[]>;

export const NO_ITEMS: readonly never[] = [];

/** All items with a key. A small index returns its other items too, so the caller must check the key. */
export function candidates<Item, Key>(index: SmallIndex<Item, Key> | undefined, key: Key): readonly Item[] {
  // Faster than `instanceof`, which walks the prototypes of an array.
  if (Array.isArray(index)) return index;
  return (index as Map<Key, readonly Item[]> | undefined)?.get(key) ?? NO_ITEMS;
}

export function itemsOf<Item, Key>(index: SmallIndex<Item, Key>): readonly Item[] {
  return index instanceof Map ? [...index.values()].flat() : index;
}

export function buildIndex<Item, Key>(items: readonly Item[], keyOf: (item: Item) => Key): SmallIndex<Item, Key> {
  return items.length > MAX_SCANNED_ITEMS ? groupBy(items, keyOf) : items;
}

/** Adds an item. The caller must use the result in place of `index`. */
export function withItem<Item, Key>(index: SmallIndex<Item, Key>, item: Item, keyOf: (item: Item) => Key): SmallIndex<Item, Key> {
  if (index instanceof Map) {
    const key = keyOf(item);
    return index.set(key, candidates(index, key).concat([item]));
  }
  return buildIndex(index.concat([item]), keyOf);
}
