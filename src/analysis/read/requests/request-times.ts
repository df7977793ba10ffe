import { measuredNanos } from '../../../contract/time.ts';
import type { Call } from '../../../pipeline/kafka/exchange.ts';
import type { ApiTimes } from '../../model/requests/requests.ts';
import type { ConnectionState } from '../connection-state.ts';

/** Adds the durations of one request to the statistics of its API. */
export function recordTimes({ last: requestEnd, response, waited }: Call, { transitTime }: ConnectionState, times: ApiTimes): void {
  if (response === null) return;
  if (response.last !== null) times.transfer.record(measuredNanos(response.first, response.last));

  if (requestEnd === null) return;
  if (response.last !== null) times.latency.record(measuredNanos(requestEnd, response.last));

  const untilResponseNanos = measuredNanos(requestEnd, response.first);
  const queuedNanos = waited?.nanos ?? 0;
  // A tap is a capture point. The network delay has a part between the taps, if there are several, and a part from there to the server.
  const betweenTapsMillis = transitTime?.betweenTapsMillis ?? 0;
  const toServerMillis = transitTime?.toServerMillis ?? 0;
  // `broker` still includes the round trip from the last tap to the server, and `atBroker` doesn't.
  times.broker.record(brokerNanos(untilResponseNanos, queuedNanos, betweenTapsMillis));
  times.atBroker.record(brokerNanos(untilResponseNanos, queuedNanos, betweenTapsMillis + toServerMillis));
}

/**
 * The time that the broker spent on a request. If the response begins after 50 ms and the network's round trip is 10 ms, that is 40 ms. The
 * round trip is an estimate, so it is capped to keep the result from becoming negative.
 *
 * If the response to an earlier request on the connection came after 30 of those 50 ms (`queuedNanos`), the result is the 20 ms between the
 * two responses. The 30 ms already include the round trip, so only the larger of the two delays is subtracted.
 */
function brokerNanos(untilResponseNanos: number, queuedNanos: number, networkMillis: number): number {
  const networkNanos = Math.min(untilResponseNanos, networkMillis * 1e6);
  return untilResponseNanos - Math.max(queuedNanos, networkNanos);
}
