import { MAGIC } from './record-batch.ts';

/** The size of the offset and length fields that begin a batch. The length doesn't include them. */
export const LOG_OVERHEAD = 12;
export const LENGTH_OFFSET = 8;
export const MAGIC_OFFSET = 16;
/** Bytes of a batch before its records. */
export const BATCH_HEADER_BYTES = 61;
/** The size of a batch with one `EndTransactionMarker`, which holds only commit or abort and the coordinator's epoch. */
export const MARKER_BYTES = 78;
/** The size of the smallest message of magic 0. With magic 1, the timestamp ends at this offset. */
export const MESSAGE_HEADER_BYTES = 26;
export const MESSAGE_ATTRIBUTES_OFFSET = 17;

export const Attribute = { codec: 0x07, logAppendTime: 0x08, transactional: 0x10, control: 0x20, deleteHorizon: 0x40 } as const;

/** The length that `pipeline/kafka/record-scan.ts` writes for a batch whose header is missing from the capture. */
export const MISSING_LENGTH = -0x4d495353;

/** Why this magic and length field can't begin a batch; null if they can. */
export function batchProblem(magic: number, length: number): string | null {
  if (length === MISSING_LENGTH) return 'a batch header is missing from the capture';
  if (magic > MAGIC) return `a batch of format ${magic}, which isn't known`;
  const least = magic === MAGIC ? BATCH_HEADER_BYTES : MESSAGE_HEADER_BYTES;
  return LOG_OVERHEAD + length < least ? `a batch of ${length} bytes, fewer than its header has` : null;
}

/**
 * How many bytes of the batch at `start` are needed to count its records. Usually the header is enough, but a compressed message of magic 0
 * or 1 has no count (`AbstractLegacyRecordBatch.countOrNull`), so all of it is needed.
 */
export function countedBytes(bytes: Uint8Array, start: number, batchBytes: number): number {
  if (bytes[start + MAGIC_OFFSET] === MAGIC) return BATCH_HEADER_BYTES;
  return ((bytes[start + MESSAGE_ATTRIBUTES_OFFSET] as number) & Attribute.codec) === 0 ? MESSAGE_HEADER_BYTES : batchBytes;
}

/**
 * `RED`, which `--redact` writes at the start of a batch's records. Neither a real record (its attributes byte is 0) nor the output of a
 * codec can begin with these bytes.
 */
export const REDACTED_MARK = Uint8Array.of(0x52, 0x45, 0x44);

export function isRedactedAt(bytes: Uint8Array, start: number, end: number): boolean {
  return (
    end - start >= 3 && bytes[start] === REDACTED_MARK[0] && bytes[start + 1] === REDACTED_MARK[1] && bytes[start + 2] === REDACTED_MARK[2]
  );
}
