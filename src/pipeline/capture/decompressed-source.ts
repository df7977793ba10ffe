import { type ByteSource, SourceError, type SourceWarning } from '../../base/platform/byte-source.ts';
import type { SlidingWindow } from './sliding-window.ts';

/**
 * What the decompressors have in common: output waits in a queue, and while the reader is busy with what it got, the next piece is
 * decompressed, where that goes on in a thread of Node's.
 */
export abstract class DecompressedSource implements ByteSource {
  protected readonly input: SlidingWindow;
  protected readonly warn: SourceWarning;
  protected readonly format: string;
  /** Nothing is to come. */
  protected ended = false;
  readonly #output: Uint8Array[] = [];
  #used = 0;
  #failure: SourceError | null = null;
  #ahead: Promise<void> | null = null;
  #isLeft = false;
  /** Who reads it was told why it ends before its time. */
  hasFailed = false;

  /** `input` stands at the magic number of the `format`; it belongs to this source from now on. */
  constructor(format: string, input: SlidingWindow, warn: SourceWarning) {
    this.format = format;
    this.input = input;
    this.warn = warn;
  }

  get inputBytesRead(): number {
    return this.input.source.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.input.source.inputBytes;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    await (this.#ahead ?? this.#advance());
    if (this.#isLeft) return 0;
    if (this.#output.length === 0 && this.#failure !== null) {
      this.hasFailed = true;
      throw this.#failure;
    }
    let at = start;
    for (let first = this.#output[0]; first !== undefined && at < end; first = this.#output[0]) {
      const taken = first.subarray(this.#used, this.#used + end - at);
      target.set(taken, at);
      at += taken.length;
      this.#used += taken.length;
      if (this.#used < first.length) break;
      this.#output.shift();
      this.#used = 0;
    }
    if (this.#output.length === 0) this.#ahead = this.#advance();
    return at - start;
  }

  async close(): Promise<void> {
    this.ended = true;
    await this.input.source.close();
    await this.#ahead;
    this.release();
  }

  /**
   * Gives nothing more, and moves the input behind what belongs to this source: to its offset `end`, or where that isn't known as far as the
   * compressed bytes go.
   */
  async leave(end: number | null): Promise<void> {
    const { input } = this;
    this.#isLeft = true;
    await this.#ahead;
    while (end === null && !this.ended) {
      this.#output.length = 0;
      await this.#advance();
    }
    if (end !== null) await input.skip(end - input.offsetOf(input.start));
    this.release();
  }

  /** Takes the next piece of input, gives what comes of it to {@link give}, and sets `ended` where nothing follows. */
  protected abstract step(): Promise<void>;

  /** Frees what zlib holds. */
  protected abstract release(): void;

  /** Puts decompressed bytes, which are the source's from now on, into the queue. */
  protected readonly give = (bytes: Uint8Array): void => {
    if (bytes.length > 0) this.#output.push(bytes);
  };

  protected async skip(bytes: number): Promise<void> {
    if (!(await this.input.skip(bytes))) throw this.cut();
  }

  /** Why the input ended before its time. */
  protected cut(): SourceError {
    const kind = this.format === 'zip' || this.format === 'tar' ? 'archive' : 'stream';
    return this.input.failure ?? new SourceError('capture-truncated', `the ${this.format} ${kind} is cut short`);
  }

  /** Reports a checksum that isn't that of the last `bytes` decompressed bytes. */
  protected warnOfChecksum(bytes: number): void {
    this.warn('capture-corrupt', `the ${this.format} checksum does not match: some of the bytes before it are wrong`, bytes);
  }

  /** Goes on until there is output or nothing to come. Never rejects: nobody may be waiting for it. */
  async #advance(): Promise<void> {
    try {
      while (this.#output.length === 0 && !this.ended) await this.step();
    } catch (error) {
      this.#failure = error as SourceError;
      this.ended = true;
    }
  }
}
