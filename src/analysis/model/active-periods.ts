/** The periods in which events kept occurring, in seconds. The longest gaps are kept exactly, and the others have an upper bound. */
export class ActivePeriods {
  /** No gap within a period is longer. */
  innerGapSeconds = 0;
  /** The times of the first and the last event of each period. */
  #edges: number[] = [];

  static union(all: readonly ActivePeriods[]): ActivePeriods {
    const union = new ActivePeriods();
    for (const { innerGapSeconds } of all) union.innerGapSeconds = Math.max(union.innerGapSeconds, innerGapSeconds);
    for (const [from, to] of all.flatMap((each) => each.pairsFrom(0)).sort(([one], [other]) => one - other))
      union.add(from, to, Number.POSITIVE_INFINITY);
    return union;
  }

  /** From the first event to the last. */
  get seconds(): number {
    return (this.#edges.at(-1) ?? 0) - (this.#edges[0] ?? 0);
  }

  /** The lengths of the gaps between the periods. */
  gaps(): number[] {
    return this.pairsFrom(1).map(([from, to]) => to - from);
  }

  /** Adds a period, unless it ends before the latest event. Beyond `maxGaps`, the closest periods are joined. */
  add(from: number, to: number, maxGaps: number): void {
    const last = this.#edges.at(-1);
    if (last !== undefined && from - last <= this.innerGapSeconds) this.#edges[this.#edges.length - 1] = Math.max(last, to);
    else this.#edges = this.#edges.toSpliced(this.#edges.length, 0, from, to);
    while (this.#edges.length / 2 - 1 > maxGaps) this.joinClosest();
  }

  /** Whether there certainly was an event between two times. */
  hasEventWithin(from: number, to: number): boolean {
    const next = this.#edges.findIndex((time) => time >= from);
    if (next < 0) return false;
    const isInPeriod = next % 2 === 1;
    return (this.#edges[next] as number) <= to || (isInPeriod && to - from >= this.innerGapSeconds);
  }

  private joinClosest(): void {
    const gaps = this.gaps();
    const shortest = Math.min(...gaps);
    this.innerGapSeconds = Math.max(this.innerGapSeconds, shortest);
    this.#edges = this.#edges.toSpliced(2 * gaps.indexOf(shortest) + 1, 2);
  }

  private pairsFrom(start: number): [from: number, to: number][] {
    const pairs: [number, number][] = [];
    for (let at = start; at + 1 < this.#edges.length; at += 2) pairs.push([this.#edges[at] as number, this.#edges[at + 1] as number]);
    return pairs;
  }
}
