import type { PacketPosition } from '../../../pipeline/capture/packet.ts';

const MICROS_PER_SECOND = 1e6;
/** An event may be added this late and still count in all its windows. This is longer than TCP reassembly waits for missing bytes. */
const LATE_SECONDS = 10;
/** The array is compacted only once at least this many of its times have expired. */
const MIN_EXPIRED_TO_COMPACT = 1024;

/** Finds the highest number of events in any sliding window of a given length. Events must be added nearly in order. */
export class BusiestWindow {
  readonly #spanMicros: number;
  readonly #maxTimes: number;
  /** Sorted times in microseconds. The first `#expiredCount` of them are too old for any further window, even that of a late event. */
  #times: number[] = [];
  #expiredCount = 0;
  #most = 0;

  /** Keeps at most `maxTimes` times, so a window with more events counts as having `maxTimes`. */
  constructor(spanSeconds: number, maxTimes: number) {
    this.#spanMicros = spanSeconds * MICROS_PER_SECOND;
    this.#maxTimes = maxTimes;
  }

  /** Events without a time aren't counted. */
  add({ seconds, nanos }: PacketPosition): void {
    if (Number.isNaN(seconds)) return;
    const index = this.#insertInOrder(seconds * MICROS_PER_SECOND + nanos / 1e3);

    // A late event also counts in the windows that end with the events after it.
    for (let end = index; end < this.#times.length; end++) {
      const count = Math.min(this.#maxTimes, this.#countInWindowEndingAt(end));
      this.#most = Math.max(this.#most, count);
    }
    this.#expireOldTimes();
  }

  /** The number of events in the busiest window; null if no event had a time. */
  get most(): number | null {
    return this.#most === 0 ? null : this.#most;
  }

  /** Returns the index at which the time was inserted. */
  #insertInOrder(time: number): number {
    const times = this.#times;
    let index = times.length;
    while (index > this.#expiredCount && (times[index - 1] as number) > time) index--;

    if (index === times.length) times.push(time);
    else times.splice(index, 0, time);
    return index;
  }

  /** The number of events in the window that ends with the event at index `end`. A binary search finds its first event. */
  #countInWindowEndingAt(end: number): number {
    const times = this.#times;
    const windowStart = (times[end] as number) - this.#spanMicros;
    let low = this.#expiredCount;
    let high = end;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((times[middle] as number) > windowStart) high = middle;
      else low = middle + 1;
    }
    return end - low + 1;
  }

  #expireOldTimes(): void {
    const times = this.#times;
    const expiredUntil = (times.at(-1) as number) - this.#spanMicros - LATE_SECONDS * MICROS_PER_SECOND;
    while ((times[this.#expiredCount] as number) <= expiredUntil || times.length - this.#expiredCount > this.#maxTimes)
      this.#expiredCount++;

    const isWorthCompacting = this.#expiredCount >= MIN_EXPIRED_TO_COMPACT && this.#expiredCount * 2 >= times.length;
    if (!isWorthCompacting) return;
    this.#times = times.slice(this.#expiredCount);
    this.#expiredCount = 0;
  }
}
