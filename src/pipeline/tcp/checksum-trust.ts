import { Checksum, type Segment } from '../net/segment.ts';

/** The first segments of a direction have their checksums verified even if the next stage doesn't want their bytes. */
const SAMPLES = 8;

/**
 * Learns whether the TCP checksums of one direction can be trusted. On loopback, and where the network card computes them (checksum
 * offloading), a capture shows only wrong checksums. A wrong checksum therefore counts as damage only if at least half of the direction's
 * checksums were right.
 *
 * A damaged segment waits for an intact copy, and is used with a diagnostic if none arrives (`delivery.ts`).
 */
export class ChecksumTrust {
  #seen = 0;
  #right = 0;
  #wrong = 0;

  get isLearning(): boolean {
    return this.#seen < SAMPLES;
  }

  /** Verifies a segment's checksum and counts the result. Returns whether the segment is damaged. */
  sample(segment: Segment): boolean {
    const checksum = segment.checksum();
    this.#seen++;
    if (checksum === Checksum.right) this.#right++;
    else if (checksum === Checksum.wrong) this.#wrong++;
    return checksum === Checksum.wrong && this.#areMostlyRight();
  }

  /** Returns whether the segment is damaged, without counting it as a sample. */
  isDamaged(segment: Segment): boolean {
    return this.#areMostlyRight() && segment.checksum() === Checksum.wrong;
  }

  #areMostlyRight(): boolean {
    return this.#right > 0 && this.#right >= this.#wrong;
  }
}
