import { Decompress } from 'fzstd';
import type { XXHash } from 'xxhash-wasm';
import { createZstdDecompress } from '../../base/platform/zlib.ts';
import { type DecompressingStream, Decompressor } from './decompressor.ts';

/** Decompresses one zstd frame, which is given to it in whole blocks. */
export interface ZstdFrame {
  /** Bytes that were decompressed so far. */
  readonly lengthBytes: number;
  /** Decompresses a block, or the header, which is borrowed until it resolves. Rejects where it is damaged. */
  push(bytes: Uint8Array, last: boolean): Promise<void>;
  /**
   * Whether the four bytes behind the last block are the checksum of what was decompressed (RFC 8878, section 3.1.1); null where there is no
   * telling.
   */
  matches(checksum: Uint8Array): Promise<boolean | null>;
  /** Frees what zlib holds. */
  close(): void;
}

/** The byte of the header that says what it holds, and the bit that promises a checksum. */
export const DESCRIPTOR_OFFSET = 4;
export const CHECKSUM_FLAG = 0x04;

/** Output that one call of zlib fills: a block has no more. */
const OUTPUT_BYTES = 1 << 17;

/**
 * Opens the frame that begins with `header`. It is decompressed by Node where that can, which takes a fifth of the time
 * (`npm run bench -- --only zst`), else by fzstd.
 */
export async function openZstdFrame(header: Uint8Array, give: (bytes: Uint8Array) => void): Promise<ZstdFrame> {
  const frame =
    createZstdDecompress === undefined
      ? new PortableFrame(give, await createHash())
      : new NativeFrame(give, createZstdDecompress({ chunkSize: OUTPUT_BYTES }));
  await frame.push(header, false);
  return frame;
}

class NativeFrame implements ZstdFrame {
  lengthBytes = 0;
  readonly #decompressor: Decompressor;

  constructor(give: (bytes: Uint8Array) => void, stream: DecompressingStream) {
    this.#decompressor = new Decompressor(stream, (chunk) => {
      this.lengthBytes += chunk.length;
      give(chunk);
    });
  }

  async push(bytes: Uint8Array): Promise<void> {
    await this.#decompressor.push(bytes);
  }

  /** The decoder refuses a wrong one. */
  matches(checksum: Uint8Array): Promise<boolean> {
    return this.#decompressor.push(checksum).then(
      () => true,
      () => false,
    );
  }

  close(): void {
    this.#decompressor.close();
  }
}

/** fzstd, and the checksum that it doesn't verify. */
class PortableFrame implements ZstdFrame {
  lengthBytes = 0;
  #begun = false;
  readonly #decompress: Decompress;
  readonly #hash: XXHash<bigint> | null;

  constructor(give: (bytes: Uint8Array) => void, hash: XXHash<bigint> | null) {
    this.#hash = hash;
    this.#decompress = new Decompress((chunk) => {
      this.lengthBytes += chunk.length;
      hash?.update(chunk);
      give(chunk);
    });
  }

  async push(bytes: Uint8Array, last: boolean): Promise<void> {
    // fzstd keeps what it is given.
    const owned = bytes.slice();
    // It would wait for the checksum that the header promises.
    if (!this.#begun) owned[DESCRIPTOR_OFFSET] = (owned[DESCRIPTOR_OFFSET] as number) & ~CHECKSUM_FLAG;
    this.#begun = true;
    this.#decompress.push(owned, last);
  }

  async matches(checksum: Uint8Array): Promise<boolean | null> {
    if (this.#hash === null) return null;
    const low = Number(this.#hash.digest() & 0xffffffffn);
    return new DataView(checksum.buffer, checksum.byteOffset).getUint32(0, true) === low;
  }

  close(): void {}
}

/** XXH64, which the package has in WebAssembly alone: where Node runs without that (--jitless), no checksum is verified. */
async function createHash(): Promise<XXHash<bigint> | null> {
  if (!('WebAssembly' in globalThis)) return null;
  const { default: xxhash } = await import('xxhash-wasm');
  return (await xxhash()).create64();
}
