import { withoutQuarter } from '../../../base/collections.ts';
import { lengthOf, type Period } from '../../../base/period.ts';
import { MAX_PAUSES } from '../../../limits.ts';
import type { PacketPosition } from '../../capture/packet.ts';
import { STALL_MILLIS } from '../connection-facts.ts';

/** Finds the periods in which no capture has a TCP segment. */
export class Pauses {
  /** In order of time. */
  all: Period[] = [];
  /** The times of the first and the last segment of each capture, by its index. */
  readonly #spans: ({ first: number; last: number } | undefined)[] = [];
  /** In seconds since 1970. */
  #latest = Number.NaN;

  segmentAt({ seconds, nanos, capture }: PacketPosition): void {
    const now = seconds + nanos / 1e9;
    if (now - this.#latest >= STALL_MILLIS / 1000) {
      if (this.all.length >= MAX_PAUSES) [this.all] = withoutQuarter(this.all, lengthOf);
      this.all.push({ from: this.#latest, to: now });
    }
    if (now > this.#latest || Number.isNaN(this.#latest)) this.#latest = now;

    const span = this.#spans[capture];
    if (span === undefined) this.#spans[capture] = { first: now, last: now };
    else if (now > span.last) span.last = now;
  }

  /** The pauses that no capture spans. */
  betweenCaptures(): Period[] {
    const starts = new Set(this.#spans.map((span) => span?.first));
    return this.all.filter(({ from, to }) => starts.has(to) && !this.#spans.some((span) => span && span.first <= from && span.last >= to));
  }
}
