// The base class of the model's stores. Their collections keep the model within its memory, in one of two ways when they are full:
//
// - A BoundedMap or a BoundedList evicts old entries.
// - A Budget or a Capacity refuses new entries, for a store that keeps them in a collection of its own.
//
// What is lost is counted in Limits, and reported to the user.

import { BoundedList, BoundedMap } from './bounded-map.ts';
import { Budget } from './budget.ts';
import type { Limits } from './store-limits.ts';

/** In place of the name of a collection whose evictions aren't reported to the user. */
export const UNREPORTED = '';

/** This many characters of text take about as much memory as one entry of a store. */
export const CHARACTERS_PER_ENTRY = 256;

/** A part of the model. It declares each of its collections in one line, with the plural noun that a report of its limit uses. */
export abstract class Store {
  protected readonly limits: Limits;

  constructor(limits: Limits) {
    this.limits = limits;
  }

  protected map<Key, Value>(pluralNoun: string, maxEntries: number, textLengthOf?: (value: Value) => number): BoundedMap<Key, Value> {
    return new BoundedMap(this.limits, pluralNoun, maxEntries, textLengthOf);
  }

  /** A list of past events. By default, eviction spares the entries of connected clients. This list evicts its oldest regardless. */
  protected list<Item>(pluralNoun: string, maxEntries: number, textLengthOf?: (item: Item) => number): BoundedList<Item> {
    return new BoundedList(this.limits, pluralNoun, maxEntries, textLengthOf).keepWhile(() => false);
  }

  protected budget(pluralNoun: string, size: number, unitBytes?: number, dropEnded?: () => void): Budget {
    return new Budget(this.limits, pluralNoun, size, unitBytes, dropEnded);
  }
}

/** How many entries of a {@link Budget} an item takes: one for itself, and one more for each full `charactersPerEntry` of its text. */
export function costInEntries(characters: number, charactersPerEntry = CHARACTERS_PER_ENTRY): number {
  return 1 + Math.floor(characters / charactersPerEntry);
}

/** The total number of characters. */
export function textLength(...texts: readonly (string | null | undefined)[]): number {
  return texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
}
