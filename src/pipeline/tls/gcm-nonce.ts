// Recovers the nonce of an AES-GCM record of TLS 1.3 from its tag.
//
// A tag is GHASH(header, ciphertext) XOR AES(nonce, 1) (NIST SP 800-38D, section 7.1). The hash depends on the key, but not on the nonce. So
// removing the hash and decrypting the remaining block gives the nonce, and the counter of 1 confirms the key.
//
// Node doesn't expose GHASH, but computes it for additional data. Passing the whole record as such changes only the last block that is
// hashed, which holds the lengths. GHASH is linear, so one multiplication corrects that.

import { createCipheriv, createDecipheriv } from '../../base/platform/ciphers.ts';
import { int32 } from '../../base/wire/bytes.ts';
import { NONCE_BYTES, RECORD_HEADER_BYTES, TAG_BYTES } from './record-keys.ts';

const BLOCK_BYTES = 16;
const ZERO_NONCE = new Uint8Array(NONCE_BYTES);
/** The blocks 0 and 1. Encrypted, they are the hash key and the mask of a tag with {@link ZERO_NONCE}. */
const FIRST_BLOCKS = new Uint8Array(2 * BLOCK_BYTES).fill(1, -1);
/** The first word of the constant R (NIST SP 800-38D, section 6.3). */
const REDUCTION = 0xe1 << 24;

/** The length of a result of {@link prepareKey}. */
export function preparedKeyBytes(keyBytes: number): number {
  return FIRST_BLOCKS.length + keyBytes;
}

/** Computes what is the same for all records. Returns the hash key, the mask for the zero nonce, and the key itself. */
export function prepareKey(key: Uint8Array): Buffer {
  return Buffer.concat([createCipheriv(blockCipher(key), key, null).update(FIRST_BLOCKS), key]);
}

/** A record, arranged for testing many keys. It must be long enough for a header and a tag. */
export class GcmRecord {
  /** The header, padded to a block, and the ciphertext. */
  readonly #hashed: Buffer;
  readonly #tag: Buffer;
  /** The record's block of lengths, XORed with the one that results when all of it is additional data. */
  readonly #lengthDifference = Buffer.alloc(BLOCK_BYTES);

  constructor(record: Uint8Array) {
    const ciphertext = record.subarray(RECORD_HEADER_BYTES, -TAG_BYTES);
    this.#hashed = Buffer.concat([record.subarray(0, RECORD_HEADER_BYTES), Buffer.alloc(BLOCK_BYTES - RECORD_HEADER_BYTES), ciphertext]);
    this.#tag = Buffer.from(record.subarray(-TAG_BYTES));
    this.#lengthDifference.writeUInt32BE(8 * (RECORD_HEADER_BYTES ^ this.#hashed.length), 4);
    this.#lengthDifference.writeUInt32BE(8 * ciphertext.length, 12);
  }

  /** The record's nonce, or null if it wasn't encrypted with this result of {@link prepareKey}. One wrong key in 2^32 gives a nonce too. */
  nonce(prepared: Uint8Array): Buffer | null {
    const key = prepared.subarray(FIRST_BLOCKS.length);
    const gcm = createCipheriv(key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm', key, ZERO_NONCE).setAAD(this.#hashed);
    gcm.final();
    const mask = gcm.getAuthTag();
    for (let i = 0; i < BLOCK_BYTES; i++) mask[i] = (mask[i] as number) ^ (prepared[BLOCK_BYTES + i] as number) ^ (this.#tag[i] as number);
    addProduct(mask, this.#lengthDifference, prepared);
    const block = createDecipheriv(blockCipher(key), key, null).setAutoPadding(false).update(mask);
    return int32(block, NONCE_BYTES) === 1 ? block.subarray(0, NONCE_BYTES) : null;
  }
}

function blockCipher(key: Uint8Array): string {
  return key.length === 16 ? 'aes-128-ecb' : 'aes-256-ecb';
}

/** Adds the product of the first blocks of `x` and `y` to `sum`, in GF(2^128) (NIST SP 800-38D, section 6.3). */
function addProduct(sum: Buffer, x: Uint8Array, y: Uint8Array): void {
  let v0 = int32(y, 0);
  let v1 = int32(y, 4);
  let v2 = int32(y, 8);
  let v3 = int32(y, 12);
  for (let bit = 0; bit < 8 * BLOCK_BYTES; bit++) {
    if (((x[bit >> 3] as number) & (0x80 >> (bit & 7))) !== 0) {
      sum.writeInt32BE(int32(sum, 0) ^ v0, 0);
      sum.writeInt32BE(int32(sum, 4) ^ v1, 4);
      sum.writeInt32BE(int32(sum, 8) ^ v2, 8);
      sum.writeInt32BE(int32(sum, 12) ^ v3, 12);
    }
    const reduction = -(v3 & 1) & REDUCTION;
    v3 = (v3 >>> 1) | (v2 << 31);
    v2 = (v2 >>> 1) | (v1 << 31);
    v1 = (v1 >>> 1) | (v0 << 31);
    v0 = (v0 >>> 1) ^ reduction;
  }
}
