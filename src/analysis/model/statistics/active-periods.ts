import type { Period } from '../../../base/period.ts';

const KEEP_ALL_GAPS = Number.POSITIVE_INFINITY;

/**
 * The periods in which events kept occurring. Times are in seconds.
 *
 * Only the longest gaps between events are stored. For example, with room for one gap, events at 1, 2, 4, 60 and 61 become the periods
 * 1 to 4 and 60 to 61, and `innerGapSeconds` is 2.
 */
export class ActivePeriods {
  /** An upper bound on the time between two consecutive events of one period. */
  innerGapSeconds = 0;
  /** The start and the end of each period in turn, such as `[1, 4, 60, 61]`. */
  #edges: number[] = [];

  static union(parts: readonly ActivePeriods[]): ActivePeriods {
    const union = new ActivePeriods();
    for (const { innerGapSeconds } of parts) union.innerGapSeconds = Math.max(union.innerGapSeconds, innerGapSeconds);

    const periods = parts.flatMap((part) => part.periods()).sort((one, other) => one.from - other.from);
    for (const { from, to } of periods) union.add(from, to, KEEP_ALL_GAPS);
    return union;
  }

  /** From the first event to the last. */
  get seconds(): number {
    return (this.#edges.at(-1) ?? 0) - (this.#edges[0] ?? 0);
  }

  periods(): Period[] {
    const periods: Period[] = [];
    for (let start = 0; start < this.#edges.length; start += 2) periods.push({ from: this.edge(start), to: this.edge(start + 1) });
    return periods;
  }

  /** The lengths of the gaps between the periods. */
  gaps(): number[] {
    const gaps: number[] = [];
    for (let end = 1; end + 1 < this.#edges.length; end += 2) gaps.push(this.edge(end + 1) - this.edge(end));
    return gaps;
  }

  /**
   * Adds a period, or a single event if `from` equals `to`. Add them in order of time: a period that ends before the latest event has no
   * effect. If there are then more than `maxGaps` gaps, the closest periods are joined.
   */
  add(from: number, to: number, maxGaps: number): void {
    const lastEnd = this.#edges.at(-1);
    const continuesLastPeriod = lastEnd !== undefined && from - lastEnd <= this.innerGapSeconds;
    if (continuesLastPeriod) this.#edges[this.#edges.length - 1] = Math.max(lastEnd, to);
    else this.#edges = this.#edges.toSpliced(this.#edges.length, 0, from, to);

    while (this.gapCount > maxGaps) this.joinClosest();
  }

  /** Whether there certainly was an event between two times. */
  hasEventWithin(from: number, to: number): boolean {
    const next = this.#edges.findIndex((time) => time >= from);
    if (next < 0) return false;
    // Each edge is the time of an event.
    if (this.edge(next) <= to) return true;

    // Both times lie between the same two edges. An edge with an odd index is the end of a period.
    const isInPeriod = next % 2 === 1;
    // Within a period, events are at most `innerGapSeconds` apart, so any span of that length contains one.
    return isInPeriod && to - from >= this.innerGapSeconds;
  }

  private get gapCount(): number {
    return this.#edges.length / 2 - 1;
  }

  private joinClosest(): void {
    const gaps = this.gaps();
    const shortest = Math.min(...gaps);
    this.innerGapSeconds = Math.max(this.innerGapSeconds, shortest);

    // Removing the two edges of a gap joins the periods on its sides.
    const gapStart = 2 * gaps.indexOf(shortest) + 1;
    this.#edges = this.#edges.toSpliced(gapStart, 2);
  }

  private edge(index: number): number {
    return this.#edges[index] as number;
  }
}
