import { delayMillis, LATE_MILLIS, serverDelayMillis } from '../../../contract/exchange-timing.ts';
import type { Frame } from '../../../pipeline/kafka/exchange.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';
import { allowedWaitOf } from './unanswered.ts';

/**
 * Records a late response, and the request that is to blame. A broker processes one request per connection at a time (`SocketServer`), so
 * that is either this request, or an earlier one that it queued behind.
 */
export function noteIfLate(exchange: ReadExchange, response: Frame, model: Model): void {
  const { request, decoded, connectionState } = exchange;
  // The delay is the latency minus the wait that the request allowed, such as the `maxWaitMs` of a Fetch.
  const totalDelay = delayMillis(decoded) ?? 0;
  const isLate = totalDelay >= LATE_MILLIS;
  if (!isLate) return;

  const previousLate = connectionState.lastLateResponse;
  const wasQueued = previousLate !== null && isBefore(request.sentAt, previousLate.responseEnd);
  const blockingRequest = wasQueued ? previousLate.blamedRequest : null;

  // The request's own delay leaves out its time in the queue, and the time that the response took to arrive.
  const ownDelay = serverDelayMillis(decoded);
  const blamedRequest = ownDelay >= LATE_MILLIS ? request : blockingRequest;

  const { needsIsr } = allowedWaitOf(request.apiKey, exchange);
  connectionState.lastLateResponse = {
    request,
    delayMillis: totalDelay,
    overdueMillis: ownDelay,
    needsIsr,
    responseEnd: response.last ?? response.first,
    blamedRequest,
  };
  model.connections.late.push(connectionState.lastLateResponse);
}
