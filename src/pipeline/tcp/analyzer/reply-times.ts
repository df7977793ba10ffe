import { type Replies, SHORTEST_SILENCE_MILLIS, type WaitInSilence } from '../connection-facts.ts';

const SAMPLE_SIZE = 32;
/** Beyond this, a connection keeps its longest silences. */
const KEPT_SILENCES = 64;
const NONE: readonly never[] = [];

/** Whether two waits are so alike that the same timer ended them. */
export function isSameWait(millis: number, other: number): boolean {
  return Math.abs(millis - other) < millis / 20;
}

/** Collects the reply times and silences of one connection, in bounded memory. Times are milliseconds. */
export class ReplyTimes {
  #count = 0;
  #backToBack = 0;
  readonly #sample: number[] = [];
  #silences: readonly WaitInSilence[] = NONE;
  /** The previous wait if it was long, and otherwise 0. */
  #previous = 0;
  #longPoll = 0;

  /** `pause` is the time from the server's previous data to the request. */
  add(wait: number, pause: number): void {
    if (pause < wait / 2) this.#backToBack++;
    if (isSameWait(wait, this.#previous)) this.#longPoll = wait;
    this.#previous = wait >= SHORTEST_SILENCE_MILLIS ? wait : 0;
    // Reservoir sampling: every nth reply would be of one API if a client alternates between two.
    if (++this.#count <= SAMPLE_SIZE) this.#sample.push(wait);
    else {
      const slot = scrambled(this.#count) % this.#count;
      if (slot < SAMPLE_SIZE) this.#sample[slot] = wait;
    }
  }

  addSilence(silence: WaitInSilence): void {
    const others = this.#silences.filter(({ id }) => id !== silence.id);
    this.#silences = [...others, silence].sort((one, other) => other.millis - one.millis).slice(0, KEPT_SILENCES);
  }

  /** `current` is a silence that has not ended. */
  facts(current: WaitInSilence | null): Replies {
    const silences = this.#silences.concat(current ?? NONE).filter(({ millis }) => millis >= 1.1 * this.#longPoll);
    return { count: this.#count, isBackToBack: this.#backToBack > this.#count / 2, sampleMillis: this.#sample, silences };
  }
}

/** Stands in for a random number, so that the same capture always gives the same sample. */
function scrambled(value: number): number {
  const mixed = Math.imul(value, 0x9e37_79b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0x85eb_ca6b) >>> 2;
}
