/** Bytes of a record's head: type, version and length (RFC 8446, section 5.1). */
export const HEAD_BYTES = 5;
/** Longest body of a record: 2^14 bytes and what encryption adds (RFC 5246, section 6.2.3). */
export const MAX_BODY_BYTES = 16384 + 2048;

/** The keys of one direction, which open its records one by one. */
export interface RecordKeys {
  /** Number of the next record, which isn't sent but goes into each tag. */
  number: number;
  /** A record's bytes without content, padding aside: head, nonce, tag, and in TLS 1.3 the content's type. */
  readonly overhead: number;
  /** Where in a record its content begins. */
  readonly contentOffset: number;
  /** What is in a record, and counts it; null, and nothing changes, where that isn't the next one, or is damaged. */
  open(record: Uint8Array): Buffer | null;
  /** Looks for the number of a record among the next `count`, and makes it the next one; false where it has none of them. */
  seek(record: Uint8Array, count: number): boolean;
}

/** Where each number costs the decryption of a record: so many are tried, and fewer of long records. */
const MAX_TRIES = 1024;
const MAX_TRIED_BYTES = 2 << 20;

/** How many of `count` numbers are tried one by one. */
export function triesOf(record: Uint8Array, count: number): number {
  return Math.min(count, MAX_TRIES, Math.ceil(MAX_TRIED_BYTES / record.length));
}
