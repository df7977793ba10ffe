import { MAX_SECONDS } from '../../../contract/time.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { AXIS_INTERVALS } from '../../model/activity.ts';
import type { CaptureState } from '../../model/model.ts';
import type { Counter } from '../../model/series.ts';

/** Rates over less than a second are noisy, so only a capture of at most this many seconds gets finer intervals. */
const SHORT_SECONDS = 16;
const FINEST_SECONDS = 1 / 256;

/** Whole milliseconds since 1970; null if the time is missing or outside the range of valid dates. */
export function millisOf(at: PacketTime | null): number | null {
  return at !== null && Math.abs(at.seconds) < MAX_SECONDS ? at.seconds * 1000 + Math.floor(at.nanos / 1e6) : null;
}

/** The time axis of the report. It divides the capture into intervals that line up with the buckets of the model's time series. */
export class Axis {
  /** The boundaries of the intervals, in seconds since 1970; empty if the capture has no timestamps. */
  readonly edges: readonly number[] = [];
  readonly #step: number = 1;

  constructor(capture: Pick<CaptureState, 'start' | 'end'>) {
    const first = millisOf(capture.start);
    const last = millisOf(capture.end);
    if (first === null || last === null) return;
    const start = first / 1000;
    const end = (last + 1) / 1000;
    const least = Math.max(FINEST_SECONDS, (end - start) / AXIS_INTERVALS, Math.min(1, (end - start) / SHORT_SECONDS / 2));
    const step = 2 ** Math.ceil(Math.log2(least));
    // A very short interval at either end would show a false peak or dip in a rate, so it is merged into its neighbour.
    const inner = Array.from({ length: AXIS_INTERVALS }, (_, index) => (Math.ceil(start / step + 0.5) + index) * step);
    this.edges = [start, ...inner.filter((edge) => edge <= end - step / 2), end];
    this.#step = step;
  }

  get millis(): number[] {
    return this.edges.map((edge) => Math.round(edge * 1000));
  }

  /** A value for each interval. */
  map<Value>(valueIn: (start: number, end: number) => Value): Value[] {
    return this.edges.slice(1).map((end, index) => valueIn(this.edges[index] as number, end));
  }

  indexOf(time: number): number {
    return Math.min(this.edges.length - 2, Math.max(0, Math.floor((time - (this.edges[1] ?? 0)) / this.#step) + 1));
  }

  /** The sum of the counters in each interval; empty without counters. A bucket that spans several intervals is split among them. */
  sums(counters: readonly Counter[], what: 'records' | 'bytes' = 'records'): number[] {
    if (counters.length === 0 || this.edges.length === 0) return [];
    const sums = this.map(() => 0);
    const secondsIn = (from: number, to: number) => (this.edges[to + 1] as number) - (this.edges[from] as number);
    for (const counter of counters) {
      for (const bucket of counter.buckets()) {
        if (bucket.time + bucket.seconds <= (this.edges[0] as number) || bucket.time > (this.edges.at(-1) as number)) continue;
        const from = this.indexOf(bucket.time);
        const to = this.indexOf(bucket.time + Math.max(0, bucket.seconds - this.#step));
        for (let index = from; index <= to; index++)
          (sums[index] as number) += (bucket[what] * secondsIn(index, index)) / secondsIn(from, to);
      }
    }
    return sums.map((sum) => Math.round(sum * 100) / 100);
  }
}
