import { int16, int32 } from '../../base/wire/bytes.ts';
import { MAX_FRAME_BYTES } from '../../limits.ts';
import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import type { FrameValidator } from './frame-finder.ts';
import { EVIDENCE_BYTES, isConvincingRequest, mayBeResponse, RESPONSE_TEST_BYTES } from './request-evidence.ts';
import { expectsNoResponse, FIXED_HEAD_BYTES, hasTextClientId, isLikelyHead, nextNamedHead, RESPONSE_HEAD_BYTES } from './request-head.ts';
import type { SeekBuffer } from './seek-buffer.ts';

/** A shorter chain fits into one IP packet, so it may be part of a capture file that is being copied. */
const CONCLUSIVE_CHAIN_BYTES = 64 << 10;
/** Beyond this, the newest chain is replaced. The older ones enclose it, so it is the most likely to be the content of a record. */
const MAX_CHAINS = 16;
/** Beyond this, the oldest is forgotten. */
const MAX_DOUBTFUL_IDS = 512;

/** Apparent requests with a client id, each of which begins where the one before it ends. Offsets are stream offsets. */
interface Chain {
  readonly start: number;
  end: number;
  requests: number;
  /** Its first request is whole or names a subject, or a second one follows. A topic in a response may pass for less than that. */
  isCredible: boolean;
  readonly clientId: Uint8Array;
  readonly expectsResponse: boolean;
  readonly firstId: number;
  lastId: number;
}

/**
 * Collects the signs that one direction of a connection holds requests, and examines each byte once. These prove it:
 *
 * - A segment begins with a request that has a client id. That is the usual case.
 * - A long chain of requests. A sender whose buffer is always full sends only full segments, so its requests begin anywhere in them. A
 *   chain is stored as offsets, so its requests may have any size, and may contain gaps.
 * - The other side responds to an apparent request.
 */
export class RequestSigns {
  isProven = false;
  /** The client id of the requests that were the proof; null if that was a single request at the start of a segment. */
  clientId: Uint8Array | null = null;
  readonly #buffer: SeekBuffer;
  readonly #validator: FrameValidator;
  /** The stream offset of the first byte that hasn't been examined. */
  #examined = 0;
  #chains: Chain[] = [];
  /** A request was followed by other bytes, as it is inside a record or a capture file. More evidence is needed from then on. */
  #hasEmbeddedRequests = false;
  /** The correlation ids of apparent requests that begin a segment, but prove nothing without a response. */
  readonly #doubtfulIds: number[] = [];
  /** One of those doesn't resemble a response. */
  #hasLikelyRequest = false;

  constructor(buffer: SeekBuffer, validator: FrameValidator) {
    this.#buffer = buffer;
    this.#validator = validator;
  }

  /** The bytes so far end inside an apparent request, or directly after it. */
  get isInRequest(): boolean {
    return this.#chains.length > 0;
  }

  /** There is an apparent request that a response would confirm. */
  get awaitsResponse(): boolean {
    return this.isInRequest || this.#doubtfulIds.length > 0;
  }

  /** There is an apparent request, and no reason to doubt it. That is enough if the connection has no more to offer. */
  get isLikely(): boolean {
    return !this.#hasEmbeddedRequests && (this.#hasLikelyRequest || this.#chains.some(({ isCredible }) => isCredible));
  }

