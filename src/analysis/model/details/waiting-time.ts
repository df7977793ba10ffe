/** Only this many periods are kept. The part of a request's wait that lies before them isn't counted. */
const KEPT_PERIODS = 1024;

/** The time during which at least one of some requests waited for its response. Waits from 1 to 3 and from 2 to 4 make 3 seconds. */
export class WaitingTime {
  seconds = 0;
  /** The starts and the ends of the latest periods of waiting, which are sorted and don't overlap. */
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];
  /** The end of the latest period that was dropped. Time before it may have been counted already, so new waits are cut off there. */
  #forgottenUntil = Number.NEGATIVE_INFINITY;

  add(sentSeconds: number, answeredSeconds: number): void {
    const start = Math.max(sentSeconds, this.#forgottenUntil);
    if (answeredSeconds > start) this.mergePeriod(start, answeredSeconds);

    if (this.#ends.length > KEPT_PERIODS) {
      this.#starts.shift();
      this.#forgottenUntil = this.#ends.shift() as number;
    }
  }

  /** Replaces the periods that overlap a new one with the union of them all. */
  private mergePeriod(start: number, end: number): void {
    const starts = this.#starts;
    const ends = this.#ends;

    // Skip the periods that begin after the new one. There are few, because nearly all responses arrive in order.
    let index = starts.length;
    while (index > 0 && (starts[index - 1] as number) > end) index--;

    // Walk back over the periods that overlap the new one. Their lengths are taken out of the total, because the union replaces them.
    let unionStart = start;
    let unionEnd = end;
    let overlapCount = 0;
    while (index > 0 && (ends[index - 1] as number) >= unionStart) {
      index--;
      overlapCount++;
      const oldStart = starts[index] as number;
      const oldEnd = ends[index] as number;
      this.seconds -= oldEnd - oldStart;
      unionStart = Math.min(unionStart, oldStart);
      unionEnd = Math.max(unionEnd, oldEnd);
    }

    this.seconds += unionEnd - unionStart;
    starts.splice(index, overlapCount, unionStart);
    ends.splice(index, overlapCount, unionEnd);
  }
}
