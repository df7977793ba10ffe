import type { SourceWarning } from '../../base/platform/byte-source.ts';
import { DecompressedSource } from './decompressed-source.ts';
import type { SlidingWindow } from './sliding-window.ts';

/** A file that is stored in an archive without compression. */
export class StoredSource extends DecompressedSource {
  #left: number;

  constructor(format: string, input: SlidingWindow, warn: SourceWarning, bytes: number) {
    super(format, input, warn);
    this.#left = bytes;
  }

  /** The archive owns the input, and closes it. */
  override async close(): Promise<void> {}

  protected override async step(): Promise<void> {
    const { input } = this;
    if (this.#left > 0 && !(await input.require(1))) throw this.truncationError();
    const end = Math.min(input.end, input.start + this.#left);
    this.enqueue(input.bytes.slice(input.start, end));
    this.#left -= end - input.start;
    input.start = end;
    this.ended = this.#left === 0;
  }

  protected override release(): void {}
}
