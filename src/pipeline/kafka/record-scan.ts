import { copyBytes, int16, int32 } from '../../base/wire/bytes.ts';
import {
  batchProblem,
  countedBytes,
  LENGTH_OFFSET,
  LOG_OVERHEAD,
  MAGIC_OFFSET,
  MESSAGE_HEADER_BYTES,
  MISSING_LENGTH,
} from '../../protocol/schema/batch-layout.ts';
import { ScanPayload, type ScanStep, VARINT } from '../../protocol/schema/scan-steps.ts';
import type { BufferPool } from './buffer-pool.ts';

/** The part of the frame that is being copied. */
const Part = { step: 0, batchStart: 1, batchHeader: 2, rest: 3 } as const;
type Part = (typeof Part)[keyof typeof Part];

const BATCH_START = new Uint8Array(MAGIC_OFFSET + 1);
const FIRST_BYTES = 1024;
const MAX_VARINT_BYTES = 5;

/** How to scan a frame. */
export interface ScanSpec {
  readonly steps: readonly ScanStep[];
  /** The scan is abandoned if its copy grows larger than this. */
  readonly maxBytes: number;
}

/**
 * Copies a frame without its records as it streams past, whatever the TCP segmentation. It follows the length fields by the steps of
 * `protocol/schema/scan-steps.ts`. The copy is a frame of the same schema whose records fields hold only batch headers. So the ordinary
 * decoder reads it and finds whatever is malformed, and views and filters need no second code path. A partial or malformed batch ends its
 * field with fewer bytes than a batch header has.
 *
 * Scanning is not faster than collecting the whole frame. It exists to bound memory, and to continue after a gap inside records. A frame of
 * up to 2 KiB is therefore collected whole, and scanned only if bytes of it go missing. A frame that is printed is never scanned, even for
 * `-f line`: otherwise a frame with a gap would be partial in one format and complete in another.
 */
export class RecordScan {
  /** The copy is `bytes[0, length)`, once {@link finish} was called. */
  bytes: Uint8Array;
  length = 0;
  /** Bytes of the frame that were left out, including those still to be skipped. */
  omittedBytes = 0;
  /** How many of the next bytes are skipped, before `#wanted` bytes are copied. */
  bytesToSkip = 0;
  #wanted = 0;
  #part: Part = Part.step;
  #index = 0;
  /** The number of elements left in each array that is being scanned, the innermost last. */
  readonly #counts: number[] = [];
  /** Offsets in the copy: of the current step's length or count, of the records field's content, and of the current batch. */
  #numberAt = 0;
  #fieldAt = 0;
  #batchAt = 0;
  /** The offset in the frame just after the records field. */
  #fieldEnd = 0;
  readonly #spec: ScanSpec;
  readonly #frameBytes: number;
  readonly #pool: BufferPool;

  /** `frameBytes` counts the size prefix too. */
  constructor(spec: ScanSpec, frameBytes: number, pool: BufferPool) {
    this.#spec = spec;
    this.#frameBytes = frameBytes;
    this.#pool = pool;
    this.bytes = pool.take(FIRST_BYTES);
    this.#beginStep(0, 0);
  }

  get isTooLarge(): boolean {
    return this.length > this.#spec.maxBytes;
  }

  /** Processes the frame's next bytes, and keeps no reference to them. */
  data(bytes: Uint8Array, start: number, end: number): void {
    let at = start;
    while (this.bytesToSkip < end - at) {
      at += this.bytesToSkip;
      this.bytesToSkip = 0;
      const until = Math.min(end, at + this.#wanted);
      this.#copy(bytes, at, until);
      this.#wanted -= until - at;
      at = until;
      while (this.#wanted === 0) this.#partCopied();
    }
    this.bytesToSkip -= end - at;
  }

  /**
   * The next bytes are missing. Returns whether the scan can continue, which it can if the gap ends inside the current records field. If
   * the gap covers a batch header, the field's later batches are lost too.
   */
  gap(length: number): boolean {
    if (length > this.bytesToSkip) {
      if (!this.#isInField() || length > this.bytesToSkip + this.#fieldLeft()) return false;
      this.#loseField();
    }
    this.bytesToSkip -= length;
    return true;
  }

  /** The frame ended, or was truncated: writes the final lengths into the copy. */
  finish(): void {
    if (this.#isInField()) this.#loseField();
    this.#writeInt32(0, this.#frameBytes - 4 - this.omittedBytes);
  }

  #isInField(): boolean {
    return this.#part === Part.batchStart || this.#part === Part.batchHeader;
  }

  /** Offset in the frame of the next byte that is copied. */
  #offset(): number {
    return this.length + this.omittedBytes;
  }

  #fieldLeft(): number {
    return this.#fieldEnd - this.#offset();
  }

  #step(): ScanStep {
    return this.#spec.steps[this.#index] as ScanStep;
  }

