/** Records of one direction whose places are remembered: 4 MiB of full ones. */
const MAX_PLACES = 256;

/** Where in the encrypted stream of a direction its latest content stands. */
export class ContentPlaces {
  /** Bytes of content so far, missing ones included. */
  contentOffset = 0;
  /** Offsets in the content and in the encrypted stream, in turn. */
  #places: number[] = [];

  /** The next `length` bytes of content stand at that offset of the encrypted stream. */
  add(length: number, streamOffset: number): void {
    this.#places.push(this.contentOffset, streamOffset);
    if (this.#places.length > 4 * MAX_PLACES) this.#places = this.#places.slice(-2 * MAX_PLACES);
    this.contentOffset += length;
  }

  /** The offset in the encrypted stream of a byte of content; null where that was too long ago. */
  streamOffset(offset: number): number | null {
    const places = this.#places;
    for (let i = places.length - 2; i >= 0; i -= 2) {
      const from = places[i] as number;
      if (from <= offset) return (places[i + 1] as number) + offset - from;
    }
    return null;
  }
}
