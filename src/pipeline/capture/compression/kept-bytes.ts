import type { ByteSource, SourceWarning } from '../../../base/platform/byte-source.ts';
import { memorySource } from '../memory-source.ts';

/** One reading of a compressed file. */
interface Recording {
  readonly source: ByteSource;
  readonly chunks: Uint8Array[];
  readonly warnings: Parameters<SourceWarning>[];
  bytes: number;
  maxBytes: number;
  isComplete: boolean;
}

/** Keeps the content of a compressed file in memory if it is small enough, so that it is decompressed only once however often it is read. */
export class KeptBytes {
  #recording: Recording | null = null;

  /** Passes on the bytes and the warnings of a decompressor, and keeps them if there are at most `maxBytes`. */
  keep(decompress: (warn: SourceWarning) => ByteSource, warn: SourceWarning, maxBytes: number): ByteSource {
    const warnings: Recording['warnings'] = [];
    const source = decompress((...warning) => {
      warnings.push(warning);
      warn(...warning);
    });
    this.#recording = { source, chunks: [], warnings, bytes: 0, maxBytes, isComplete: false };

    return {
      read: async (target, start, end) => {
        const bytes = await source.read(target, start, end);
        if (this.#recording?.source === source) this.#add(this.#recording, target.subarray(start, start + bytes));
        return bytes;
      },
      close: () => {
        if (this.#recording?.source === source && !this.#recording.isComplete) this.#recording = null;
        return source.close();
      },
      get inputBytesRead() {
        return source.inputBytesRead;
      },
      inputBytes: source.inputBytes,
    };
  }

  /** Lowers the limit of the reading that is under way. */
  limitTo(maxBytes: number): void {
    if (this.#recording?.isComplete === false) this.#recording.maxBytes = Math.min(this.#recording.maxBytes, maxBytes);
  }

  /** A new source of the same bytes, which repeats the warnings at its end. Null unless they were read to their end without an error, and kept. */
  reopen(warn: SourceWarning): ByteSource | null {
    if (!this.#recording?.isComplete) return null;

    const { source, chunks, warnings } = this.#recording;
    return memorySource(chunks, source.inputBytesRead, () => {
      for (const warning of warnings) warn(...warning);
    });
  }

  #add(recording: Recording, bytes: Uint8Array): void {
    recording.bytes += bytes.length;
    if (expectedBytes(recording) > recording.maxBytes) this.#recording = null;
    else if (bytes.length === 0) recording.isComplete = true;
    else recording.chunks.push(bytes.slice());
  }
}

/** The size at the compression ratio so far. It lets a large file be given up before it has filled the memory. */
function expectedBytes({ source, bytes }: Recording): number {
  const { inputBytesRead, inputBytes = inputBytesRead } = source;
  return bytes * Math.max(1, inputBytes / inputBytesRead);
}
