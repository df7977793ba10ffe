import { durationText } from '../../base/text/quantities.ts';
import type { Transfer } from '../../phrases/transfer.ts';
import { clauses } from '../../phrases/words.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../instants.ts';
import { Median } from './median.ts';

/** A smaller or shorter run has no usual interval. */
const FEWEST_INTERVALS = 3;
const SHORTEST_RUN_MILLIS = 500;
/** Intervals are regular if their median and their mean differ by less than this factor. */
const REGULAR_FACTOR = 1.5;
/** A consumer that waits for a response this share of the time spends next to none on its own. */
const WAITING_SHARE = 0.8;
/** Twice the default of `fetch.max.wait.ms`. */
const LONG_POLL_MILLIS = 1000;
/** Of heartbeats, commits and lookups, a shorter response time is left out. */
const NOTABLE_MILLIS = 100;

/** How often the requests of a step came, and how long their responses took. */
export class Pace {
  readonly intervals = new Median();
  readonly latencies = new Median();
  readonly #firstRequest: PacketPosition;
  #lastRequest: PacketPosition;
  #waitedMillis = 0;

  constructor(first: PacketPosition, latencyMillis: number | null) {
    this.#firstRequest = first;
    this.#lastRequest = first;
    this.latencies.add(latencyMillis ?? Number.NaN);
  }

  add(first: PacketPosition, latencyMillis: number | null): void {
    const interval = elapsed(this.#lastRequest, first);
    if (interval > 0) this.#lastRequest = first;
    this.#waitedMillis += latencyMillis ?? 0;
    // Exchanges arrive when they complete, so a request on another connection may be older than the last.
    this.intervals.add(Math.max(0, interval));
    this.latencies.add(latencyMillis ?? Number.NaN);
  }

  /** `every 1 s, answered in 16 ms`; empty where it would tell nothing. */
  text(kind: Transfer['kind'] | undefined, isRecurring: boolean): string {
    const span = elapsed(this.#firstRequest, this.#lastRequest);
    const { count } = this.intervals;
    if (count < FEWEST_INTERVALS || !(span >= SHORTEST_RUN_MILLIS)) return '';
    const [mean, median, latency] = [span / count, this.intervals.millis, this.latencies.millis];
    const isRegular = median * REGULAR_FACTOR > mean && median < mean * REGULAR_FACTOR;
    const interval = isRegular ? median : mean;
    const movesRecords = kind === 'produce' || kind === 'fetch';
    // The mean of a recurring step includes the times between its rounds.
    if (!isRegular && (isRecurring || !movesRecords)) return '';
    const answered = `answered in ${roundedText(latency)}`;
    // The interval of a consumer that always waits only follows from the responses, and from its number of brokers.
    if (kind === 'fetch' && this.#waitedMillis >= WAITING_SHARE * span) return latency < LONG_POLL_MILLIS ? '' : answered;
    return clauses(
      `every ${roundedText(interval)}${isRegular ? '' : ' on average'}`,
      latency >= (movesRecords ? 0 : NOTABLE_MILLIS) && answered,
    );
  }
}

/** A median below a second is good for two digits. */
function roundedText(millis: number): string {
  return durationText(millis < 1000 ? Number(millis.toPrecision(2)) : millis);
}
