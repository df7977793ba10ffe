import type { ByteSource } from '../byte-source.ts';

/** A capture that was dropped on the report. */
export interface CaptureInput {
  readonly name: string;
  readonly blob: Blob;
}

/** Bytes asked for at once. */
const CHUNK_BYTES = 1 << 20;

export function inputName({ name }: CaptureInput): string {
  return name;
}

export function inputSize({ blob }: CaptureInput): number {
  return blob.size;
}

/** A blob keeps its bytes until they are read. */
export function keepPaused(): void {}

/** A blob needs no cleanup. */
export function release(): void {}

export async function openSource({ blob }: CaptureInput): Promise<ByteSource> {
  return new BlobSource(blob);
}

/** A blob can be reopened, like a file. */
export async function isFile(): Promise<boolean> {
  return true;
}

export async function isStream(): Promise<boolean> {
  return false;
}

export function bytesInMemory(): null {
  return null;
}

/** Reads a blob as a stream, so that the browser fetches the next bytes while the previous ones are processed. */
class BlobSource implements ByteSource {
  inputBytesRead = 0;
  readonly inputBytes: number;
  readonly #blob: Blob;
  #chunks: Chunks;
  #chunk = new Uint8Array();
  #used = 0;

  constructor(blob: Blob) {
    this.inputBytes = blob.size;
    this.#blob = blob;
    this.#chunks = chunksOf(blob.stream());
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    if (this.#used === this.#chunk.length) {
      this.#chunk = await this.#chunks.next();
      this.#used = 0;
    }
    const taken = this.#chunk.subarray(this.#used, this.#used + end - start);
    target.set(taken, start);
    this.#used += taken.length;
    this.inputBytesRead += taken.length;
    return taken.length;
  }

  seek(bytes: number): number {
    const moved = Math.min(bytes, this.inputBytes - this.inputBytesRead);
    this.inputBytesRead += moved;
    if (moved <= this.#chunk.length - this.#used) {
      this.#used += moved;
      return moved;
    }

    this.#chunks.cancel().catch(() => {});
    this.#chunks = chunksOf(this.#blob.slice(this.inputBytesRead).stream());
    this.#used = this.#chunk.length;
    return moved;
  }

  async close(): Promise<void> {
    await this.#chunks.cancel();
  }
}

interface Chunks {
  /** The next bytes, valid until the next call; empty at the end. */
  next(): Promise<Uint8Array<ArrayBuffer>>;
  cancel(): Promise<void>;
}

/**
 * Reads into our own buffer if the browser supports that (File API, `Blob.stream()`), which is a third faster: `npm run bench -- --only
 * page`.
 */
function chunksOf(stream: ReadableStream<Uint8Array<ArrayBuffer>>): Chunks {
  try {
    const reader = stream.getReader({ mode: 'byob' });
    let chunk = new Uint8Array(CHUNK_BYTES);
    return {
      async next() {
        const { value } = await reader.read(new Uint8Array(chunk.buffer));
        chunk = value ?? new Uint8Array();
        return chunk;
      },
      cancel: () => reader.cancel(),
    };
  } catch {
    const reader = stream.getReader();
    return { next: async () => (await reader.read()).value ?? new Uint8Array(), cancel: () => reader.cancel() };
  }
}

export function errorBeforeFirstByte(): null {
  return null;
}