  /** Examines the new bytes of the buffer. `isFinal`: the next bytes are missing, so a truncated header is judged as it is. */
  examine(isFinal: boolean): void {
    const buffer = this.#buffer;
    const until = buffer.end - FIXED_HEAD_BYTES + 1;
    let at = Math.max(buffer.start, buffer.offsetOf(this.#examined));
    while (at < until && !this.isProven) {
      at = nextNamedHead(buffer.bytes, at, Math.min(until, buffer.nextMark(at)));
      if (at === until || !this.#examineAt(at, isFinal)) break;
      at++;
    }
    this.#examined = buffer.streamOffsetOf(at);
    this.#endBrokenChains(this.#examined);
  }

  /** Buffered bytes are about to be discarded. To save their requests, a short chain is accepted. */
  acceptShortChain(): void {
    const chain = this.#chains.find(({ requests }) => requests > 1);
    if (chain !== undefined && !this.#hasEmbeddedRequests) this.#proveBy(chain);
  }

  /** The other side never sent data. Forgets the chains that a broker would have answered, unless one ends exactly with the stream. */
  dismissUnanswered(): void {
    this.#chains = this.#chains.filter(({ end, expectsResponse }) => !expectsResponse || end === this.#buffer.streamEnd);
  }

  /** Bytes were discarded or are missing. A chain whose next header was among them can't be followed. */
  skipToBuffer(): void {
    if (this.isInRequest) this.#chains = this.#chains.filter(({ end }) => end >= this.#buffer.streamOffset);
  }

  /** Looks for a response to an apparent request in a segment of the other direction. */
  examineReply(bytes: Uint8Array, start: number, end: number): void {
    if (end - start < RESPONSE_HEAD_BYTES) return;
    if (hasResponseSize(bytes, start) && this.#doubtfulIds.includes(int32(bytes, start + 4))) this.isProven = true;
    for (const chain of this.#chains) {
      if (!chain.isCredible) continue;
      // A small correlation id occurs in any binary data, so inside a segment it only confirms what is already likely.
      const last = chain.requests > 1 && !this.#hasEmbeddedRequests ? end - RESPONSE_HEAD_BYTES : start;
      for (let at = start; at <= last && !this.isProven; at++) {
        const id = int32(bytes, at + 4);
        if ((id === chain.firstId || id === chain.lastId) && hasResponseSize(bytes, at)) this.#proveBy(chain);
      }
    }
  }

  /** Returns false if more bytes are needed to judge the offset. */
  #examineAt(at: number, isFinal: boolean): boolean {
    const { bytes, end } = this.#buffer;
    const size = int32(bytes, at);
    const available = Math.min(end - at, 4 + size);
    if (size > MAX_FRAME_BYTES || !isLikelyHead(bytes, at, available, size)) return true;
    const idLength = size < FIXED_HEAD_BYTES - 4 ? 0 : int16(bytes, at + 12);
    const isNamed = idLength > 0 && hasTextClientId(bytes, at, available);
    if (!isFinal && available < 4 + size && this.#needsMoreBytes(at, available, isNamed)) return false;
    if (isNamed) this.#examineNamed(at, available);
    if (!this.isProven && this.#buffer.isMark(at)) this.#examineDoubtful(at, available);
    return true;
  }

  /** For an incomplete request. Without a client id, only its body can prove it, so a small one is awaited while that is plausible. */
  #needsMoreBytes(at: number, available: number, isNamed: boolean): boolean {
    const { bytes } = this.#buffer;
    if (isNamed) return available < FIXED_HEAD_BYTES + int16(bytes, at + 12) + RESPONSE_TEST_BYTES;
    if (!this.#buffer.isMark(at) || int32(bytes, at) > EVIDENCE_BYTES) return false;
    return this.#validator.bodyEvidence(bytes, at, at + available) !== 'none';
  }

  #examineNamed(at: number, available: number): void {
    const buffer = this.#buffer;
    const { bytes } = buffer;
    const end = at + 4 + int32(bytes, at);
    const isContinued = this.#continueChain(at, end);
    if (isContinued && !buffer.isMark(at)) return;
    const fillsSegments = buffer.isMark(at) && buffer.isMark(end);
    if (!this.#hasRequestBody(at, available, fillsSegments)) return;
    if (fillsSegments || (buffer.isMark(at) && !this.#hasEmbeddedRequests && this.#mayBeginRequest(end))) this.isProven = true;
    else if (!isContinued) this.#beginChain(at, end);
  }

  /** The usual request fills its segments and doesn't resemble a response, so it need not be decoded. */
  #hasRequestBody(at: number, available: number, fillsSegments: boolean): boolean {
    const { bytes } = this.#buffer;
    if (!mayBeResponse(bytes, at, available)) return fillsSegments || this.#validator.fitsSchema(bytes, at, at + available) !== false;
    // A client's first request is small, and has correlation id 0. It is seldom a Produce, which is what the first responses look like.
    const mayBeFirst = int32(bytes, at) <= EVIDENCE_BYTES && int32(bytes, at + 8) === 0 && int16(bytes, at + 4) !== PRODUCE;
    return mayBeFirst ? this.#validator.fitsSchema(bytes, at, at + available) === true : this.#namesSubject(at, available);
  }

  #namesSubject(at: number, available: number): boolean {
    const { bytes } = this.#buffer;
    const end = at + Math.min(available, EVIDENCE_BYTES);
    return this.#validator.fitsSchema(bytes, at, end) === true && this.#validator.bodyEvidence(bytes, at, end) === 'names-subject';
  }

  #mayBeginRequest(at: number): boolean {
    const { bytes, end } = this.#buffer;
    return end - at < FIXED_HEAD_BYTES || isLikelyHead(bytes, at, end - at, int32(bytes, at));
  }

  #examineDoubtful(at: number, available: number): void {
    const { bytes } = this.#buffer;
    const end = at + 4 + int32(bytes, at);
    const fillsSegments = this.#buffer.isMark(end);
    const mayBePipelined = end <= this.#buffer.end && !this.#hasEmbeddedRequests && this.#mayBeginRequest(end);
    if ((fillsSegments || mayBePipelined) && this.#validator.isRequest(bytes, at, end)) this.isProven = true;
    if (!this.#hasRequestBody(at, available, fillsSegments)) return;
    if (!isConvincingRequest(bytes, at, available, true, this.#validator)) return;
    if (this.#doubtfulIds.push(int32(bytes, at + 8)) > MAX_DOUBTFUL_IDS) this.#doubtfulIds.shift();
    if (mayBeResponse(bytes, at, available)) return;
    const namesSubject = this.#namesSubject(at, available);
    if (namesSubject || int16(bytes, at + 12) !== 0) this.#hasLikelyRequest = true;
    if (namesSubject && mayBePipelined) this.isProven = true;
  }

  #beginChain(at: number, end: number): void {
    const buffer = this.#buffer;
    const { bytes } = buffer;
    const idEnd = at + FIXED_HEAD_BYTES + int16(bytes, at + 12);
    if (idEnd > buffer.end) return;
    const id = int32(bytes, at + 8);
    const clientId = bytes.slice(at + FIXED_HEAD_BYTES, idEnd);
    if (this.#chains.length === MAX_CHAINS) this.#chains.pop();
    this.#chains.push({
      start: buffer.streamOffsetOf(at),
      end: buffer.streamOffsetOf(end),
      requests: 1,
      isCredible: end <= buffer.end || this.#namesSubject(at, buffer.end - at),
      clientId,
      expectsResponse: !expectsNoResponse(bytes, at, buffer.end - at),
      firstId: id,
      lastId: id,
    });
  }

  /** Adds the request at `at` to the chain that ends there. Returns false if there is none. */
  #continueChain(at: number, end: number): boolean {
    const buffer = this.#buffer;
    const start = buffer.streamOffsetOf(at);
    this.#endBrokenChains(start);
    const chain = this.#chains.find((each) => each.end === start);
    if (chain === undefined) return false;
    chain.end = buffer.streamOffsetOf(end);
    chain.requests++;
    chain.isCredible = true;
    chain.lastId = int32(buffer.bytes, at + 8);
    if (start - chain.start >= CONCLUSIVE_CHAIN_BYTES) this.#proveBy(chain);
    return true;
  }

  #endBrokenChains(examined: number): void {
    if (this.#chains.every(({ end }) => end >= examined)) return;
    this.#chains = this.#chains.filter(({ end }) => end >= examined);
    this.#hasEmbeddedRequests = true;
  }

  #proveBy({ clientId }: Chain): void {
    this.isProven = true;
    this.clientId = clientId;
  }
}

function hasResponseSize(bytes: Uint8Array, at: number): boolean {
  const size = int32(bytes, at);
  return size >= 4 && size <= MAX_FRAME_BYTES;
}
