import type { PacketPosition } from '../pipeline/capture/packet.ts';
import { elapsed, isAfter } from './instants.ts';

/** The shortest pause. It is longer than the 5 s at which consumers commit and send heartbeats by default. */
const PAUSE_MILLIS = 6000;
/** A pause is more than this many times as long as the usual gap. */
const PAUSE_FACTOR = 3;

export function isPause(gapMillis: number, usualGapMillis: number): boolean {
  return gapMillis > Math.max(PAUSE_MILLIS, PAUSE_FACTOR * usualGapMillis);
}

/**
 * Detects pauses: unusually long gaps between a client's requests of one API. The usual gap is the second longest so far (or the only one),
 * so that a single outlier doesn't raise it. For example, in the gaps 3 s, 3 s, 20 s, 20 s, 20 s, the first two of 20 s are pauses. By the
 * third, 20 s has become usual.
 */
export class PauseDetector {
  #lastPacket: PacketPosition | null = null;
  #longestMillis: number | null = null;
  #secondLongestMillis: number | null = null;

  /** Records an exchange by its first and last packet. Returns the pause before it in milliseconds, or null if there was none. */
  recordExchange(first: PacketPosition, last: PacketPosition): number | null {
    // Exchanges may overlap, which counts as a gap of 0.
    const gapMillis = Math.max(0, elapsed(this.#lastPacket, first));
    if (this.#lastPacket === null || isAfter(last, this.#lastPacket)) this.#lastPacket = last;
    // There is no gap before the first exchange, or without timestamps.
    if (Number.isNaN(gapMillis)) return null;

    const pauseMillis = this.isUnusual(gapMillis) ? gapMillis : null;
    this.recordGap(gapMillis);
    return pauseMillis;
  }

  /** Whether a gap of this length would be a pause. The first gap never is. */
  isUnusual(gapMillis: number): boolean {
    const usualMillis = this.#secondLongestMillis ?? this.#longestMillis;
    return usualMillis !== null && isPause(gapMillis, usualMillis);
  }

  recordGap(millis: number): void {
    if (this.#longestMillis === null || millis > this.#longestMillis) {
      this.#secondLongestMillis = this.#longestMillis;
      this.#longestMillis = millis;
    } else if (this.#secondLongestMillis === null || millis > this.#secondLongestMillis) {
      this.#secondLongestMillis = millis;
    }
  }
}
