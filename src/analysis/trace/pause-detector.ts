import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../request/instants.ts';

/** The shortest pause. It is longer than the 5 s at which consumers commit and send heartbeats by default. */
export const PAUSE_MILLIS = 6000;
export const PAUSE_FACTOR = 3;

/** Distinguishes pauses in a client's requests of one API from its usual intervals. An interval that has occurred twice counts as usual. */
export class PauseDetector {
  #last: PacketPosition | null = null;
  #longest = -1;
  #secondLongest = -1;

  /** The pause before an exchange in milliseconds, or 0. */
  pauseBefore(first: PacketPosition, last: PacketPosition): number {
    const gap = Math.max(0, elapsed(this.#last, first));
    if (this.#last === null || isAfter(last, this.#last)) this.#last = last;
    if (Number.isNaN(gap) || gap <= this.#secondLongest) return 0;
    const usual = this.#secondLongest < 0 ? this.#longest : this.#secondLongest;
    this.#secondLongest = Math.min(gap, this.#longest);
    this.#longest = Math.max(gap, this.#longest);
    return usual >= 0 && gap > Math.max(PAUSE_MILLIS, PAUSE_FACTOR * usual) ? gap : 0;
  }
}
