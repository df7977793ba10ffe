// Decides what a connection was doing when it was closed, for `trace` and `describe`. Why a server closed it is inferred in
// inference/connections/close-reasons.ts.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Call, type ResponseState, wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';

/** The most requests in flight that are tracked on a connection. The Java client allows 5 for a producer by default, and otherwise 100. */
const MAX_IN_FLIGHT = 100;

/** The packets of a request and of its response. */
export interface CallPackets extends Pick<Call, 'first' | 'last' | 'responseState'> {
  readonly response: { readonly first: PacketPosition; readonly last: PacketPosition | null } | null;
}

/** How far an exchange had got at the close. A client may send a request before it notices that the server has closed. */
export type CloseStage = 'before-request' | 'waiting' | 'during-response' | 'answered' | 'no-response-expected' | 'response-not-captured';

export interface CloseMoment<Request> {
  /** The oldest request that was in flight, or else the latest one. */
  readonly sentRequest: Request;
  readonly stage: CloseStage;
  /** From the end of the response, or else of the request, to the close; NaN if the capture has no times. */
  readonly delayMillis: number;
}

const STAGES: Readonly<Record<ResponseState, CloseStage>> = {
  answered: 'answered',
  'cut-short': 'during-response',
  'not-expected': 'no-response-expected',
  'in-flight': 'waiting',
  unanswered: 'waiting',
  'not-captured': 'response-not-captured',
};

/** The requests of an open connection that may have been in flight at its close. Each is recorded together with its response. */
export class RecentRequests<Request extends { readonly call: CallPackets }> {
  latest: Request | null = null;
  /** The oldest request that never got a whole response. It is reset to null when a later request is answered. */
  oldestUnanswered: Request | null = null;
  /** The earlier requests whose responses ended only after the latest request was sent, oldest first. */
  readonly #inFlight: Request[] = [];

  add(request: Request): void {
    const { first: sentAt, responseState } = request.call;
    const inFlight = this.#inFlight;
    const previous = this.latest;
    const isPreviousInFlight = previous !== null && isAnsweredAfter(previous.call, sentAt);
    if (isPreviousInFlight && inFlight.length < MAX_IN_FLIGHT) inFlight.push(previous);
    while (inFlight[0] !== undefined && !isAnsweredAfter(inFlight[0].call, sentAt)) inFlight.shift();

    this.latest = request;
    if (responseState === 'answered') this.oldestUnanswered = null;
    else if (responseState === 'cut-short' || wasLeftWaiting(responseState)) this.oldestUnanswered ??= request;
  }

  /** Null if the connection had no request. */
  momentOfClose(closedAt: PacketPosition): CloseMoment<Request> | null {
    // A broker may still respond after the client's FIN.
    const answeredAfterClose = this.#inFlight.find(({ call }) => isAnsweredAfter(call, closedAt));
    const sentRequest = answeredAfterClose ?? this.oldestUnanswered ?? this.latest;
    if (sentRequest === null) return null;

    const { call } = sentRequest;
    const stage = stageAt(call, closedAt);
    const hasResponseBegun = stage === 'answered' || stage === 'during-response';
    const { first, last } = (hasResponseBegun ? call.response : null) ?? call;
    return { sentRequest, stage, delayMillis: Math.max(0, elapsed(last ?? first, closedAt)) };
  }
}

/** Whether the close interrupted a response for good. Otherwise the FIN may only have crossed its last packets. */
export function cutsResponseShort({ stage, sentRequest }: CloseMoment<{ readonly call: CallPackets }>): boolean {
  return stage === 'during-response' && sentRequest.call.responseState === 'cut-short';
}

function stageAt(call: CallPackets, closedAt: PacketPosition): CloseStage {
  if (elapsed(call.first, closedAt) < 0) return 'before-request';
  if (call.response !== null && isAfter(call.response.first, closedAt)) return 'waiting';
  return isAnsweredAfter(call, closedAt) ? 'during-response' : STAGES[call.responseState];
}

function isAnsweredAfter({ response }: CallPackets, at: PacketPosition): boolean {
  return response !== null && isAfter(response.last ?? response.first, at);
}
