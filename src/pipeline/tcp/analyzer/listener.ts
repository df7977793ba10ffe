import { SHORTEST_SILENCE_MILLIS, type WaitInSilence } from '../connection-facts.ts';

/** A wait rarely spans more than one silence. */
const RECENT_SILENCES = 4;

/** A server's address and port, with the times at which it sent data to any client. Times are milliseconds. */
export class Listener {
  /** A SYN showed that this endpoint is a server. */
  isCertain = false;
  #lastSent = Number.NEGATIVE_INFINITY;
  #silences: readonly (readonly [from: number, until: number])[] = [];

  sent(now: number): void {
    if (now - this.#lastSent >= SHORTEST_SILENCE_MILLIS)
      this.#silences = this.#silences.slice(1 - RECENT_SILENCES).concat([[this.#lastSent, now]]);
    this.sentBefore(now);
  }

  /** The server sent data that the capture lacks, at an unknown time. So it may not have been silent, though it seemed to be. */
  sentBefore(now: number): void {
    if (now > this.#lastSent) this.#lastSent = now;
  }

  /** The longest part of a wait in which the server sent no data to any client. */
  longestSilence(since: number, now: number): Pick<WaitInSilence, 'id' | 'millis'> {
    let longest = { id: this.#lastSent, millis: now - Math.max(this.#lastSent, since) };
    for (const [from, until] of this.#silences) {
      const millis = until - Math.max(from, since);
      if (millis > longest.millis) longest = { id: from, millis };
    }
    return longest;
  }
}
