import { createDecipheriv, createHmac, createSecretKey, type KeyObject } from '../../base/platform/ciphers.ts';
import type { CipherSuite } from './cipher-suites.ts';
import { maxAttempts, RECORD_HEADER_BYTES, type RecordKeys } from './record-keys.ts';

const macBytes = { sha1: 20, sha256: 32, sha384: 48 } as const;
const TWO_32 = 2 ** 32;

/** Length of the MAC key; 0 for AEAD suites. */
export function macKeyBytes({ mac }: CipherSuite): number {
  return mac === null ? 0 : macBytes[mac];
}

/**
 * Keys for a CBC cipher with an HMAC in TLS 1.2 (RFC 5246, section 6.2.3.2). The HMAC covers the plaintext or, with encrypt-then-MAC (RFC
 * 7366), the ciphertext.
 */
export class CbcKeys implements RecordKeys {
  sequenceNumber = 0;
  readonly overhead: number;
  readonly contentOffset: number;
  readonly #suite: CipherSuite;
  readonly #key: KeyObject;
  readonly #macKey: Uint8Array;
  readonly #encryptThenMac: boolean;
  readonly #blockBytes: number;
  readonly #macBytes: number;
  readonly #head = Buffer.alloc(8 + RECORD_HEADER_BYTES);

  constructor(suite: CipherSuite, key: Uint8Array, macKey: Uint8Array, encryptThenMac: boolean) {
    this.#suite = suite;
    this.#key = createSecretKey(key);
    this.#macKey = macKey;
    this.#encryptThenMac = encryptThenMac;
    this.#blockBytes = suite.cipher === 'des-ede3-cbc' ? 8 : 16;
    this.#macBytes = macKeyBytes(suite);
    this.contentOffset = RECORD_HEADER_BYTES + this.#blockBytes;
    // At least one byte of padding, on average half a block.
    this.overhead = this.contentOffset + this.#macBytes + this.#blockBytes / 2;
  }

  decrypt(record: Uint8Array): Buffer | null {
    const content = this.#content(record);
    if (content === null || !this.#macMatches(record, content)) return null;
    this.sequenceNumber++;
    return content;
  }

  seek(record: Uint8Array, count: number): boolean {
    const from = this.sequenceNumber;
    const content = this.#content(record);
    if (content === null) return false;
    for (this.sequenceNumber = from; this.sequenceNumber < from + maxAttempts(record, count); this.sequenceNumber++)
      if (this.#macMatches(record, content)) return true;
    this.sequenceNumber = from;
    return false;
  }

  /** The plaintext, without padding and MAC; null if the lengths are impossible. */
  #content(record: Uint8Array): Buffer | null {
    const end = record.length - (this.#encryptThenMac ? this.#macBytes : 0);
    const length = end - this.contentOffset;
    if (length < this.#blockBytes || length % this.#blockBytes !== 0) return null;
    const iv = record.subarray(RECORD_HEADER_BYTES, this.contentOffset);
    const decipher = createDecipheriv(this.#suite.cipher, this.#key, iv).setAutoPadding(false);
    const padded = decipher.update(record.subarray(this.contentOffset, end));
    const padding = (padded.at(-1) as number) + 1;
    const rest = padded.length - padding - (this.#encryptThenMac ? 0 : this.#macBytes);
    return rest < 0 ? null : padded.subarray(0, rest);
  }

  /** Whether the MAC matches with the current sequence number. */
  #macMatches(record: Uint8Array, content: Buffer): boolean {
    const authenticated = this.#encryptThenMac ? record.subarray(RECORD_HEADER_BYTES, record.length - this.#macBytes) : content;
    const head = this.#head;
    head.writeUInt32BE(Math.floor(this.sequenceNumber / TWO_32), 0);
    head.writeUInt32BE(this.sequenceNumber % TWO_32, 4);
    head.set(record.subarray(0, 3), 8);
    head.writeUInt16BE(authenticated.length, 11);
    const mac = createHmac(this.#suite.mac ?? 'sha1', this.#macKey)
      .update(head)
      .update(authenticated)
      .digest();
    const sent = this.#encryptThenMac ? record.subarray(record.length - this.#macBytes) : this.#macAfter(content);
    return mac.equals(sent);
  }

  /** The MAC follows the content in the same decrypted buffer. */
  #macAfter(content: Buffer): Uint8Array {
    return new Uint8Array(content.buffer, content.byteOffset + content.length, this.#macBytes);
  }
}
