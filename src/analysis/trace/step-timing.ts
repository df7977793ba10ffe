import { durationText } from '../../base/text/quantities.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Transfer } from '../../wording/exchanges/transfer.ts';
import { Median } from './median.ts';

/** A step with fewer intervals, or a shorter one, has no meaningful request interval. */
const MIN_INTERVALS = 3;
const SHORTEST_RUN_MILLIS = 500;
/** Intervals are regular if their median and their mean differ by less than this factor. */
const REGULAR_FACTOR = 1.5;
/** A consumer that waits for responses for this share of the time spends almost no time on processing. */
const WAITING_SHARE = 0.8;
/** Twice the default of `fetch.max.wait.ms`. A shorter latency is normal for a consumer that waits for records, and is not shown. */
const LONG_POLL_MILLIS = 1000;
/** For heartbeats, commits and lookups, a shorter latency is not shown. */
const NOTABLE_MILLIS = 100;

/** The intervals between the similar requests that share a step (one line of `trace`), and the latencies of their responses. */
export class StepTiming {
  readonly intervals = new Median();
  readonly latencies = new Median();
  readonly #firstRequestAt: PacketPosition;
  #lastRequestAt: PacketPosition;
  #waitedMillis = 0;

  constructor(sentAt: PacketPosition, latencyMillis: number | null) {
    this.#firstRequestAt = sentAt;
    this.#lastRequestAt = sentAt;
    if (latencyMillis !== null) this.latencies.add(latencyMillis);
  }

  add(sentAt: PacketPosition, latencyMillis: number | null): void {
    // Exchanges arrive in order of completion, so a request on another connection may be older than the previous request.
    const intervalMillis = Math.max(0, elapsed(this.#lastRequestAt, sentAt));
    if (intervalMillis > 0) this.#lastRequestAt = sentAt;
    this.intervals.add(intervalMillis);

    if (latencyMillis === null) return;
    this.#waitedMillis += latencyMillis;
    this.latencies.add(latencyMillis);
  }

  /** `every 1 s, answered in 16 ms`; null if neither figure is informative. A recurring step merges the rounds of a loop. */
  text(kind: Transfer['kind'] | undefined, isRecurring: boolean): string | null {
    const spanMillis = elapsed(this.#firstRequestAt, this.#lastRequestAt);
    const isLongEnough = this.intervals.count >= MIN_INTERVALS && spanMillis >= SHORTEST_RUN_MILLIS;
    if (!isLongEnough) return null;

    const meanMillis = spanMillis / this.intervals.count;
    const medianMillis = this.intervals.millis;
    const isRegular = meanMillis < medianMillis * REGULAR_FACTOR && medianMillis < meanMillis * REGULAR_FACTOR;
    const movesRecords = kind === 'produce' || kind === 'fetch';
    // The mean interval of a recurring step is misleading, because it includes the time between the rounds.
    const isIntervalInformative = isRegular || (movesRecords && !isRecurring);
    if (!isIntervalInformative) return null;

    const latencyMillis = this.latencies.millis;
    const latencyText = `answered in ${roundedText(latencyMillis)}`;
    // If a consumer is always waiting, its request interval only reflects the latency and the number of brokers, so leave it out.
    const isAlwaysWaiting = kind === 'fetch' && this.#waitedMillis >= WAITING_SHARE * spanMillis;
    if (isAlwaysWaiting) return latencyMillis < LONG_POLL_MILLIS ? null : latencyText;

    const intervalText = isRegular ? `every ${roundedText(medianMillis)}` : `every ${roundedText(meanMillis)} on average`;
    const minShownLatencyMillis = movesRecords ? 0 : NOTABLE_MILLIS;
    return latencyMillis >= minShownLatencyMillis ? `${intervalText}, ${latencyText}` : intervalText;
  }
}

/** Rounds to two significant digits below a second, which is the precision of the estimated median. */
function roundedText(millis: number): string {
  return durationText(millis < 1000 ? Number(millis.toPrecision(2)) : millis);
}
