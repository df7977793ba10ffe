import { OUTPUT_FLUSH_BYTES } from '../../limits.ts';
import { ByteBuffer } from '../../output/byte-buffer.ts';

/**
 * Buffers output records and writes them synchronously in large chunks, which is several times faster than one stream write per record.
 * Writes normally end at a record boundary; only a record of several megabytes is written in parts.
 *
 * A stdout that was closed before the start can't be detected, because Node opens /dev/null in its place.
 */
export class StdoutWriter {
  /** Append records here. */
  readonly buffer = new ByteBuffer();
  readonly #write: (bytes: Uint8Array) => void;

  /** `write` must not keep the bytes after it returns: the buffer is reused. */
  constructor(write: (bytes: Uint8Array) => void) {
    this.#write = write;
    this.buffer.drain = () => this.flush();
  }

  /** Call this after each record. Flushes once enough is buffered, and may then throw {@link OutputError}. */
  recordEnded(): void {
    if (this.buffer.length >= OUTPUT_FLUSH_BYTES) this.flush();
  }

  /** Writes the buffered bytes. On failure, discards them and throws {@link OutputError}. */
  flush(): void {
    if (this.buffer.length === 0) return;
    try {
      this.#write(this.buffer.view());
    } finally {
      this.buffer.clear();
    }
  }
}
