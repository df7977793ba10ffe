// Says why a request has no response. The user must be able to tell a broker that didn't respond from a capture that lacks the response.
//
// Say requests 7, 8 and 9 are pending when the connection is reset, and response bytes were lost between 7 and 8. Then 7 is `not-captured`,
// since its response may be in the gap, while 8 and 9 are `unanswered`.

import type { CloseCause } from '../tcp/stream-sink.ts';
import { isClosed, type PlaceInQueue, type Reason, type ResponseState } from './exchange.ts';
import type { Gaps } from './gaps.ts';
import type { PendingRequest, PendingRequests } from './pending.ts';
import type { QueueDelay } from './queue-delay.ts';

/** What these functions read of a `Conversation`. They change nothing. */
interface ConversationState {
  readonly pending: PendingRequests;
  readonly gaps: Gaps;
  readonly queueDelay: QueueDelay;
  /** Either side has sent a FIN or a reset. */
  readonly isClosing: boolean;
}

/** The circumstances in which the wait for responses ends. */
export interface EndOfWait {
  readonly cause: CloseCause;
  readonly hasServerPackets: boolean;
  /** The first bytes of a response have arrived, but not yet its end. */
  readonly isResponseArriving: boolean;
}

interface UnansweredRequest {
  readonly request: PendingRequest;
  readonly reason: Reason;
  readonly queue: PlaceInQueue;
}

/** Why each request stays unanswered, and its place in the queue. Leaves out SASL tokens, and the request whose response is arriving. */
export function* explainUnanswered(
  conversation: ConversationState,
  requests: readonly PendingRequest[],
  end: EndOfWait,
): Generator<UnansweredRequest> {
  let { isResponseArriving } = end;
  let oldestApi: number | null = null;
  for (const request of requests) {
    if (request.isToken) continue;

    const reason = whyUnanswered(conversation, request, end.cause, end.hasServerPackets);
    const isAwaited = reason === 'capture-ended' || isClosed(reason);
    // A broker responds in order, so the arriving response is that of the oldest request which has had none.
    if (isResponseArriving && isAwaited && request.wrongResponseId === undefined) {
      isResponseArriving = false;
      continue;
    }

    yield { request, reason, queue: { nanos: conversation.queueDelay.nanosUntilRead(request.first), oldestApi } };
    if (isAwaited) oldestApi ??= request.apiKey;
  }
}

/** The reasons that lie in the capture come first, since the server may have responded if one of them applies. */
export function whyUnanswered(
  conversation: ConversationState,
  request: PendingRequest,
  cause: CloseCause,
  hasServerPackets: boolean,
): Reason {
  if (!hasServerPackets) return 'no-server-packets';

  const lossCause = conversation.gaps.missingResponseCause(request);
  if (lossCause !== null) return lossCause;
  if (conversation.pending.isOvertaken(request)) return 'not-answered-in-order';

  // After a client's FIN, the broker may still respond, so the connection stays open here. But the client has stopped waiting.
  return cause === 'capture-ended' && conversation.isClosing ? 'connection-closed' : closeReason(cause);
}

export function stateWithoutResponse(gaps: Gaps, request: PendingRequest, reason: Reason): ResponseState {
  switch (reason) {
    case 'no-answer-asked':
      return 'not-expected';
    case 'capture-ended':
      return 'in-flight';
    case 'not-answered-in-order':
      return gaps.lacksBytes || gaps.mayHaveSkippedResponseTo(request) ? 'not-captured' : 'unanswered';
    default:
      return isClosed(reason) ? 'unanswered' : 'not-captured';
  }
}

/** The reason given to the frames and requests that are incomplete when their connection ends. */
export function closeReason(cause: CloseCause): Reason {
  switch (cause) {
    case 'closed':
      return 'connection-closed';
    case 'reset':
      return 'connection-reset';
    default:
      return cause;
  }
}
