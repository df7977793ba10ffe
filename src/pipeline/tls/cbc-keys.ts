import { createDecipheriv, createHmac, createSecretKey, type KeyObject } from '../../base/platform/ciphers.ts';
import type { CipherSuite } from './cipher-suites.ts';
import { HEAD_BYTES, type RecordKeys, triesOf } from './record-keys.ts';

const macBytes = { sha1: 20, sha256: 32, sha384: 48 } as const;
const TWO_32 = 2 ** 32;

/** Bytes of the key that authenticates records. */
export function macKeyBytes({ mac }: CipherSuite): number {
  return mac === null ? 0 : macBytes[mac];
}

/** Keys of a block cipher with an HMAC in TLS 1.2 (RFC 5246, section 6.2.3.2), which is of the content or, as RFC 7366 has it, of what was encrypted. */
export class CbcKeys implements RecordKeys {
  number = 0;
  readonly overhead: number;
  readonly contentOffset: number;
  readonly #suite: CipherSuite;
  readonly #key: KeyObject;
  readonly #macKey: Uint8Array;
  readonly #encryptThenMac: boolean;
  readonly #blockBytes: number;
  readonly #macBytes: number;
  readonly #head = Buffer.alloc(8 + HEAD_BYTES);

  constructor(suite: CipherSuite, key: Uint8Array, macKey: Uint8Array, encryptThenMac: boolean) {
    this.#suite = suite;
    this.#key = createSecretKey(key);
    this.#macKey = macKey;
    this.#encryptThenMac = encryptThenMac;
    this.#blockBytes = suite.cipher === 'des-ede3-cbc' ? 8 : 16;
    this.#macBytes = macKeyBytes(suite);
    this.contentOffset = HEAD_BYTES + this.#blockBytes;
    // At least one byte of padding, on average half a block.
    this.overhead = this.contentOffset + this.#macBytes + this.#blockBytes / 2;
  }

  open(record: Uint8Array): Buffer | null {
    const content = this.#content(record);
    if (content === null || !this.#isNext(record, content)) return null;
    this.number++;
    return content;
  }

  seek(record: Uint8Array, count: number): boolean {
    const from = this.number;
    const content = this.#content(record);
    if (content === null) return false;
    for (this.number = from; this.number < from + triesOf(record, count); this.number++) if (this.#isNext(record, content)) return true;
    this.number = from;
    return false;
  }

  /** Decrypted, without padding and MAC; null where the lengths can't be right. */
  #content(record: Uint8Array): Buffer | null {
    const end = record.length - (this.#encryptThenMac ? this.#macBytes : 0);
    const length = end - this.contentOffset;
    if (length < this.#blockBytes || length % this.#blockBytes !== 0) return null;
    const iv = record.subarray(HEAD_BYTES, this.contentOffset);
    const decipher = createDecipheriv(this.#suite.cipher, this.#key, iv).setAutoPadding(false);
    const padded = decipher.update(record.subarray(this.contentOffset, end));
    const padding = (padded.at(-1) as number) + 1;
    const rest = padded.length - padding - (this.#encryptThenMac ? 0 : this.#macBytes);
    return rest < 0 ? null : padded.subarray(0, rest);
  }

  /** The MAC is right with the next number. */
  #isNext(record: Uint8Array, content: Buffer): boolean {
    const authentic = this.#encryptThenMac ? record.subarray(HEAD_BYTES, record.length - this.#macBytes) : content;
    const head = this.#head;
    head.writeUInt32BE(Math.floor(this.number / TWO_32), 0);
    head.writeUInt32BE(this.number % TWO_32, 4);
    head.set(record.subarray(0, 3), 8);
    head.writeUInt16BE(authentic.length, 11);
    const mac = createHmac(this.#suite.mac ?? 'sha1', this.#macKey)
      .update(head)
      .update(authentic)
      .digest();
    const sent = this.#encryptThenMac ? record.subarray(record.length - this.#macBytes) : this.#macBehind(content);
    return mac.equals(sent);
  }

  /** What was decrypted goes on behind the content. */
  #macBehind(content: Buffer): Uint8Array {
    return new Uint8Array(content.buffer, content.byteOffset + content.length, this.#macBytes);
  }
}
