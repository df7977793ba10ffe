import { createDecipheriv } from '../../base/platform/ciphers.ts';
import { uint32 } from '../../base/wire/bytes.ts';
import { ChaChaKeystream } from './chacha-keystream.ts';
import type { CipherSuite } from './cipher-suites.ts';
import { GcmRecord, prepareKey } from './gcm-nonce.ts';
import { expandLabel, updatedSecret } from './key-derivation.ts';
import { maxAttempts, NONCE_BYTES, RECORD_HEADER_BYTES, type RecordKeys, TAG_BYTES } from './record-keys.ts';
import { ContentType } from './record-splitter.ts';

/** The part of the nonce that is sent in each AES-GCM record of TLS 1.2 (RFC 5288, section 3). */
const EXPLICIT_BYTES = 8;
const TYPE_BYTES = 1;
const TWO_32 = 2 ** 32;

type AeadCipher = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';

/** Keys for AES-GCM and ChaCha20-Poly1305 in TLS 1.2 (RFC 5288, RFC 7905). */
export class AeadKeys implements RecordKeys {
  sequenceNumber = 0;
  readonly overhead: number;
  readonly contentOffset: number;
  readonly #cipher: AeadCipher;
  readonly #key: Uint8Array;
  readonly #iv: Uint8Array;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);
  readonly #aad = Buffer.alloc(8 + RECORD_HEADER_BYTES);
  readonly #explicitBytes: number;
  /** The low 32 bits of the last record's explicit nonce; -1 before the first record. */
  #lastExplicit = -1;

  constructor({ cipher }: CipherSuite, key: Uint8Array, iv: Uint8Array) {
    this.#cipher = cipher as AeadCipher;
    this.#key = key;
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
      if (missingRecords < count && moveIfFits(this, record, from + missingRecords)) return true;
    }
    for (let tried = 0; tried < maxAttempts(record, count); tried++) if (moveIfFits(this, record, from + tried)) return true;
    return false;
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
  readonly #iv: Buffer;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);

  constructor(suite: CipherSuite, secret: Uint8Array) {
    this.suite = suite;
    this.#secret = secret;
    this.#key = expandLabel(suite.hash, secret, 'key', suite.keyBytes);
    this.#iv = expandLabel(suite.hash, secret, 'iv', NONCE_BYTES);
  }

  /** The keys after a KeyUpdate (RFC 8446, section 7.2). */
  updated(): TrafficKeys {
    return new TrafficKeys(this.suite, updatedSecret(this.suite.hash, this.#secret));
  }

  decrypt(record: Uint8Array): Buffer | null {
    if (record.length < this.overhead) return null;
    makeNonce(this.#nonce, this.#iv, this.sequenceNumber);
    const cipher = this.suite.cipher as AeadCipher;
    const content = decrypt(cipher, this.#key, this.#nonce, record.subarray(0, RECORD_HEADER_BYTES), record, RECORD_HEADER_BYTES);
    if (content !== null) this.sequenceNumber++;
    return content;
  }

  seek(record: Uint8Array, count: number): boolean {
    if (record.length < this.overhead) return false;
    if (this.suite.cipher === 'chacha20-poly1305') return this.seekChaCha(record, maxAttempts(record, count));
    const nonce = new GcmRecord(record).nonce(prepareKey(this.#key));
    if (nonce === null) return false;
    const number = Number(nonce.readBigUInt64BE(4) ^ this.#iv.readBigUInt64BE(4));
    return number >= this.sequenceNumber && number < this.sequenceNumber + count && moveIfFits(this, record, number);
  }

  /**
   * Like {@link seek}, but tries all `count` numbers. A Poly1305 tag doesn't reveal the nonce. However, the last byte of the plaintext that
   * isn't zero is the content type (RFC 8446, section 5.4), which rules out 99 % of the numbers.
   */
  seekChaCha(record: Uint8Array, count: number): boolean {
    const keystream = new ChaChaKeystream(this.#key);
    const ciphertext = record.subarray(RECORD_HEADER_BYTES, -TAG_BYTES);
    for (let number = this.sequenceNumber; number < this.sequenceNumber + count; number++) {
      makeNonce(this.#nonce, this.#iv, number);
      let type = 0;
      for (let at = ciphertext.length - 1; at >= 0 && type === 0; at--)
        type = (ciphertext[at] as number) ^ keystream.byteAt(this.#nonce, at);
      if (type >= ContentType.alert && type <= ContentType.applicationData && moveIfFits(this, record, number)) return true;
    }
    return false;
  }
}

/** If the record has the sequence number `number`, makes that the next one and returns true. */
function moveIfFits(keys: RecordKeys, record: Uint8Array, number: number): boolean {
  const from = keys.sequenceNumber;
  keys.sequenceNumber = number;
  const fits = keys.decrypt(record) !== null;
  keys.sequenceNumber = fits ? number : from;
  return fits;
}

/** The nonce is the IV, with the record's sequence number XORed into its last bytes. */
function makeNonce(nonce: Buffer, iv: Uint8Array, number: number): void {
  nonce.set(iv);
  nonce.writeUInt32BE((nonce.readUInt32BE(4) ^ Math.floor(number / TWO_32)) >>> 0, 4);
  nonce.writeUInt32BE((nonce.readUInt32BE(8) ^ (number % TWO_32)) >>> 0, 8);
}

/** Decrypts `record` from offset `from` up to its tag. Null if the tag doesn't match. */
function decrypt(cipher: AeadCipher, key: Uint8Array, nonce: Uint8Array, aad: Uint8Array, record: Uint8Array, from: number): Buffer | null {
  const end = record.length - TAG_BYTES;
  // Node's types have an overload for each kind of cipher, but none for their union.
  const decipher = createDecipheriv(cipher as 'aes-128-gcm', key, nonce);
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
