import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from '../../base/platform/ciphers.ts';
import { uint32 } from '../../base/wire/bytes.ts';
import type { CipherSuite } from './cipher-suites.ts';
import { expandLabel } from './key-derivation.ts';
import { maxAttempts, RECORD_HEADER_BYTES, type RecordKeys } from './record-keys.ts';

const TAG_BYTES = 16;
const NONCE_BYTES = 12;
const BLOCK_BYTES = 16;
/** The part of the nonce that is sent in each AES-GCM record of TLS 1.2 (RFC 5288, section 3). */
const EXPLICIT_BYTES = 8;
const TYPE_BYTES = 1;
const TWO_32 = 2 ** 32;
/** Sequence numbers that are tested with one call of the cipher. */
const BATCH_NUMBERS = 4096;

type AeadCipher = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';

/** Keys for AES-GCM and ChaCha20-Poly1305 in TLS 1.2 (RFC 5288, RFC 7905). */
export class AeadKeys implements RecordKeys {
  sequenceNumber = 0;
  readonly overhead: number;
  readonly contentOffset: number;
  readonly #cipher: AeadCipher;
  readonly #key: KeyObject;
  readonly #iv: Uint8Array;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);
  readonly #aad = Buffer.alloc(8 + RECORD_HEADER_BYTES);
  readonly #explicitBytes: number;
  /** The low 32 bits of the last record's explicit nonce; -1 before the first record. */
  #lastExplicit = -1;

  constructor({ cipher }: CipherSuite, key: Uint8Array, iv: Uint8Array) {
    this.#cipher = cipher as AeadCipher;
    this.#key = createSecretKey(key);
    this.#iv = iv;
    this.#explicitBytes = cipher === 'chacha20-poly1305' ? 0 : EXPLICIT_BYTES;
    this.overhead = RECORD_HEADER_BYTES + this.#explicitBytes + TAG_BYTES;
    this.contentOffset = RECORD_HEADER_BYTES + this.#explicitBytes;
  }

