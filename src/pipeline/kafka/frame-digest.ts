import { crc32 } from '../../base/platform/zlib.ts';
import { PRODUCE, recordApis } from '../../protocol/schema/api-keys.ts';
import { PAIRING_HEAD_BYTES, RESPONSE_HEAD_BYTES } from './request-head.ts';

/** A Produce is compared only this far. That includes the header of its first batch, which has a CRC and the timestamps of the records. */
const PRODUCE_BYTES = 1024;
/** The most bytes of a frame that are kept. Produce and Fetch are most of all traffic, so fewer of theirs are. */
const KEPT_BYTES = 16 << 10;
const KEPT_RECORD_API_BYTES = 256;

/** The 32-bit parameters of FNV-1a (draft-eastlake-fnv). */
export const FNV_OFFSET_BASIS = 0x811c9dc5 | 0;
export const FNV_PRIME = 0x01000193;

const NO_BYTES = new Uint8Array();

/**
 * A checksum of what follows a frame's correlation id. It lets frames be compared without collecting them, however TCP has cut them. To
 * compare a frame of which the capture has only the beginning, it can keep the first bytes too.
 */
export class FrameDigest {
  #checksum = FNV_OFFSET_BASIS;
  /** Offsets in the frame. */
  readonly #start: number;
  readonly #end: number;
  #next: number;
  /** From the first byte of the frame. It grows as bytes arrive, since the size prefix may be false. */
  #kept = NO_BYTES;
  /** The most memory that it takes for {@link bytes}. */
  readonly keptBytes: number;

  static ofRequest(apiKey: number, frameBytes: number, keepsBytes: boolean): FrameDigest {
    const end = apiKey === PRODUCE ? Math.min(frameBytes, PRODUCE_BYTES) : frameBytes;
    return new FrameDigest(PAIRING_HEAD_BYTES, end, keepsBytes ? maxKeptBytes(apiKey) : 0);
  }

  static ofResponse(apiKey: number, frameBytes: number): FrameDigest {
    return new FrameDigest(RESPONSE_HEAD_BYTES, frameBytes, maxKeptBytes(apiKey));
  }

  private constructor(start: number, end: number, keptBytes: number) {
    this.#start = start;
    this.#end = end;
    this.#next = start;
    this.keptBytes = Math.min(end, keptBytes);
  }

  /** `bytes[start]` lies at `offset` in the frame. Bytes that were added before, or that follow a gap, are ignored. */
  add(offset: number, bytes: Uint8Array, start: number, end: number): void {
    const until = Math.min(this.#end, offset + end - start);
    if (offset > this.#next || until <= this.#next) return;

    const frameStart = start - offset;
    const keptFrom = this.#next === this.#start ? offset : this.#next;
    const keptUntil = Math.min(until, this.keptBytes);
    if (keptFrom < keptUntil) this.#keep(bytes.subarray(frameStart + keptFrom, frameStart + keptUntil), keptFrom);

    const checksumOf = this.#start === RESPONSE_HEAD_BYTES ? responseChecksum : requestChecksum;
    this.#checksum = checksumOf(this.#checksum, bytes, frameStart + this.#next, frameStart + until);
    this.#next = until;
  }

  #keep(bytes: Uint8Array, offset: number): void {
    const needed = offset + bytes.length;
    if (needed > this.#kept.length) {
      const grown = new Uint8Array(Math.min(this.keptBytes, 2 * needed));
      grown.set(this.#kept);
      this.#kept = grown;
    }
    this.#kept.set(bytes, offset);
  }

  get isComplete(): boolean {
    return this.#next === this.#end;
  }

  /** The beginning of the frame, as far as it is kept. */
  get bytes(): Uint8Array {
    return this.#kept.subarray(0, this.#next);
  }

  /** If one frame has more of its bytes than the other, only the kept bytes can show a difference. */
  differsFrom(other: FrameDigest): boolean {
    if (this.#next === other.#next) return this.#checksum !== other.#checksum;

    const common = Math.min(this.bytes.length, other.bytes.length);
    return Buffer.compare(this.#kept.subarray(this.#start, common), other.#kept.subarray(this.#start, common)) !== 0;
  }
}

/** The first requests of every connection need this, and are short. A call into zlib would take longer (`npm run bench -- --only many`). */
function requestChecksum(earlier: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = earlier;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), FNV_PRIME);
  return hash;
}

function responseChecksum(earlier: number, bytes: Uint8Array, start: number, end: number): number {
  return crc32(bytes.subarray(start, end), earlier >>> 0) | 0;
}

function maxKeptBytes(apiKey: number): number {
  return recordApis.has(apiKey) ? KEPT_RECORD_API_BYTES : KEPT_BYTES;
}
