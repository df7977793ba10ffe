import type { SourceWarning } from '../../../base/platform/byte-source.ts';
import { DecompressedSource } from '../compression/decompressed-source.ts';
import type { SlidingWindow } from '../sliding-window.ts';

/** A file that is stored in an archive without compression. */
export class StoredSource extends DecompressedSource {
  /** Stored bytes that have not been copied yet. */
  protected left: number;

  constructor(format: string, input: SlidingWindow, warn: SourceWarning, bytes: number) {
    super(format, input, warn);
    this.left = bytes;
  }

  /** The archive owns the input, and closes it. */
  override async close(): Promise<void> {}

  protected override async step(): Promise<void> {
    await this.copy(this.left);
    this.ended = this.left === 0;
  }

  /** Moves the available input to the output, but at most `bytes`. Returns what it moved. */
  protected async copy(bytes: number): Promise<Uint8Array> {
    const { input } = this;
    if (bytes > 0 && !(await input.require(1))) throw this.truncationError();
    const piece = input.bytes.slice(input.start, Math.min(input.end, input.start + bytes));
    this.enqueue(piece);
    this.left -= piece.length;
    input.start += piece.length;
    return piece;
  }

  protected override release(): void {}
}
