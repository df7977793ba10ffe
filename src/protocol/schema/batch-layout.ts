import { MAGIC } from './record-batch.ts';

/** Offset and length, which stand before what the length counts. */
export const LOG_OVERHEAD = 12;
export const LENGTH_OFFSET = 8;
export const MAGIC_OFFSET = 16;
/** Bytes of a batch before its records. */
export const BATCH_HEADER_BYTES = 61;
/** The smallest message of magic 0. Those of magic 1 have their timestamp within as many bytes. */
export const MESSAGE_HEADER_BYTES = 26;
export const MESSAGE_ATTRIBUTES_OFFSET = 17;

export const Attribute = { codec: 0x07, logAppendTime: 0x08, transactional: 0x10, control: 0x20, deleteHorizon: 0x40 } as const;

/** The length field that a scan writes where the capture lacks a batch's header. */
export const MISSING_LENGTH = -0x4d495353;

/** Why no batch has this magic and length field; null if one may. */
export function batchProblem(magic: number, length: number): string | null {
  if (length === MISSING_LENGTH) return 'a batch header is missing from the capture';
  if (magic > MAGIC) return `a batch of format ${magic}, which isn't known`;
  const least = magic === MAGIC ? BATCH_HEADER_BYTES : MESSAGE_HEADER_BYTES;
  return LOG_OVERHEAD + length < least ? `a batch of ${length} bytes, fewer than its header has` : null;
}

/**
 * How many bytes of the batch at `start` are needed to count its records: its header. A compressed message of magic 0 or 1 has no
 * count (`AbstractLegacyRecordBatch.countOrNull`), so it is needed whole.
 */
export function countedBytes(bytes: Uint8Array, start: number, batchBytes: number): number {
  if (bytes[start + MAGIC_OFFSET] === MAGIC) return BATCH_HEADER_BYTES;
  return ((bytes[start + MESSAGE_ATTRIBUTES_OFFSET] as number) & Attribute.codec) === 0 ? MESSAGE_HEADER_BYTES : batchBytes;
}

/** `RED`: what `--redact` writes where a batch's records began. No record begins so (its attributes are 0), and no codec's frame. */
export const REDACTED_MARK = Uint8Array.of(0x52, 0x45, 0x44);

export function isRedactedAt(bytes: Uint8Array, start: number, end: number): boolean {
  return (
    end - start >= 3 && bytes[start] === REDACTED_MARK[0] && bytes[start + 1] === REDACTED_MARK[1] && bytes[start + 2] === REDACTED_MARK[2]
  );
}
