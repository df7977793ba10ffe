/** At least this many of the latest records are remembered per direction: 4 MiB if they are full. */
const MAX_RECORDS = 256;

/** Maps recent plaintext offsets of one direction to offsets in the encrypted TCP stream. */
export class PlaintextOffsets {
  /** Plaintext bytes so far, including missing ones. */
  contentOffset = 0;
  /** One pair of numbers per record: its plaintext offset, then its offset in the encrypted stream. */
  #offsets: number[] = [];

  /** Records that the next `length` bytes of plaintext begin at that offset of the encrypted stream. */
  add(length: number, streamOffset: number): void {
    this.#offsets.push(this.contentOffset, streamOffset);
    if (this.#offsets.length > 4 * MAX_RECORDS) this.#offsets = this.#offsets.slice(-2 * MAX_RECORDS);
    this.contentOffset += length;
  }

  /** The offset in the encrypted stream of a plaintext byte; null if its record is no longer remembered. */
  streamOffset(offset: number): number | null {
    const offsets = this.#offsets;
    for (let i = offsets.length - 2; i >= 0; i -= 2) {
      const from = offsets[i] as number;
      if (from <= offset) return (offsets[i + 1] as number) + offset - from;
    }
    return null;
  }
}
