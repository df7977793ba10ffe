import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import { PAIRING_HEAD_BYTES } from './request-head.ts';

/** The 32-bit parameters of FNV-1a (draft-eastlake-fnv). */
const FNV_OFFSET_BASIS = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;
/** A Produce is hashed only this far. That includes the header of its first batch, which has a CRC and the timestamps of the records. */
const PRODUCE_BYTES = 1024;

/** A hash of what follows a request's correlation id. It lets requests be compared without keeping them, however TCP has cut them. */
export class RequestDigest {
  #hash = FNV_OFFSET_BASIS;
  /** Offsets in the frame. */
  #next = PAIRING_HEAD_BYTES;
  readonly #end: number;

  constructor(apiKey: number, frameBytes: number) {
    this.#end = apiKey === PRODUCE ? Math.min(frameBytes, PRODUCE_BYTES) : frameBytes;
  }

  /** `bytes[start]` lies at `offset` in the frame. Bytes that were added before, or that follow a gap, are ignored. */
  add(offset: number, bytes: Uint8Array, start: number, end: number): void {
    const until = Math.min(this.#end, offset + end - start);
    if (offset > this.#next || until <= this.#next) return;
    const frameStart = start - offset;
    let hash = this.#hash;
    for (let at = this.#next; at < until; at++) hash = Math.imul(hash ^ (bytes[frameStart + at] as number), FNV_PRIME);
    this.#hash = hash;
    this.#next = until;
  }

  get isComplete(): boolean {
    return this.#next === this.#end;
  }

  /** False also if that is unknown, because one request has more of its bytes than the other. */
  differsFrom(other: RequestDigest): boolean {
    return this.#next === other.#next && this.#hash !== other.#hash;
  }
}
