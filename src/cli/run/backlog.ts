import type { Totals } from '../../dissection/interfaces.ts';

/** The kernel keeps packets for up to a second before tcpdump gets them (`timeout` in tcpdump.c). The rest allows for late timers. */
const DELIVERY_MILLIS = 1300;
/** A capture program that has packets buffered writes far more than this within {@link DELIVERY_MILLIS}. */
const BUSY_BYTES = 1 << 20;
/** The largest capture buffer that the manual advises. An input that goes on for longer is no backlog. */
const MAX_BACKLOG_BYTES = 64 << 20;

/** How far a live input has been read at one moment. */
export interface ReadProgress {
  readonly epochMillis: number;
  /** The total time that the process has had nothing to do. Time in which it was blocked by its output doesn't count. */
  readonly idleMillis: number;
  readonly inputBytes: number;
  /** When the latest packet was captured; null if unknown. */
  readonly packetEpochMillis: number | null;
}

/** Why nothing more needs to be read. */
export type BacklogEnd = 'later-packet' | 'idle' | 'too-long';

/** The packets of a live input that were captured before a signal, but not yet read. */
export class Backlog {
  readonly #atSignal: ReadProgress;
  #lastBusy: ReadProgress;

  constructor(atSignal: ReadProgress) {
    this.#atSignal = atSignal;
    this.#lastBusy = atSignal;
  }

  /** Null while packets may be left. Call this at short intervals. */
  reasonToStop(now: ReadProgress): BacklogEnd | null {
    const signal = this.#atSignal;
    if (now.inputBytes - signal.inputBytes > MAX_BACKLOG_BYTES) return 'too-long';

    // The wait is for a pipe from a host whose clock is ahead.
    const hasWaited = now.epochMillis - signal.epochMillis >= DELIVERY_MILLIS;
    if (hasWaited && now.packetEpochMillis !== null && now.packetEpochMillis > signal.epochMillis) return 'later-packet';

    if (now.inputBytes - this.#lastBusy.inputBytes >= BUSY_BYTES) this.#lastBusy = now;
    return now.idleMillis - this.#lastBusy.idleMillis >= DELIVERY_MILLIS ? 'idle' : null;
  }
}

export function readProgress({ inputBytes, last }: Totals): ReadProgress {
  // Bun and Deno don't measure the idle time of their event loops.
  const measuresIdleTime = !('Bun' in globalThis || 'Deno' in globalThis);
  return {
    epochMillis: Date.now(),
    idleMillis: measuresIdleTime ? performance.eventLoopUtilization().idle : performance.now(),
    inputBytes,
    packetEpochMillis: last === null ? null : last.seconds * 1000 + last.nanos / 1e6,
  };
}
