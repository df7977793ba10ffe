import type { SummaryRecord } from '../../contract/records.ts';
import { Liveness, type SteadyPace } from '../../dissection/time/liveness.ts';

/** A smaller delay is normal, and not reported: libpcap holds packets back for up to a second, and a redraw may block reading as long. */
const NOTABLE_MILLIS = 3000;
/** A pipe with old packets counts as live once their age on arrival has stayed within the tolerance for `forMillis`. */
const LIVE_PACE: SteadyPace = { toleranceMillis: 2000, forMillis: 5000 };
/** Two clocks may drift apart by 500 ppm, the frequency tolerance of NTP (MAXFREQ in RFC 5905). */
const MAX_DRIFT = 0.0005;

export interface ReadingSample extends Pick<SummaryRecord, 'packets' | 'firstTime' | 'lastTime'> {
  /** Milliseconds since 1970, from a monotonic clock. */
  readonly now: number;
  /** Whether reading had to wait for input since the previous sample. */
  readonly hasWaited: boolean;
}

/**
 * Estimates how far reading is behind a live capture, from a sample every second or so.
 *
 * The age of the latest packet alone doesn't tell: the network may be quiet, and a pipe may carry an old file or come from a host with
 * another clock. So only packets that were just read are considered, and the smallest age seen so far is taken as the offset between the
 * clocks. If packets were once 60 s old when they were read, and are now at least 68 s old, reading is 8 s behind.
 */
export class ReadingDelay {
  /** A lower bound of the delay, or null if reading keeps up. */
  behindMillis: number | null = null;
  readonly #liveness = new Liveness(LIVE_PACE);
  /** An upper bound on how far this host's clock is ahead of the capture's clock. */
  #clockOffsetMillis: number;
  #previous: ReadingSample | null = null;
  #wasLate = false;

  constructor(isPiped: boolean) {
    this.#liveness.isLive = !isPiped;
    this.#clockOffsetMillis = isPiped ? Number.POSITIVE_INFINITY : 0;
  }

  add(sample: ReadingSample): void {
    const delayMillis = this.#delayMillis(sample, this.#previous ?? { ...sample, packets: 0, lastTime: null });
    const isLate = this.#liveness.isLive && delayMillis >= NOTABLE_MILLIS;

    // A single late sample is no backlog: without -U, tcpdump writes the packets of a quiet network in rare batches.
    this.behindMillis = isLate && this.#wasLate ? delayMillis : null;
    this.#wasLate = isLate;
    this.#previous = sample;
  }

  /**
   * A lower bound of the delay: how long before the previous sample the latest packet was captured. That packet was read after the previous
   * sample, so it has waited at least that long. The result is 0 or less if reading keeps up.
   */
  #delayMillis(sample: ReadingSample, previous: ReadingSample): number {
    const { now, packets, firstTime, lastTime, hasWaited } = sample;
    if (firstTime === null || lastTime === null || packets === previous.packets) return 0;

    // `lastTime` is the highest timestamp so far, so it stands still if the new packets have earlier timestamps.
    const wasClockSetBack = lastTime === previous.lastTime;
    if (wasClockSetBack) {
      this.#clockOffsetMillis = Number.POSITIVE_INFINITY;
      return 0;
    }

    const capturedAt = Date.parse(lastTime);
    this.#liveness.add({ now, firstPacketAt: Date.parse(firstTime), latestPacketAt: capturedAt, hasWaited });

    // The bound is first loosened by the drift that is possible since the previous sample.
    this.#clockOffsetMillis = Math.min(this.#clockOffsetMillis + (now - previous.now) * MAX_DRIFT, now - capturedAt);
    return previous.now - capturedAt - this.#clockOffsetMillis;
  }
}
