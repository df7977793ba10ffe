/** Length of a record header: type, version and length (RFC 8446, section 5.1). */
export const RECORD_HEADER_BYTES = 5;
/** Longest body of a record: 2^14 bytes and what encryption adds (RFC 5246, section 6.2.3). */
export const MAX_BODY_BYTES = 16384 + 2048;
/** Lengths of the tag and the nonce in all supported AEAD ciphers. */
export const TAG_BYTES = 16;
export const NONCE_BYTES = 12;
/** The smallest encrypted record: a header, a tag and one byte. */
export const MIN_RECORD_BYTES = RECORD_HEADER_BYTES + TAG_BYTES + 1;

/** The keys of one direction, which decrypt its records in order. */
export interface RecordKeys {
  /** Sequence number of the next record. It isn't sent, but is an input to each authentication tag. */
  sequenceNumber: number;
  /** Bytes of a record that are not content: header, nonce, tag, and in TLS 1.3 the content type. CBC adds its average padding. */
  readonly overhead: number;
  /** Offset of the content in a record. */
  readonly contentOffset: number;
  /**
   * Decrypts a record and increments the sequence number. If the record is damaged or not the next one, returns null and changes nothing.
   */
  decrypt(record: Uint8Array): Buffer | null;
  /** Tries the next `count` sequence numbers on the record. If one fits, makes it the next sequence number and returns true. */
  seek(record: Uint8Array, count: number): boolean;
}

/** Limits for ciphers where each attempt processes the whole record: attempts per record, and bytes over those attempts. */
const MAX_TRIES = 1024;
const MAX_TRIED_BYTES = 2 << 20;

/** How many of `count` sequence numbers may be tried one by one. */
export function maxAttempts(record: Uint8Array, count: number): number {
  return Math.min(count, MAX_TRIES, Math.ceil(MAX_TRIED_BYTES / record.length));
}
