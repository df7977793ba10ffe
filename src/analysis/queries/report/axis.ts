import { MAX_SECONDS } from '../../../contract/time.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { TimeSpan } from '../../../wording/report.ts';
import type { CaptureState } from '../../model/model.ts';
import type { Bucket, Counter } from '../../model/statistics/counter.ts';
import { AXIS_INTERVALS } from '../../model/traffic/activity.ts';

/** Rates over less than a second are noisy, so such short steps are used only if this many of them cover the capture. */
const MAX_SUBSECOND_INTERVALS = 32;
const MIN_STEP_SECONDS = 1 / 256;

/** Whole milliseconds since 1970; null if the time is missing or outside the range of valid dates. */
export function millisOf(at: PacketTime | null): number | null {
  return at !== null && Math.abs(at.seconds) < MAX_SECONDS ? at.seconds * 1000 + Math.floor(at.nanos / 1e6) : null;
}

/** The time axis of the report. It divides the capture into intervals that line up with the buckets of the model's time series. */
export class Axis {
  /** The boundaries of the intervals, in seconds since 1970; empty if the capture has no timestamps. */
  readonly edges: readonly number[] = [];
  /** The width of all intervals but the first and the last. */
  readonly #stepSeconds: number = 1;

  constructor(capture: Pick<CaptureState, 'start' | 'end'>) {
    const firstMillis = millisOf(capture.start);
    const lastMillis = millisOf(capture.end);
    if (firstMillis === null || lastMillis === null) return;

    const start = firstMillis / 1000;
    // `millisOf` rounds down, so one more millisecond is needed to include the last packet.
    const end = (lastMillis + 1) / 1000;
    const step = stepSecondsFor(end - start);

    this.edges = [start, ...innerEdges(start, end, step), end];
    this.#stepSeconds = step;
  }

  /** The edges in milliseconds since 1970. */
  get millis(): number[] {
    return this.edges.map((edge) => Math.round(edge * 1000));
  }

  /** Both ends of the axis in milliseconds since 1970; null if the capture has no timestamps. */
  get span(): TimeSpan | null {
    const { millis } = this;
    const start = millis[0];
    const end = millis.at(-1);
    return start === undefined || end === undefined ? null : { start, end };
  }

  /** A value for each interval. */
  map<Value>(valueIn: (start: number, end: number) => Value): Value[] {
    return this.edges.slice(1).map((end, index) => valueIn(this.#edge(index), end));
  }

  /** The interval that contains a time, or else the nearest one. */
  indexOf(seconds: number): number {
    // The first interval has a different width, so the steps are counted from its end.
    const firstInnerEdge = this.edges[1] ?? 0;
    const index = 1 + Math.floor((seconds - firstInnerEdge) / this.#stepSeconds);
    const lastIndex = this.edges.length - 2;
    return Math.min(lastIndex, Math.max(0, index));
  }

  /** The sum of the counters in each interval; empty without counters. A bucket that spans several intervals is split among them. */
  sums(counters: readonly Counter[], measure: 'records' | 'bytes' = 'records'): number[] {
    if (counters.length === 0 || this.edges.length === 0) return [];

    const sums = this.map(() => 0);
    for (const counter of counters) {
      for (const bucket of counter.buckets()) this.#addToIntervals(sums, bucket, bucket[measure]);
    }
    return sums.map((sum) => Math.round(sum * 100) / 100);
  }

  /** Divides a bucket's amount among the intervals that it covers, in proportion to their widths. */
  #addToIntervals(sums: number[], { time: start, seconds: width }: Bucket, amount: number): void {
    const isOutsideAxis = start + width <= this.#edge(0) || start > this.#edge(this.edges.length - 1);
    if (isOutsideAxis) return;

    // A bucket lies within one step or consists of whole steps, because both widths are powers of two.
    const lastStepStart = start + Math.max(0, width - this.#stepSeconds);
    const firstIndex = this.indexOf(start);
    const lastIndex = this.indexOf(lastStepStart);
    const coveredSeconds = this.#edge(lastIndex + 1) - this.#edge(firstIndex);

    for (let index = firstIndex; index <= lastIndex; index++) {
      const intervalSeconds = this.#edge(index + 1) - this.#edge(index);
      (sums[index] as number) += (amount * intervalSeconds) / coveredSeconds;
    }
  }

  #edge(index: number): number {
    return this.edges[index] as number;
  }
}

/**
 * The multiples of `step` that are at least half a step away from both ends: 12, 13, …, 39 for 10.8 to 40.2 with a step of 1. A shorter
 * first or last interval would show a false peak or dip in a rate.
 */
function innerEdges(start: number, end: number, step: number): number[] {
  const firstMultiple = Math.ceil(start / step + 0.5);
  const multiples = Array.from({ length: AXIS_INTERVALS }, (_, index) => (firstMultiple + index) * step);
  return multiples.filter((edge) => edge <= end - step / 2);
}

/** The narrowest allowed width of an interval. It is a power of two, as the widths of the model's buckets are. */
function stepSecondsFor(durationSeconds: number): number {
  const minToFitAxis = durationSeconds / AXIS_INTERVALS;
  const minToAvoidNoise = Math.min(1, durationSeconds / MAX_SUBSECOND_INTERVALS);
  return roundUpToPowerOfTwo(Math.max(MIN_STEP_SECONDS, minToFitAxis, minToAvoidNoise));
}

function roundUpToPowerOfTwo(value: number): number {
  return 2 ** Math.ceil(Math.log2(value));
}
