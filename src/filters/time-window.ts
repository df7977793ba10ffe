import type { RequestedTimeRange } from '../dissection/interfaces.ts';
import { FilterError } from '../errors.ts';
import type { PacketPosition, PacketTime } from '../pipeline/capture/packet.ts';
import type { FilterOptions } from './filter-options.ts';
import { type Moment, momentSpan, nanosSince, parseMoment } from './moment.ts';

/** The span of time from `--since` to `--until`; either may be missing. */
export class TimeWindow implements RequestedTimeRange {
  readonly #begin: Moment | null;
  readonly #end: Moment | null;
  /** Whether `--until` is later than `--since`; null if that depends on the capture's start. */
  readonly #isNonEmpty: boolean | null;
  /** The capture's first packet, as last passed to {@link has}. */
  #start: PacketPosition | null = null;
  #latestSeconds = Number.NEGATIVE_INFINITY;

  /** Null if neither option is given. Throws a {@link FilterError} for an invalid time or an empty window. */
  static of({ since, until, localTime = false }: FilterOptions): TimeWindow | null {
    if (since === undefined && until === undefined) return null;
    const begin = since === undefined ? null : parseMoment('--since', since, localTime);
    const end = until === undefined ? null : parseMoment('--until', until, localTime);
    return new TimeWindow(begin, end);
  }

  private constructor(begin: Moment | null, end: Moment | null) {
    this.#begin = begin;
    this.#end = end;
    const span = begin === null || end === null ? Number.POSITIVE_INFINITY : momentSpan(begin, end);
    this.#isNonEmpty = span === null ? null : span > 0;
    if (this.#isNonEmpty === false) throw emptySpan();
  }

  /**
   * Whether a packet lies in the window; false if it has no timestamp. Records its time for {@link seen}. Throws a {@link FilterError} if
   * the capture's start shows that the window is empty.
   */
  has(at: PacketTime, start: PacketPosition | null): boolean {
    this.#start = start;
    if (at.seconds > this.#latestSeconds) this.#latestSeconds = at.seconds;
    if (this.#isNonEmpty === null) this.#throwIfEmpty(start);

    const hasBegun = this.#begin === null || nanosSince(this.#begin, at, start) >= 0;
    return hasBegun && this.nanosAfterEnd(at, start) < 0;
  }

  /**
   * Whether a time span overlaps the window. A null time is an open end. A span that ended before the capture began is treated as ending at
   * the capture's start.
   */
  overlaps(first: PacketTime | null, last: PacketTime | null, start: PacketPosition | null): boolean {
    const isEarly = (at: PacketTime | null) => this.#begin !== null && at !== null && nanosSince(this.#begin, at, start) < 0;
    const isLate = first !== null && this.nanosAfterEnd(first, start) >= 0;
    return !isLate && !(isEarly(last) && isEarly(start));
  }

  /**
   * The capture's first and last time, to the second, among the packets given to {@link has}. `last` is null if reading may have stopped
   * early after `--until`.
   */
  get seen(): Record<'first' | 'last', PacketPosition | null> {
    const last = this.#start && { ...this.#start, seconds: this.#latestSeconds };
    return { first: this.#start, last: last && this.nanosAfterEnd(last, this.#start) < 0 ? last : null };
  }

  /** The absolute times of `--since` and `--until` in a capture that starts at `start`. */
  bounds(start: PacketPosition | null): Record<'since' | 'until', (PacketTime & { readonly fine: boolean }) | null> {
    const timeOf = (moment: Moment | null) => {
      if (moment === null || start === null) return null;
      const nanos = Math.round(start.nanos - nanosSince(moment, start, start));
      const seconds = Math.floor(nanos / 1e9);
      return { seconds: start.seconds + seconds, nanos: nanos - seconds * 1e9, fine: start.fine };
    };
    return { since: timeOf(this.#begin), until: timeOf(this.#end) };
  }

  nanosAfterEnd(at: PacketTime, start: PacketPosition | null): number {
    return this.#end === null ? Number.NEGATIVE_INFINITY : nanosSince(this.#end, at, start);
  }

  #throwIfEmpty(start: PacketPosition | null): void {
    if (start === null || this.#begin === null || this.#end === null) return;
    // `start − begin <= start − end` is the same as `end <= begin`.
    if (nanosSince(this.#begin, start, start) <= nanosSince(this.#end, start, start)) throw emptySpan();
  }
}

function emptySpan(): FilterError {
  return new FilterError('--until must be later than --since: nothing lies between the two');
}
