import { LOG_OVERHEAD } from '../../schema/batch-layout.ts';
import { addIntegers, type Int64 } from '../content.ts';
import { BatchSplit } from './batch-split.ts';

/** The messages in a compressed message of format 0 or 1, which is called their wrapper. */
export interface WrappedMessages {
  readonly count: number;
  /** Added to the offset field of an inner message, this gives its offset in the log. */
  readonly shift: Int64;
  readonly firstOffset: Int64;
  /** Why the bytes after the last complete message are not a message. */
  readonly splitError: string | null;
  /** Why Kafka refuses the wrapper's offset. The inner offsets are then not shifted. */
  readonly offsetError: string | null;
}

/**
 * Reads the offsets in a wrapper's decompressed value, as `AbstractLegacyRecordBatch.DeepRecordsIterator` does. In format 0 they are
 * absolute. In format 1 they are relative, and the wrapper has the absolute offset of the last one (KIP-31), except that some producers
 * leave the wrapper's offset at 0. Compaction may have left gaps between them.
 */
export function wrappedMessages(magic: number, wrapperOffset: Int64, bytes: Uint8Array, start: number, end: number): WrappedMessages {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const split = new BatchSplit(bytes, start, end);
  let count = 0;
  let lastStart = start;
  for (; split.next(); count++) lastStart = split.start;
  const [first, last] = end - start < LOG_OVERHEAD ? [0n, 0n] : [view.getBigInt64(start), view.getBigInt64(lastStart)];
  const isRelative = magic === 1 && Number(wrapperOffset) !== 0;
  const isRefused = isRelative && wrapperOffset < last;
  const shift = isRelative && !isRefused ? addIntegers(wrapperOffset, -last) : 0;
  return {
    count,
    shift,
    firstOffset: addIntegers(first, shift),
    splitError: split.error,
    offsetError: isRefused ? `its offset ${wrapperOffset} is below that of its last inner message, ${last}` : null,
  };
}
