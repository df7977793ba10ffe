// Without the TCP handshake, nothing says which end of a connection is the broker: it may listen on any port. So both directions are
// searched for requests, and the one that has them is the client's.
//
// Bytes that look like a request don't prove that. A response can: one to a Produce, with correlation id 7 and the topic `orders`, reads as
// a request of API 0, version 7, with the client id `orders`. And real requests occur as data, in a record or in a capture file that is
// being copied. Such bytes are called an "apparent request" here, until more signs confirm them.

import { int32 } from '../../base/wire/bytes.ts';
import { MAX_FRAME_BYTES } from '../../limits.ts';
import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import type { FrameValidator } from './frame-finder.ts';
import { EVIDENCE_BYTES, isConvincingRequest, mayBeResponse, RESPONSE_TEST_BYTES } from './request-evidence.ts';
import {
  apiKeyAt,
  clientIdLengthAt,
  expectsNoResponse,
  FIXED_HEAD_BYTES,
  hasTextClientId,
  isLikelyHead,
  nextHeadWithClientId,
  RESPONSE_HEAD_BYTES,
  requestIdAt,
  responseIdAt,
} from './request-head.ts';
import type { SeekBuffer } from './seek-buffer.ts';

/** A shorter chain fits into one IP packet, so it may be part of a capture file that is being copied. */
const CONCLUSIVE_CHAIN_BYTES = 64 << 10;
/** Beyond this, the newest chain is replaced. The older ones enclose it, so it is the most likely to be the content of a record. */
const MAX_CHAINS = 16;
/** Beyond this many, the oldest of the ids that await a response is forgotten. */
const MAX_UNCONFIRMED_IDS = 512;

