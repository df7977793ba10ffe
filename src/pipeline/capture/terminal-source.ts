import type { ByteSource } from '../../base/platform/byte-source.ts';
import type { SlidingWindow } from './sliding-window.ts';

const LF = 0x0a;
const CR = 0x0d;

/**
 * Repairs a capture that was written to a terminal (`docker run -t`, `kubectl exec -t`, `ssh -t`), which inserts a CR before each LF (ONLCR
 * in POSIX, General Terminal Interface). Since every LF got one, the CR directly before an LF is never part of the capture.
 */
export class TerminalSource implements ByteSource {
  readonly #input: SlidingWindow;

  /** `input` must be positioned at the capture's first byte. This source owns it from now on. */
  constructor(input: SlidingWindow) {
    this.#input = input;
  }

  get inputBytesRead(): number {
    return this.#input.source.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.#input.source.inputBytes;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    const input = this.#input;
    // Whether a CR was inserted depends on the byte after it.
    await input.require(2);
    let at = start;
    while (at < end && input.start < input.end) {
      const { bytes, start: from } = input;
      const piece = bytes.subarray(from, Math.min(input.end, from + end - at));
      const before = piece.indexOf(CR);
      const next = before < 0 ? undefined : bytes[from + before + 1];
      if (before >= 0 && from + before + 1 === input.end && !input.ended) {
        target.set(piece.subarray(0, before), at);
        input.start += before;
        return at + before - start;
      }
      const taken = before < 0 ? piece : piece.subarray(0, next === LF ? before : before + 1);
      target.set(taken, at);
      at += taken.length;
      input.start += taken.length + Number(before >= 0 && next === LF);
    }
    if (at === start && input.failure !== null) throw input.failure;
    return at - start;
  }

  close(): Promise<void> {
    return this.#input.source.close();
  }
}
