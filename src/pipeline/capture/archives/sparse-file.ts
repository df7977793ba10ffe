import { SourceError, type SourceWarning } from '../../../base/platform/byte-source.ts';
import { extractedBy } from '../foreign-format.ts';
import type { SlidingWindow } from '../sliding-window.ts';
import { StoredSource } from './stored-source.ts';

/** Parts of a map that are kept. A file with more is read up to the last of these. */
const MAX_PARTS = 1 << 15;
/** Zeros that are produced for one file. A few bytes of a map can describe a hole of terabytes. */
const MAX_HOLE_BYTES = 1 << 26;
const ZEROS = new Uint8Array(1 << 16);

/** Where the stored parts of a sparse file belong. The holes between them are zeros. */
export class SparseMap {
  /** The offset and the length of each part, alternating. */
  readonly numbers: number[] = [];
  /** The size of the file with its holes. */
  fileBytes = 0;

  add(number: number): void {
    if (this.numbers.length < 2 * MAX_PARTS) this.numbers.push(number);
  }
}

/** A sparse file of a tar archive, with its holes filled in. Fails with advice where the map is invalid or exceeds a limit. */
export class SparseSource extends StoredSource {
  readonly #map: SparseMap;
  /** The index in the map's numbers of the current part. */
  #index = 0;
  /** The offset in the file of the next byte. */
  #offset = 0;
  #holeBytes = 0;

  constructor(input: SlidingWindow, warn: SourceWarning, storedBytes: number, map: SparseMap) {
    super('tar', input, warn, storedBytes);
    this.#map = map;
  }

  protected override async step(): Promise<void> {
    const { numbers, fileBytes } = this.#map;
    const isAfterLastPart = this.#index >= numbers.length;
    const [start = fileBytes, length = 0] = numbers.slice(this.#index, this.#index + 2);
    const partLeft = start + length - this.#offset;
    const isValid = isAfterLastPart
      ? this.left === 0
      : Number.isSafeInteger(partLeft) && partLeft >= 0 && Math.min(length, partLeft) <= this.left;
    if (!isValid || this.#holeBytes > MAX_HOLE_BYTES) {
      const advice = extractedBy('mkdir DIR && tar -xf FILE -C DIR');
      throw new SourceError('capture-unreadable', `a sparse file has too many or too large holes, or a damaged map; ${advice}`);
    }
    if (this.#offset < start) {
      const zeros = ZEROS.subarray(0, Math.min(ZEROS.length, start - this.#offset));
      this.enqueue(zeros);
      this.#offset += zeros.length;
      this.#holeBytes += zeros.length;
    } else if (isAfterLastPart) this.ended = true;
    else {
      this.#offset += (await this.copy(partLeft)).length;
      if (this.#offset === start + length) this.#index += 2;
    }
  }
}