/** Apparent requests with a client id, each of which begins where the one before it ends. Offsets are stream offsets. */
interface Chain {
  readonly start: number;
  end: number;
  requests: number;
  /**
   * Its first request is whole or names a resource, or a second one follows. With less, its client id may be a topic's name in a response.
   */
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
  readonly #unconfirmedIds: number[] = [];
  /** One of those requests doesn't resemble a response. */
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
    return this.isInRequest || this.#unconfirmedIds.length > 0;
  }

  /** There is an apparent request, and no reason to doubt it. That is enough if the connection ends without a proof. */
  get isLikely(): boolean {
    return !this.#hasEmbeddedRequests && (this.#hasLikelyRequest || this.#chains.some(({ isCredible }) => isCredible));
  }

  /** Examines the new bytes of the buffer. `isFinal`: the next bytes are missing, so a truncated header is judged as it is. */
  examine(isFinal: boolean): void {
    const buffer = this.#buffer;
    const until = buffer.end - FIXED_HEAD_BYTES + 1;
    let at = Math.max(buffer.start, buffer.offsetOf(this.#examined));
    while (at < until && !this.isProven) {
      // Inside a segment, only a request with a client id counts. At the start of one, any does.
      at = nextHeadWithClientId(buffer.bytes, at, Math.min(until, buffer.nextSegmentBoundary(at)));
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

  /**
   * The other side never sent data, as when a capture file is copied. Forgets the chains that a broker would have answered. One that ends
   * exactly with the stream stays, since its response may just not have come yet.
   */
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
    if (hasResponseSize(bytes, start) && this.#unconfirmedIds.includes(responseIdAt(bytes, start))) this.isProven = true;
    for (const chain of this.#chains) {
      if (!chain.isCredible) continue;
      // A small correlation id occurs in any binary data, so inside a segment it only confirms what is already likely.
      const searchesInside = chain.requests > 1 && !this.#hasEmbeddedRequests;
      const lastOffset = searchesInside ? end - RESPONSE_HEAD_BYTES : start;
      for (let at = start; at <= lastOffset && !this.isProven; at++) {
        const id = responseIdAt(bytes, at);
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

    const idLength = size < FIXED_HEAD_BYTES - 4 ? 0 : clientIdLengthAt(bytes, at);
    const hasClientId = idLength > 0 && hasTextClientId(bytes, at, available);
    const isIncomplete = available < 4 + size;
    if (isIncomplete && !isFinal && this.#needsMoreBytes(at, available, hasClientId)) return false;

    if (hasClientId) this.#examineWithClientId(at, available);
    if (!this.isProven && this.#buffer.isSegmentBoundary(at)) this.#examineSegmentStart(at, available);
    return true;
  }

  /** For an incomplete request. Without a client id, only its body can prove it, so a small one is awaited while that is plausible. */
  #needsMoreBytes(at: number, available: number, hasClientId: boolean): boolean {
    const { bytes } = this.#buffer;
    if (hasClientId) return available < FIXED_HEAD_BYTES + clientIdLengthAt(bytes, at) + RESPONSE_TEST_BYTES;
    if (!this.#buffer.isSegmentBoundary(at) || int32(bytes, at) > EVIDENCE_BYTES) return false;
    return this.#validator.bodyEvidence(bytes, at, at + available) !== 'none';
  }

  /** An apparent request with a client id is the proof if it begins a segment. Elsewhere, it continues or begins a chain. */
  #examineWithClientId(at: number, available: number): void {
    const buffer = this.#buffer;
    const { bytes } = buffer;
    const end = at + 4 + int32(bytes, at);
    const isContinued = this.#continueChain(at, end);
    const beginsSegment = buffer.isSegmentBoundary(at);
    if (isContinued && !beginsSegment) return;

    const fillsSegments = beginsSegment && buffer.isSegmentBoundary(end);
    if (!this.#hasRequestBody(at, available, fillsSegments)) return;

    if (fillsSegments || (beginsSegment && !this.#hasEmbeddedRequests && this.#mayBeginRequest(end))) this.isProven = true;
    else if (!isContinued) this.#beginChain(at, end);
  }

  /** Whether the body supports the header. The usual request fills its segments and doesn't resemble a response, so it isn't decoded. */
  #hasRequestBody(at: number, available: number, fillsSegments: boolean): boolean {
    const { bytes } = this.#buffer;
    if (!mayBeResponse(bytes, at, available)) return fillsSegments || this.#validator.fitsSchema(bytes, at, at + available) !== false;

    // What resembles a response must name a resource, unless it may be a client's first request, such as ApiVersions. That is small and has
    // correlation id 0. It is seldom a Produce, whereas every response with a correlation id below 65,536 reads as one.
    const mayBeFirst = int32(bytes, at) <= EVIDENCE_BYTES && requestIdAt(bytes, at) === 0 && apiKeyAt(bytes, at) !== PRODUCE;
    return mayBeFirst ? this.#validator.fitsSchema(bytes, at, at + available) === true : this.#namesResource(at, available);
  }

  #namesResource(at: number, available: number): boolean {
    const { bytes } = this.#buffer;
    const end = at + Math.min(available, EVIDENCE_BYTES);
    return this.#validator.fitsSchema(bytes, at, end) === true && this.#validator.bodyEvidence(bytes, at, end) === 'names-resource';
  }

  #mayBeginRequest(at: number): boolean {
    const { bytes, end } = this.#buffer;
    return end - at < FIXED_HEAD_BYTES || isLikelyHead(bytes, at, end - at, int32(bytes, at));
  }

  /** An apparent request that begins a segment, and that no client id has proven. Its body must prove it, or else a response. */
  #examineSegmentStart(at: number, available: number): void {
    const { bytes } = this.#buffer;
    const end = at + 4 + int32(bytes, at);
    const fillsSegments = this.#buffer.isSegmentBoundary(end);
    const mayBePipelined = end <= this.#buffer.end && !this.#hasEmbeddedRequests && this.#mayBeginRequest(end);
    if ((fillsSegments || mayBePipelined) && this.#validator.isRequest(bytes, at, end)) this.isProven = true;

    if (!this.#hasRequestBody(at, available, fillsSegments)) return;
    if (!isConvincingRequest(bytes, at, available, true, this.#validator)) return;

    this.#unconfirmedIds.push(requestIdAt(bytes, at));
    if (this.#unconfirmedIds.length > MAX_UNCONFIRMED_IDS) this.#unconfirmedIds.shift();
    if (mayBeResponse(bytes, at, available)) return;

    // Any run of zeros reads as an empty client id, so that one adds nothing.
    const namesResource = this.#namesResource(at, available);
    if (namesResource || clientIdLengthAt(bytes, at) !== 0) this.#hasLikelyRequest = true;
    if (namesResource && mayBePipelined) this.isProven = true;
  }

  #beginChain(at: number, end: number): void {
    const buffer = this.#buffer;
    const { bytes } = buffer;
    const idEnd = at + FIXED_HEAD_BYTES + clientIdLengthAt(bytes, at);
    if (idEnd > buffer.end) return;

    const id = requestIdAt(bytes, at);
    const clientId = bytes.slice(at + FIXED_HEAD_BYTES, idEnd);
    if (this.#chains.length === MAX_CHAINS) this.#chains.pop();
    this.#chains.push({
      start: buffer.streamOffsetOf(at),
      end: buffer.streamOffsetOf(end),
      requests: 1,
      isCredible: end <= buffer.end || this.#namesResource(at, buffer.end - at),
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
    chain.lastId = requestIdAt(buffer.bytes, at);
    if (start - chain.start >= CONCLUSIVE_CHAIN_BYTES) this.#proveBy(chain);
    return true;
  }

  /** Drops the chains at whose end no further request was found. Their requests were therefore part of other data. */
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
