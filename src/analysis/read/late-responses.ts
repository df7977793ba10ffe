import { delayMillis, LATE_MILLIS, serverDelayMillis } from '../../contract/exchange-timing.ts';
import type { Frame } from '../../pipeline/kafka/exchange.ts';
import { isBefore } from '../../request/instants.ts';
import type { Model } from '../model/model.ts';
import type { ReadExchange } from './handler.ts';
import { allowedWaitOf } from './unanswered.ts';

/**
 * Records a late response, and the request that is to blame. A broker processes one request per connection at a time (`SocketServer`), so
 * that is either this request, or an earlier one that it queued behind.
 */
export function noteIfLate(exchange: ReadExchange, response: Frame, model: Model): void {
  const { request, decoded, connectionState } = exchange;
  // The delay is the latency minus the wait that the request allowed, such as the `maxWaitMs` of a Fetch.
  const delay = delayMillis(decoded) ?? 0;
  const isLate = delay >= LATE_MILLIS;
  if (!isLate) return;

  const previousLate = connectionState.lastLateResponse;
  const wasQueued = previousLate !== null && isBefore(request.sentAt, previousLate.responseEnd);
  const blamedRequestAhead = wasQueued ? previousLate.blamedRequest : null;

  const overdueMillis = serverDelayMillis(decoded);
  const isItselfToBlame = overdueMillis >= LATE_MILLIS;
  const blamedRequest = isItselfToBlame ? request : blamedRequestAhead;

  const { needsIsr } = allowedWaitOf(request.apiKey, exchange);
  connectionState.lastLateResponse = {
    request,
    delayMillis: delay,
    overdueMillis,
    needsIsr,
    responseEnd: response.last ?? response.first,
    blamedRequest,
  };
  model.connections.late.push(connectionState.lastLateResponse);
}
