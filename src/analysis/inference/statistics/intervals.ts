import { countWhile } from '../../../base/collections.ts';
import { middleOf, type Period } from '../../../base/period.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';

export const ALL_TIME: Period = { from: Number.NEGATIVE_INFINITY, to: Number.POSITIVE_INFINITY };

/** An end that is null or has no timestamp becomes infinite. `millisBefore` and `millisAfter` widen the interval. */
export function interval(from: PacketTime | null, to: PacketTime | null, { millisBefore = 0, millisAfter = 0 } = {}): Period {
  return { from: epochSeconds(from) - millisBefore / 1000, to: epochSeconds(to, Number.POSITIVE_INFINITY) + millisAfter / 1000 };
}

/** A time in the unit of a {@link Period}. By default, an unknown time is before all others. */
export function epochSeconds(time: PacketTime | null, ifUnknown = Number.NEGATIVE_INFINITY): number {
  return time === null || Number.isNaN(time.seconds) ? ifUnknown : time.seconds + time.nanos / 1e9;
}

/**
 * Finds the items that overlap an interval in logarithmic time: an interval tree over a sorted array (Cormen et al., 3rd edition, section
 * 14.3). The middle entry of each range of the array is the root of a subtree, and the two halves are its children. Both ends of a period
 * belong to it.
 */
export class IntervalIndex<Item> {
  /** Sorted by start. `maxEnd` is the latest end in the entry's subtree. */
  readonly #entries: { readonly item: Item; readonly span: Period; maxEnd: number }[];

  constructor(items: Iterable<Item>, intervalOf: (item: Item) => Period) {
    this.#entries = Array.from(items, (item) => ({ item, span: intervalOf(item), maxEnd: 0 }));
    // The difference of two infinite starts is NaN.
    this.#entries.sort((one, other) => one.span.from - other.span.from || 0);
    this.#setMaxEnd(0, this.#entries.length);
  }

  /** Of the items that overlap an interval and pass a test, the one that began last. */
  findLast({ from, to }: Period, test: (item: Item) => boolean = () => true): Item | undefined {
    const search = (low: number, high: number): Item | undefined => {
      const middle = (low + high) >>> 1;
      const entry = low < high ? this.#entries[middle] : undefined;
      if (entry === undefined || entry.maxEnd < from) return undefined;

      const { from: start, to: end } = entry.span;
      if (start > to) return search(low, middle);

      const laterMatch = search(middle + 1, high);
      if (laterMatch !== undefined) return laterMatch;
      return end >= from && test(entry.item) ? entry.item : search(low, middle);
    };
    return search(0, this.#entries.length);
  }

  hasOverlap(span: Period): boolean {
    return this.findLast(span) !== undefined;
  }

  /** The earliest start of the items that overlap an interval; null if none does. */
  firstOverlapStart({ from, to }: Period): number | null {
    const search = (low: number, high: number): number | null => {
      const middle = (low + high) >>> 1;
      const entry = low < high ? this.#entries[middle] : undefined;
      if (entry === undefined || entry.maxEnd < from) return null;

      const { from: start, to: end } = entry.span;
      return search(low, middle) ?? (end >= from ? start : search(middle + 1, high));
    };
    const start = search(0, this.#entries.length);
    return start !== null && start <= to ? start : null;
  }

  /** The items that overlap an interval, sorted by start. */
  overlapping(span: Period): Item[] {
    const found: Item[] = [];
    // A test that never passes makes the search visit every overlapping item, the latest first.
    this.findLast(span, (item) => {
      found.push(item);
      return false;
    });
    return found.reverse();
  }

  /** Sets `maxEnd` throughout the subtree of the entries from `low` up to but excluding `high`, and returns that of its root. */
  #setMaxEnd(low: number, high: number): number {
    const middle = (low + high) >>> 1;
    const entry = low < high ? this.#entries[middle] : undefined;
    if (entry === undefined) return Number.NEGATIVE_INFINITY;

    entry.maxEnd = Math.max(entry.span.to, this.#setMaxEnd(low, middle), this.#setMaxEnd(middle + 1, high));
    return entry.maxEnd;
  }
}

/** The midpoint, as an interval of length zero that can be looked up in an {@link IntervalIndex}. */
export function atMiddleOf(period: Period): Period {
  return { from: middleOf(period), to: middleOf(period) };
}

export function firstEndingAfter(sortedPeriods: readonly Period[], time: PacketTime): Period | null {
  const seconds = epochSeconds(time);
  const endedCount = countWhile(sortedPeriods, ({ to }) => to <= seconds);
  return sortedPeriods[endedCount] ?? null;
}