  #partCopied(): void {
    if (this.#part === Part.step) this.#stepCopied(this.#step());
    else if (this.#part === Part.batchStart) this.#batchStarted();
    else {
      this.#omit(this.#batchAt + LOG_OVERHEAD + int32(this.bytes, this.#batchAt + LENGTH_OFFSET) - this.length);
      this.#beginBatch();
    }
  }

  #beginStep(index: number, contentBytes: number): void {
    const step = this.#spec.steps[index];
    if (step === undefined) this.#want(Part.rest, this.#frameBytes);
    else {
      this.#index = index;
      this.#numberAt = this.length + contentBytes + step.fixedBytes;
      this.#want(Part.step, contentBytes + step.fixedBytes + step.numberBytes);
    }
  }

  #stepCopied({ follows, numberBytes, bias, jump }: ScanStep): void {
    const { bytes, length } = this;
    const next = this.#index + 1;
    if (numberBytes === VARINT && (bytes[length - 1] as number) > 0x7f && length - this.#numberAt < MAX_VARINT_BYTES) {
      this.#wanted = 1;
      return;
    }
    const number = follows === ScanPayload.nextElement ? (this.#counts.pop() as number) - 1 : this.#number(numberBytes) - bias;
    if (follows === ScanPayload.nothing) this.#beginStep(next, 0);
    else if (number <= 0) this.#beginStep(follows === ScanPayload.elements ? jump : next, 0);
    else if (number > this.#frameBytes - this.#offset()) this.#want(Part.rest, this.#frameBytes);
    else if (follows === ScanPayload.content) this.#beginStep(next, number);
    else if (follows === ScanPayload.records) {
      this.#fieldAt = length;
      this.#fieldEnd = this.#offset() + number;
      this.#beginBatch();
    } else {
      this.#counts.push(number);
      this.#beginStep(follows === ScanPayload.elements ? next : jump, 0);
    }
  }

  #number(numberBytes: number): number {
    const { bytes } = this;
    if (numberBytes !== VARINT) return numberBytes === 2 ? int16(bytes, this.#numberAt) : int32(bytes, this.#numberAt);
    let number = 0;
    for (let at = this.length - 1; at >= this.#numberAt; at--) number = number * 128 + ((bytes[at] as number) & 0x7f);
    return number;
  }

  #beginBatch(): void {
    this.#batchAt = this.length;
    this.#want(Part.batchStart, Math.min(this.#fieldLeft(), MESSAGE_HEADER_BYTES - 1));
  }

  #batchStarted(): void {
    const { bytes } = this;
    const copied = this.length - this.#batchAt;
    const left = this.#fieldLeft();
    const size = left === 0 ? 0 : int32(bytes, this.#batchAt + LENGTH_OFFSET);
    const isPartial = left === 0 || LOG_OVERHEAD + size - copied > left;
    if (isPartial || batchProblem(bytes[this.#batchAt + MAGIC_OFFSET] as number, size) !== null) this.#endField();
    else this.#want(Part.batchHeader, countedBytes(bytes, this.#batchAt, LOG_OVERHEAD + size) - copied);
  }

  /** Marks the batch whose header is missing, to distinguish it from the partial batch that may legally end a Fetch response. */
  #loseField(): void {
    const lacking = Math.max(0, this.#batchAt + BATCH_START.length - this.length);
    if (lacking <= this.#fieldLeft()) {
      this.#copy(BATCH_START, 0, lacking);
      this.bytesToSkip += lacking;
      this.#writeInt32(this.#batchAt + LENGTH_OFFSET, MISSING_LENGTH);
    }
    this.#endField();
  }

  /** Omits the rest of the records field, and overwrites its length in place. That works for a varint too, which may have padding bytes. */
  #endField(): void {
    this.#omit(this.#fieldLeft());
    const { numberBytes, bias } = this.#step();
    let number = this.length - this.#fieldAt + bias;
    if (numberBytes !== VARINT) this.#writeInt32(this.#numberAt, number);
    else {
      for (let at = this.#numberAt; at < this.#fieldAt; at++, number >>>= 7) {
        this.bytes[at] = ((this.bytes[at] as number) & 0x80) | (number & 0x7f);
      }
    }
    this.#beginStep(this.#index + 1, 0);
  }

  #want(part: Part, bytes: number): void {
    this.#part = part;
    this.#wanted = bytes;
  }

  #omit(bytes: number): void {
    this.bytesToSkip += bytes;
    this.omittedBytes += bytes;
  }

  #writeInt32(at: number, value: number): void {
    for (let i = 0; i < 4; i++) this.bytes[at + i] = value >>> (24 - 8 * i);
  }

  #copy(source: Uint8Array, start: number, end: number): void {
    let { bytes, length } = this;
    this.length += end - start;
    if (this.length > bytes.length) {
      this.bytes = this.#pool.take(Math.min(2 * this.length, this.#frameBytes));
      this.bytes.set(bytes);
      this.#pool.give(bytes);
      bytes = this.bytes;
    }
    copyBytes(source, start, end, bytes, length);
  }
}
