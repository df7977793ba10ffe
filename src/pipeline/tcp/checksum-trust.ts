import { Checksum, type Segment } from '../net/segment.ts';

/** Segments of a direction whose checksums are verified even if nobody reads their bytes. */
const SAMPLES = 8;

/** Learns whether the checksums of one direction mean anything: on loopback and with checksum offloading, all of them are wrong. */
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
    return checksum === Checksum.wrong && this.#areMostlyRight;
  }

  /** The same without counting it. */
  isDamaged(segment: Segment): boolean {
    return this.#areMostlyRight && segment.checksum() === Checksum.wrong;
  }

  get #areMostlyRight(): boolean {
    return this.#right > 0 && this.#right >= this.#wrong;
  }
}
