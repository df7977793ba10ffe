import type { AskedTime } from '../dissection/interfaces.ts';
import { FilterError } from '../errors.ts';
import type { PacketPosition, PacketTime } from '../pipeline/capture/packet.ts';
import type { FilterOptions } from './filter-options.ts';
import { type Moment, momentSpan, nanosSince, parseMoment } from './moment.ts';

/** The span of time from `--since` to `--until`; either may be missing. */
export class TimeWindow implements AskedTime {
  readonly #begin: Moment | null;
  readonly #end: Moment | null;
  /** Whether anything lies between the two; null where only the capture's start tells. */
  readonly #isSpan: boolean | null;
  #start: PacketPosition | null = null;
  #latestSeconds = Number.NEGATIVE_INFINITY;

  /** Null where neither is given. Throws a {@link FilterError} for what can't be understood, or met. */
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
    this.#isSpan = span === null ? null : span > 0;
    if (this.#isSpan === false) throw emptySpan();
  }

  /** Throws a {@link FilterError} where the capture's start shows that nothing lies between the two. */
  has(at: PacketTime, start: PacketPosition | null): boolean {
    this.#start = start;
    if (at.seconds > this.#latestSeconds) this.#latestSeconds = at.seconds;
    if (this.#isSpan === null) this.#check(start);
    if (this.#begin !== null && !(nanosSince(this.#begin, at, start) >= 0)) return false;
    return this.#end === null || this.nanosBehind(at, start) < 0;
  }

  /** A missing time is an open end. What was there before the capture began counts as seen at its start. */
  overlaps(first: PacketTime | null, last: PacketTime | null, start: PacketPosition | null): boolean {
    const isEarly = (at: PacketTime | null) => this.#begin !== null && at !== null && nanosSince(this.#begin, at, start) < 0;
    const isLate = first !== null && this.nanosBehind(first, start) >= 0;
    return !isLate && !(isEarly(last) && isEarly(start));
  }

  /** The capture's times, to the second, by what {@link has} was asked. `last` is null where reading may have stopped after `--until`. */
  get seen(): Record<'first' | 'last', PacketPosition | null> {
    const last = this.#start && { ...this.#start, seconds: this.#latestSeconds };
    return { first: this.#start, last: last && this.nanosBehind(last, this.#start) < 0 ? last : null };
  }

  /** The two times in a capture that starts at `start`. */
  bounds(start: PacketPosition | null): Record<'since' | 'until', (PacketTime & { readonly fine: boolean }) | null> {
    const timeOf = (moment: Moment | null) => {
      if (moment === null || start === null) return null;
      const nanos = Math.round(start.nanos - nanosSince(moment, start, start));
      const seconds = Math.floor(nanos / 1e9);
      return { seconds: start.seconds + seconds, nanos: nanos - seconds * 1e9, fine: start.fine };
    };
    return { since: timeOf(this.#begin), until: timeOf(this.#end) };
  }

  nanosBehind(at: PacketTime, start: PacketPosition | null): number {
    return this.#end === null ? Number.NEGATIVE_INFINITY : nanosSince(this.#end, at, start);
  }

  #check(start: PacketPosition | null): void {
    if (start === null || this.#begin === null || this.#end === null) return;
    if (nanosSince(this.#begin, start, start) <= nanosSince(this.#end, start, start)) throw emptySpan();
  }
}

function emptySpan(): FilterError {
  return new FilterError('--until must be later than --since: nothing lies between the two');
}
