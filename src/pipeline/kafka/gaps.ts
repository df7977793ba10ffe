// On a complete connection, a correlation id identifies a request, and a request without a response was not answered. Neither holds once
// the capture lacks bytes. This file keeps what may be missing, so that a loss in the capture is not blamed on the broker.
//
// A broker responds in order, so one number per cause is enough. Say a client sends requests 7 and 8, response bytes are lost, and it
// then sends 9. The responses to all requests up to 8 may be in the gap, but that to 9 can't be:
//
//   requests    7   8         9
//   responses         [gap]       ?
//
// Requests are numbered here by their `ordinal`, since correlation ids may repeat.

import type { Direction, GapCause, StartGap, TcpConnection } from '../tcp/stream-sink.ts';
import type { Reason } from './exchange.ts';
import type { PendingRequest } from './pending.ts';
import type { RepeatedIds } from './repeated-ids.ts';

/** Which requests and responses of one connection the capture may lack. */
export class Gaps {
  /** Bytes of either direction are missing from the capture, or were omitted from an extract. */
  lacksBytes = false;
  /** Request bytes are missing, so there may be responses without a known request. */
  requestsLost = false;
  /** The cause of the last gap in either direction, which explains the skipped bytes and unpaired responses after it. */
  lastCause: GapCause | null = null;
  /** The cause of the last gap in the responses; null without one. */
  #responseGapCause: Reason | null = null;

  // These four are ordinals, and -1 until there is such a request.
  #lastRequest = -1;
  #firstAnswered = -1;
  /** The last request before a gap in the responses. */
  #lastBeforeGap = -1;
  /** The last request that the capture has only after data which the server sent later, and which may have included its response. */
  #lastRecordedLate = -1;

  readonly #tcp: TcpConnection;
  readonly #client: Direction;
  /** The capture has the TCP handshake. */
  readonly #fromStart: boolean;
  readonly #repeatedIds: RepeatedIds;
  /** See `KafkaOptions.hasOmissions`. */
  readonly #hasOmissions: (() => boolean) | undefined;

  constructor(tcp: TcpConnection, client: Direction, fromStart: boolean, repeatedIds: RepeatedIds, hasOmissions?: () => boolean) {
    this.#tcp = tcp;
    this.#client = client;
    this.#fromStart = fromStart;
    this.#repeatedIds = repeatedIds;
    this.#hasOmissions = hasOmissions;
  }

  /** Call it for each request that expects a response. */
  noteRequest({ ordinal, seqNearCaptureStart }: PendingRequest): void {
    this.#lastRequest = ordinal;
    if (seqNearCaptureStart !== null && this.#tcp.isDeliveredLate?.(this.#client, seqNearCaptureStart)) this.#lastRecordedLate = ordinal;
  }

  get hasHadResponse(): boolean {
    return this.#firstAnswered >= 0;
  }

  noteFirstResponse({ ordinal }: PendingRequest): void {
    this.#firstAnswered = ordinal;
  }

  noteRequestGap(): void {
    this.requestsLost = true;
    this.#repeatedIds.noteRequestGap();
  }

  noteResponseGap(cause: Reason): void {
    this.#lastBeforeGap = this.#lastRequest;
    this.#responseGapCause = cause;
  }

  /** The responses to this request and all earlier ones may precede the server's first captured byte. */
  noteStartGapAfter({ ordinal }: PendingRequest): void {
    this.#lastBeforeGap = Math.max(this.#lastBeforeGap, ordinal);
  }

  /**
   * Whether the next response may answer a request from before the capture. A broker responds in order, so that is ruled out once a
   * captured request was answered.
   */
  get mayPrecedeCapture(): boolean {
    return !this.#fromStart && this.#firstAnswered < 0;
  }

  /** A correlation id identifies one request: no message can be missing, and the client has not reused an id that was in flight. */
  get areIdsReliable(): boolean {
    return !this.requestsLost && this.#responseGapCause === null && !this.#repeatedIds.werePendingTogether && !this.mayPrecedeCapture;
  }

  /** Both directions were read from their first byte, and nothing is missing from either. */
  get isConnectionComplete(): boolean {
    const hasGap = this.lacksBytes || this.requestsLost || this.#responseGapCause !== null || this.unreportedRequestGap !== null;
    return this.#fromStart && !hasGap && !this.#hasOmissions?.();
  }

  /** A response with an unknown correlation id may answer a request that the capture lacks. Otherwise its id is wrong. */
  get mayLackRequest(): boolean {
    if (this.requestsLost || this.unreportedRequestGap !== null || this.mayPrecedeCapture) return true;

    // If all requests have one id, the responses to those from before the capture may have been paired with later ones.
    return (!this.#fromStart && !this.#repeatedIds.haveChanged) || this.#hasOmissions?.() === true;
  }

  /** See {@link TcpConnection.unreportedGap}. */
  get unreportedRequestGap(): GapCause | null {
    return this.#tcp.unreportedGap?.(this.#client) ?? null;
  }

  /** Why the request of a response is missing; null if the capture doesn't explain it. */
  get missingRequestCause(): GapCause | null {
    return this.unreportedRequestGap ?? this.lastCause ?? (this.mayPrecedeCapture ? 'before-capture' : null);
  }

  /** Whether the response to a request may be in bytes that are missing, or that were read before the request. */
  mayLackResponseTo(request: PendingRequest): boolean {
    return this.missingResponseCause(request) !== null;
  }

  /** Why the capture may lack the response to a request; null if it would have that response. */
  missingResponseCause(request: PendingRequest): Reason | null {
    if (request.ordinal <= this.#lastBeforeGap || this.startGapAfter(request) !== null) return this.#responseGapCause ?? 'gap';
    return request.ordinal <= this.#lastRecordedLate ? 'request-recorded-late' : null;
  }

  /** Without the handshake, the first response has to be searched for, and the search may have skipped the one to an earlier request. */
  mayHaveSkippedResponseTo({ ordinal }: PendingRequest): boolean {
    return !this.#fromStart && ordinal < this.#firstAnswered;
  }

  /** Whether the capture lacks response bytes that the server sent between two requests. */
  hasResponseGapBetween(earlier: PendingRequest, later: PendingRequest): boolean {
    if (earlier.ordinal <= Math.max(this.#lastBeforeGap, this.#lastRecordedLate)) return true;
    return (this.startGapAfter(earlier)?.bytes ?? 0) > (this.startGapAfter(later)?.bytes ?? 0);
  }

  /** The bytes before the server's first captured one that may hold the response to a request (`tcp/start-gap.ts`); null if none may. */
  startGapAfter({ seqNearCaptureStart }: PendingRequest): StartGap | null {
    if (seqNearCaptureStart === null || !this.mayPrecedeCapture) return null;
    return this.#tcp.startGapAfter?.(this.#client, seqNearCaptureStart) ?? null;
  }

  /** Whether the client had already received the response at this stream offset when it sent the request, so that they can't be a pair. */
  wasSentAfterResponse({ seqNearCaptureStart }: PendingRequest, responseOffset: number): boolean {
    return seqNearCaptureStart !== null && responseOffset < (this.#tcp.acknowledgedOffsetAt?.(this.#client, seqNearCaptureStart) ?? 0);
  }
}
