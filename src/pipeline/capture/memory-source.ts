import { sumOf } from '../../base/collections.ts';
import type { ByteSource } from '../../base/platform/byte-source.ts';
import { yieldToEventLoop } from '../../base/platform/node.ts';

/** Reads `chunks`, and then calls `onEnd`. Its progress is counted in shares of `inputBytes`, which may be their compressed size. */
export function memorySource(chunks: readonly Uint8Array[], inputBytes: number, onEnd = () => {}): ByteSource {
  const allBytes = sumOf(chunks, ({ length }) => length);
  let position = 0;
  let index = 0;
  let used = 0;

  function take(maxBytes: number): Uint8Array {
    const chunk = chunks[index];
    if (chunk === undefined) return new Uint8Array(0);

    const piece = chunk.subarray(used, used + maxBytes);
    position += piece.length;
    used += piece.length;
    if (used === chunk.length) {
      index++;
      used = 0;
    }
    return piece;
  }

  return {
    async read(target, start, end) {
      // Signals and timers must be able to end the reading.
      await yieldToEventLoop();

      const piece = take(end - start);
      target.set(piece, start);
      if (piece.length === 0) onEnd();
      return piece.length;
    },
    seek(bytes) {
      let moved = 0;
      while (moved < bytes && index < chunks.length) moved += take(bytes - moved).length;
      return moved;
    },
    async close() {},
    get inputBytesRead() {
      return position === allBytes ? inputBytes : Math.round((inputBytes * position) / allBytes);
    },
    inputBytes,
  };
}
