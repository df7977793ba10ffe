import type { PacketPosition } from '../../pipeline/capture/packet.ts';

const MICROS_PER_SECOND = 1e6;
/** An event may be added this late and still count in all its windows. This is longer than TCP reassembly waits for missing bytes. */
const LATE_SECONDS = 10;
/** The array is compacted only once at least this many of its times have expired. */
const COMPACT_FROM = 1024;

/** Finds the highest number of events in any sliding window of a given length. Events must be added nearly in order. */
export class BusiestWindow {
  readonly #spanMicros: number;
  readonly #limit: number;
  /** Sorted times in microseconds. Those before the index `#from` have expired: not even a late event's window reaches them. */
  #times: number[] = [];
  #from = 0;
  #most = 0;

  /** Keeps at most `limit` times, so a window with more events counts as having `limit`. */
  constructor(spanSeconds: number, limit: number) {
    this.#spanMicros = spanSeconds * MICROS_PER_SECOND;
    this.#limit = limit;
  }

  /** Events without a time aren't counted. */
  add({ seconds, nanos }: PacketPosition): void {
    if (Number.isNaN(seconds)) return;
    const times = this.#times;
    const time = seconds * MICROS_PER_SECOND + nanos / 1e3;
    let at = times.length;
    while (at > this.#from && (times[at - 1] as number) > time) at--;
    if (at === times.length) times.push(time);
    else times.splice(at, 0, time);
    for (let end = at; end < times.length; end++) this.#most = Math.max(this.#most, Math.min(this.#limit, this.#countUntil(end)));
    this.#expireOldTimes();
  }

  /** The number of events in the busiest window; null if no event had a time. */
  get most(): number | null {
    return this.#most === 0 ? null : this.#most;
  }

  /** The number of events in the window that ends with the event at index `end`. */
  #countUntil(end: number): number {
    const times = this.#times;
    const before = (times[end] as number) - this.#spanMicros;
    let low = this.#from;
    let high = end;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((times[middle] as number) > before) high = middle;
      else low = middle + 1;
    }
    return end - low + 1;
  }

  #expireOldTimes(): void {
    const times = this.#times;
    const oldest = (times.at(-1) as number) - this.#spanMicros - LATE_SECONDS * MICROS_PER_SECOND;
    while ((times[this.#from] as number) <= oldest || times.length - this.#from > this.#limit) this.#from++;
    if (this.#from < COMPACT_FROM || this.#from * 2 < times.length) return;
    this.#times = times.slice(this.#from);
    this.#from = 0;
  }
}
