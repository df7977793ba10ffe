import { type ByteSource, SourceError } from '../../base/platform/byte-source.ts';
import { yieldToEventLoop } from '../../base/platform/node.ts';
import type { TemporaryFile } from '../../base/platform/temporary-file.ts';
import { MAX_PIPE_FILE_BYTES, MAX_PIPE_MEMORY_BYTES } from '../../limits.ts';

/** Keeps what a pipe delivers, so that it can be read again: the latest bytes in memory, and the earlier ones in a temporary file. */
export class KeptPipe {
  /** How many bytes are kept. */
  bytes = 0;
  /** The pipe has ended, and all of it is kept. */
  isComplete = false;
  readonly #pipe: ByteSource;
  readonly #maxFileBytes: number;
  readonly #latest = new Uint8Array(MAX_PIPE_MEMORY_BYTES);
  #file: TemporaryFile | null = null;
  /** The error with which the pipe ended. */
  #failure: SourceError | null = null;
  #isKeeping = true;
  #pulling: Promise<void> | null = null;

  /** Takes ownership of `pipe`. */
  constructor(pipe: ByteSource, maxFileBytes = MAX_PIPE_FILE_BYTES) {
    this.#pipe = pipe;
    this.#maxFileBytes = maxFileBytes;
  }

  /** Reads from the start, and keeps what it reads. It ends early if there is no more room, or after {@link rest}. */
  preview(): ByteSource {
    return this.#source(undefined, async () => {
      if (!this.#isKeeping) return;
      this.#pulling = this.#pull();
      await this.#pulling;
    });
  }

  /** Reads a complete pipe like a file. */
  reopen(): ByteSource {
    return this.#source(this.bytes, yieldToEventLoop);
  }

  /** Reads what is kept, and then the rest of the pipe without keeping it. Only one such source may be opened. */
  rest(): ByteSource {
    this.#isKeeping = false;
    const kept = this.#source(undefined, async () => void (await this.#pulling));
    const pipe = this.#pipe;
    let isPastKept = false;

    return {
      read: async (target, start, end) => {
        const bytes = isPastKept ? 0 : await kept.read(target, start, end);
        if (bytes > 0 || this.isComplete) return bytes;

        isPastKept = true;
        this.#closeFile();
        return pipe.read(target, start, end);
      },
      close: () => this.close(),
      get inputBytesRead() {
        return isPastKept ? pipe.inputBytesRead : kept.inputBytesRead;
      },
      inputBytes: pipe.inputBytes,
    };
  }

  async close(): Promise<void> {
    this.#isKeeping = false;
    this.#closeFile();
    this.bytes = 0;
    await this.#pipe.close();
  }

  /** `awaitMore` is called when all kept bytes have been read. */
  #source(inputBytes: number | undefined, awaitMore: () => Promise<void>): ByteSource {
    let position = 0;
    const seek = (bytes: number) => {
      const moved = Math.min(bytes, this.bytes - position);
      position += moved;
      return moved;
    };

    return {
      read: async (target, start, end) => {
        await (position < this.bytes ? yieldToEventLoop() : awaitMore());
        if (position >= this.bytes && this.#failure !== null) throw this.#failure;
        return position >= this.bytes ? 0 : seek(this.#copy(position, target.subarray(start, end)));
      },
      ...(inputBytes !== undefined && { seek }),
      async close() {},
      get inputBytesRead() {
        return position;
      },
      inputBytes,
    };
  }

  #copy(position: number, target: Uint8Array): number {
    const fileBytes = this.#file?.bytes ?? 0;
    if (this.#file !== null && position < fileBytes) return this.#file.read(position, target);

    const piece = this.#latest.subarray(position - fileBytes, Math.min(this.bytes, position + target.length) - fileBytes);
    target.set(piece);
    return piece.length;
  }

  async #pull(): Promise<void> {
    if (this.#latestBytes === this.#latest.length && !(await this.#moveToFile())) {
      this.#isKeeping = false;
      return;
    }

    const bytes = await this.#pipe.read(this.#latest, this.#latestBytes, this.#latest.length).catch((error: unknown) => {
      if (!(error instanceof SourceError)) throw error;
      this.#failure = error;
      return 0;
    });
    this.bytes += bytes;
    this.isComplete = bytes === 0;
    if (this.isComplete) this.#isKeeping = false;
  }

  get #latestBytes(): number {
    return this.bytes - (this.#file?.bytes ?? 0);
  }

  /** Returns false if there is no room. */
  async #moveToFile(): Promise<boolean> {
    const { TemporaryFile } = await import('../../base/platform/temporary-file.ts');
    if (!this.#isKeeping) return false;

    this.#file ??= TemporaryFile.create(this.#maxFileBytes);
    return this.#file?.append(this.#latest) ?? false;
  }

  #closeFile(): void {
    this.#file?.close();
    this.#file = null;
  }
}
