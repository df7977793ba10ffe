import { crc32 } from '../base/platform/zlib.ts';
import { crc32c } from '../base/wire/crc32c.ts';
import { BatchHeaders } from '../protocol/decode/records/batch-headers.ts';
import { BatchSplit } from '../protocol/decode/records/batch-split.ts';
import {
  Attribute,
  BATCH_HEADER_BYTES,
  LENGTH_OFFSET,
  LOG_OVERHEAD,
  MAGIC_OFFSET,
  MARKER_BYTES,
  MESSAGE_ATTRIBUTES_OFFSET,
  MESSAGE_HEADER_BYTES,
  REDACTED_MARK,
} from '../protocol/schema/batch-layout.ts';
import { MAGIC } from '../protocol/schema/record-batch.ts';
import type { Pseudonyms } from './pseudonyms.ts';

const CRC_OFFSET = MAGIC_OFFSET + 1;
const ATTRIBUTES_OFFSET = CRC_OFFSET + 4;
const MARKER = Attribute.transactional | Attribute.control;

/** A copy of a records field, of the same size, that keeps the batch headers and drops all keys, values and record headers. */
export function redactBatches(field: Uint8Array, pseudonyms: Pseudonyms): Uint8Array {
  const source = Buffer.from(field.buffer, field.byteOffset, field.length);
  const redacted = Buffer.alloc(field.length);
  const split = new BatchSplit(field, 0, field.length);
  while (split.next()) {
    const from = source.subarray(split.start, split.end);
    const to = redacted.subarray(split.start, split.end);
    const isValid = from[MAGIC_OFFSET] === MAGIC ? redactBatch(from, to, pseudonyms) : redactMessage(from, to);
    // The batch's length may be wrong, and then what looks like the next header could be part of a record value.
    if (!isValid) return redacted;
  }
  // A truncated last batch, as at the fetch size limit, stays truncated.
  const rest = field.length - split.start;
  if (split.error === null && rest >= LOG_OVERHEAD) redacted.writeInt32BE(rest + BATCH_HEADER_BYTES, split.start + LENGTH_OFFSET);
  return redacted;
}

/**
 * Replaces the CRC too, because a short value could be guessed from it. The new CRC depends on a pseudonym of the old one, so that equal
 * batches stay equal. Returns whether the old CRC was valid.
 */
function redactBatch(from: Buffer, to: Buffer, pseudonyms: Pseudonyms): boolean {
  const isValid = crc32c(from, ATTRIBUTES_OFFSET, from.length) === from.readUInt32BE(CRC_OFFSET);
  if (isValid && from.length === MARKER_BYTES && (from.readInt16BE(ATTRIBUTES_OFFSET) & MARKER) === MARKER) from.copy(to);
  else {
    const identity = pseudonyms.uuid(from.subarray(CRC_OFFSET, ATTRIBUTES_OFFSET)).subarray(0, 4);
    Buffer.concat([from.subarray(0, BATCH_HEADER_BYTES), REDACTED_MARK, identity]).copy(to);
    to.writeInt32BE(crc32c(to, ATTRIBUTES_OFFSET, to.length) ^ (isValid ? 0 : 1), CRC_OFFSET);
  }
  return isValid;
}

/** Redacts a message of magic 0 or 1. A compressed one has no record count in its header, so the count is written after the mark. */
function redactMessage(from: Buffer, to: Buffer): boolean {
  const key = from[MAGIC_OFFSET] === 0 ? MESSAGE_ATTRIBUTES_OFFSET + 1 : MESSAGE_HEADER_BYTES;
  const value = key + 8;
  if (from.length < value || crc32(from.subarray(MAGIC_OFFSET)) !== from.readUInt32BE(LOG_OVERHEAD)) return false;
  from.copy(to, 0, 0, key);
  to.writeInt32BE(-1, key);
  to.writeInt32BE(to.length - value, key + 4);
  const header = new BatchHeaders(from, 0, from.length, false);
  if (header.next() && header.codec !== 0 && to.length >= value + REDACTED_MARK.length + 4) {
    to.set(REDACTED_MARK, value);
    to.writeInt32BE(header.records, value + REDACTED_MARK.length);
  }
  to.writeUInt32BE(crc32(to.subarray(MAGIC_OFFSET)), LOG_OVERHEAD);
  return true;
}
