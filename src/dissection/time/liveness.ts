/** A pipe is live if the time of its first packet is this close to the time at which that packet is read. */
const FRESH_MILLIS = 10_000;

/** How closely, and for how long, packets must arrive at the pace of their timestamps. */
export interface SteadyPace {
  readonly toleranceMillis: number;
  readonly forMillis: number;
}

/** A download that is taken for a live capture isn't read again, or to its end. libpcap holds packets back for up to a second. */
export const STRICT_PACE: SteadyPace = { toleranceMillis: 1500, forMillis: 10_000 };

/** Times are milliseconds since 1970. */
export interface ArrivalSample {
  readonly now: number;
  readonly firstPacketAt: number;
  readonly latestPacketAt: number;
  /** Whether reading had to wait for input since the previous sample. */
  readonly hasWaited: boolean;
}

/**
 * Tells a pipe that carries a live capture from one that carries a file. Old packets alone don't prove a file, since they may come from a
 * host with another clock. But then they arrive at the pace of their timestamps, whereas a file comes as fast as it can be read.
 */
export class Liveness {
  isLive = false;
  readonly #pace: SteadyPace;
  #steady: { readonly since: number; readonly ageMillis: number } | null = null;

  constructor(pace: SteadyPace) {
    this.#pace = pace;
  }

  add({ now, firstPacketAt, latestPacketAt, hasWaited }: ArrivalSample): void {
    if (Number.isNaN(latestPacketAt)) return;

    const isFresh = this.#steady === null && Math.abs(now - firstPacketAt) <= FRESH_MILLIS;

    const ageMillis = now - latestPacketAt;
    if (this.#steady === null || !hasWaited || Math.abs(ageMillis - this.#steady.ageMillis) > this.#pace.toleranceMillis) {
      this.#steady = { since: now, ageMillis };
    }

    this.isLive ||= isFresh || now - this.#steady.since >= this.#pace.forMillis;
  }
}