  decrypt(record: Uint8Array): Buffer | null {
    const length = record.length - this.overhead;
    if (length < 0) return null;
    if (this.#explicitBytes === 0) makeNonce(this.#nonce, this.#iv, this.sequenceNumber);
    else {
      this.#nonce.set(this.#iv);
      this.#nonce.set(record.subarray(RECORD_HEADER_BYTES, RECORD_HEADER_BYTES + EXPLICIT_BYTES), this.#iv.length);
    }
    const aad = this.#aad;
    aad.writeUInt32BE(Math.floor(this.sequenceNumber / TWO_32), 0);
    aad.writeUInt32BE(this.sequenceNumber % TWO_32, 4);
    aad.set(record.subarray(0, 3), 8);
    aad.writeUInt16BE(length, 11);
    const content = decrypt(this.#cipher, this.#key, this.#nonce, aad, record, this.contentOffset);
    if (content === null) return null;
    this.sequenceNumber++;
    if (this.#explicitBytes > 0) this.#lastExplicit = uint32(record, RECORD_HEADER_BYTES + 4);
    return content;
  }

  /**
   * Implementations increment the explicit nonce with each record, some from a random start. So it suggests how many records are missing.
   */
  seek(record: Uint8Array, count: number): boolean {
    const from = this.sequenceNumber;
    if (this.#lastExplicit >= 0 && record.length >= this.overhead) {
      const missingRecords = (uint32(record, RECORD_HEADER_BYTES + 4) - this.#lastExplicit - 1) >>> 0;
      if (missingRecords < count && this.#fits(record, from + missingRecords)) return true;
    }
    for (let tried = 0; tried < maxAttempts(record, count); tried++) if (this.#fits(record, from + tried)) return true;
    this.sequenceNumber = from;
    return false;
  }

  #fits(record: Uint8Array, number: number): boolean {
    this.sequenceNumber = number;
    const fits = this.decrypt(record) !== null;
    this.sequenceNumber = number;
    return fits;
  }
}

/** Keys of TLS 1.3 (RFC 8446, sections 5.2, 5.3 and 7.3). */
export class TrafficKeys implements RecordKeys {
  sequenceNumber = 0;
  readonly overhead = RECORD_HEADER_BYTES + TYPE_BYTES + TAG_BYTES;
  readonly contentOffset = RECORD_HEADER_BYTES;
  readonly suite: CipherSuite;
  readonly #secret: Uint8Array;
  readonly #key: Buffer;
  readonly #keyObject: KeyObject;
  readonly #iv: Buffer;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);

  constructor(suite: CipherSuite, secret: Uint8Array) {
    this.suite = suite;
    this.#secret = secret;
    this.#key = expandLabel(suite.hash, secret, 'key', suite.keyBytes);
    this.#keyObject = createSecretKey(this.#key);
    this.#iv = expandLabel(suite.hash, secret, 'iv', NONCE_BYTES);
  }

  /** The keys after a KeyUpdate (RFC 8446, section 7.2). */
  updated(): TrafficKeys {
    return new TrafficKeys(this.suite, expandLabel(this.suite.hash, this.#secret, 'traffic upd', this.#secret.length));
  }

  decrypt(record: Uint8Array): Buffer | null {
    if (record.length < this.overhead) return null;
    makeNonce(this.#nonce, this.#iv, this.sequenceNumber);
    const cipher = this.suite.cipher as AeadCipher;
    const content = decrypt(cipher, this.#keyObject, this.#nonce, record.subarray(0, RECORD_HEADER_BYTES), record, RECORD_HEADER_BYTES);
    if (content !== null) this.sequenceNumber++;
    return content;
  }

  seek(record: Uint8Array, count: number): boolean {
    if (record.length < this.overhead) return false;
    if (this.suite.cipher !== 'chacha20-poly1305') return this.#seekByTag(record, count);
    const from = this.sequenceNumber;
    for (this.sequenceNumber = from; this.sequenceNumber < from + maxAttempts(record, count); this.sequenceNumber++) {
      if (this.decrypt(record) !== null) {
        this.sequenceNumber--;
        return true;
      }
    }
    this.sequenceNumber = from;
    return false;
  }

  /**
   * A GCM tag is a hash of the authenticated data, XORed with a mask: one AES block computed from the nonce (NIST SP 800-38D, section 7.1).
   * In TLS 1.3 only the mask depends on the sequence number. So the hash is computed once, and each candidate number costs one AES block.
   */
  #seekByTag(record: Uint8Array, count: number): boolean {
    const from = this.sequenceNumber;
    const mask = this.#maskOf(record, from);
    const blocks = Buffer.alloc(BLOCK_BYTES * Math.min(count, BATCH_NUMBERS));
    const low = this.#iv.readUInt32BE(8);
    const high = this.#iv.readUInt32BE(4);
    for (let at = 0; at < blocks.length; at += BLOCK_BYTES) {
      this.#iv.copy(blocks, at);
      blocks[at + BLOCK_BYTES - 1] = 1;
    }
    const wanted = mask.readUInt32BE(0);
    for (let first = from; first < from + count; first += BATCH_NUMBERS) {
      const size = Math.min(BATCH_NUMBERS, from + count - first);
      for (let i = 0; i < size; i++) {
        const number = first + i;
        blocks.writeUInt32BE((high ^ Math.floor(number / TWO_32)) >>> 0, i * BLOCK_BYTES + 4);
        blocks.writeUInt32BE((low ^ (number % TWO_32)) >>> 0, i * BLOCK_BYTES + 8);
      }
      const masks = this.#encryptBlocks(blocks.subarray(0, size * BLOCK_BYTES));
      for (let i = 0; i < size; i++) {
        if (masks.readUInt32BE(i * BLOCK_BYTES) !== wanted) continue;
        this.sequenceNumber = first + i;
        if (this.decrypt(record) !== null) {
          this.sequenceNumber--;
          return true;
        }
      }
    }
    this.sequenceNumber = from;
    return false;
  }

  /**
   * Recovers the mask in the record's tag. Decrypting and re-encrypting the record with any nonce gives a tag with the same hash and a
   * known mask. XORing both tags and the known mask leaves the record's own mask.
   */
  #maskOf(record: Uint8Array, number: number): Buffer {
    makeNonce(this.#nonce, this.#iv, number);
    const cipher = this.suite.cipher as 'aes-128-gcm';
    const end = record.length - TAG_BYTES;
    const content = createDecipheriv(cipher, this.#keyObject, this.#nonce).update(record.subarray(RECORD_HEADER_BYTES, end));
    const again = createCipheriv(cipher, this.#keyObject, this.#nonce).setAAD(record.subarray(0, RECORD_HEADER_BYTES));
    again.update(content);
    again.final();
    const tag = again.getAuthTag();
    const mask = this.#encryptBlocks(Buffer.concat([this.#nonce, Buffer.from([0, 0, 0, 1])]));
    for (let i = 0; i < TAG_BYTES; i++) mask[i] = (mask[i] as number) ^ (tag[i] as number) ^ (record[end + i] as number);
    return mask;
  }

  #encryptBlocks(blocks: Uint8Array): Buffer {
    const cipher = this.suite.keyBytes === 16 ? 'aes-128-ecb' : 'aes-256-ecb';
    return createCipheriv(cipher, this.#key, null).setAutoPadding(false).update(blocks);
  }
}

/** The nonce is the IV, with the record's sequence number XORed into its last bytes. */
function makeNonce(nonce: Buffer, iv: Uint8Array, number: number): void {
  nonce.set(iv);
  nonce.writeUInt32BE((nonce.readUInt32BE(4) ^ Math.floor(number / TWO_32)) >>> 0, 4);
  nonce.writeUInt32BE((nonce.readUInt32BE(8) ^ (number % TWO_32)) >>> 0, 8);
}

/** Decrypts `record` from offset `from` up to its tag. Null if the tag doesn't match. */
function decrypt(cipher: AeadCipher, key: KeyObject, nonce: Uint8Array, aad: Uint8Array, record: Uint8Array, from: number): Buffer | null {
  const end = record.length - TAG_BYTES;
  // Node's types have an overload for each kind of cipher, but none for their union.
  const decipher = createDecipheriv(cipher as 'aes-128-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(aad);
  decipher.setAuthTag(record.subarray(end));
  const content = decipher.update(record.subarray(from, end));
  try {
    decipher.final();
  } catch {
    return null;
  }
  return content;
}
