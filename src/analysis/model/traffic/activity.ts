import { MAX_CHART_SERIES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Server } from '../../../request/server.ts';
import { CoarseLatency } from '../statistics/coarse-latency.ts';
import { Counter } from '../statistics/counter.ts';
import { Resolution } from '../statistics/resolution.ts';

/** The maximum number of intervals on the time axis of the report. */
export const AXIS_INTERVALS = 128;
/** The key of the series that combines all keys beyond the first {@link MAX_CHART_SERIES}. */
export const OTHERS = Symbol('others');

/** A latency histogram for each time bucket, by the time of the request. Buckets are never wider than the intervals of the axis. */
class LatencySeries {
  /** By the start of the bucket, in seconds. */
  buckets = new Map<number, CoarseLatency>();
  /** The initial width is that of a `Counter`. Widths are powers of two, so the buckets of all series line up. */
  #bucketSeconds = 1 / 256;

  add(time: number, nanos: number): void {
    const start = this.#startOf(time);
    if (!this.buckets.has(start)) this.buckets.set(start, new CoarseLatency());
    this.buckets.get(start)?.add(nanos);
    // A span of N intervals touches N + 1 buckets if it doesn't begin at the start of a bucket.
    while (this.buckets.size > AXIS_INTERVALS + 1) this.#widen();
  }

  #startOf(time: number): number {
    return Math.floor(time / this.#bucketSeconds) * this.#bucketSeconds;
  }

  /** Doubles the width of the buckets, and merges those that now have the same start. */
  #widen(): void {
    const narrowBuckets = this.buckets;
    this.#bucketSeconds *= 2;
    this.buckets = new Map();
    for (const [time, latency] of narrowBuckets) {
      const start = this.#startOf(time);
      const otherHalf = this.buckets.get(start);
      this.buckets.set(start, otherHalf === undefined ? latency : otherHalf.joined(latency));
    }
  }
}

interface ServerActivity {
  readonly latency: LatencySeries;
  readonly responses: Counter;
  isController: boolean;
}

/** Creates a series for each key at its first use. Once the map is full, new keys share the series {@link OTHERS}. */
class SeriesMap<Key, Series> extends Map<Key | typeof OTHERS, Series> {
  readonly #create: () => Series;

  constructor(create: () => Series) {
    super();
    this.#create = create;
  }

  ensure(requestedKey: Key): Series {
    const key = this.size < MAX_CHART_SERIES || this.has(requestedKey) ? requestedKey : OTHERS;
    if (!this.has(key)) this.set(key, this.#create());
    return this.get(key) as Series;
  }
}

/** Time series for the charts of `report`. No rule needs them, so other commands don't collect them. */
export class ChartActivity {
  /** The earliest request and the latest response. */
  start: PacketPosition | null = null;
  end: PacketPosition | null = null;
  readonly #resolution = new Resolution();
  readonly servers = new SeriesMap<Server, ServerActivity>(() => ({
    latency: new LatencySeries(),
    responses: new Counter(this.#resolution),
    isController: false,
  }));
  readonly errorsByCode = new SeriesMap<number, Counter>(() => new Counter(this.#resolution));
  readonly describesByClientId = new SeriesMap<string | null, Counter>(() => new Counter(this.#resolution));
}
