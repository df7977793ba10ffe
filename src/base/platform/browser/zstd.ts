import { Decompress } from 'fzstd';
import loadXxHash, { type XXHash, type XXHashAPI } from 'xxhash-wasm';
import { CHECKSUM_BYTES, CHECKSUM_FLAG, DESCRIPTOR_OFFSET } from '../../wire/zstd-frame.ts';

// Browsers have no zstd. fzstd decompresses it, but doesn't verify checksums, which are the low 32 bits of XXH64 (RFC 8878, section 3.1.1).

let xxHash: XXHashAPI | null = null;

/** To be awaited before anything is decompressed. A browser without WebAssembly verifies no checksums. */
export async function prepareZstd(): Promise<void> {
  if ('WebAssembly' in globalThis) xxHash ??= await loadXxHash();
}

export class ZstdFrame {
  lengthBytes = 0;
  #hasBegun = false;
  readonly #decompress: Decompress;
  readonly #hash: XXHash<bigint> | null = xxHash?.create64() ?? null;

  constructor(onOutput: (bytes: Uint8Array) => void) {
    this.#decompress = new Decompress((chunk) => {
      this.lengthBytes += chunk.length;
      this.#hash?.update(chunk);
      onOutput(chunk);
    });
  }

  async push(bytes: Uint8Array, isLast: boolean): Promise<void> {
    // fzstd keeps a reference to its input.
    const owned = new Uint8Array(bytes);
    // Clear the checksum flag, or fzstd would wait for the checksum.
    if (!this.#hasBegun) owned[DESCRIPTOR_OFFSET] = (owned[DESCRIPTOR_OFFSET] as number) & ~CHECKSUM_FLAG;
    this.#hasBegun = true;
    this.#decompress.push(owned, isLast);
  }

  async matches(checksum: Uint8Array): Promise<boolean | null> {
    return this.#hash === null ? null : isChecksumOf(this.#hash.digest(), checksum);
  }

  close(): void {}
}

export function decompressFrame(frame: Uint8Array, maxBytes: number): Buffer {
  const blocks: Uint8Array[] = [];
  let length = 0;
  new Decompress((block) => {
    length += block.length;
    if (length > maxBytes) throw new RangeError(`more than ${maxBytes} bytes`);
    blocks.push(block);
  }).push(frame, true);

  const content = Buffer.concat(blocks);
  const hasChecksum = ((frame[DESCRIPTOR_OFFSET] as number) & CHECKSUM_FLAG) !== 0;
  if (!hasChecksum || xxHash === null) return content;

  if (!isChecksumOf(xxHash.h64Raw(content), frame.subarray(-CHECKSUM_BYTES))) throw new Error("the data don't match the zstd checksum");
  return content;
}

function isChecksumOf(digest: bigint, checksum: Uint8Array): boolean {
  return new DataView(checksum.buffer, checksum.byteOffset).getUint32(0, true) === Number(digest & 0xffffffffn);
}
