import { isLibrdkafka } from '../../../wording/profile-settings.ts';
import type { Fetcher } from '../../model/consumers/fetcher.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';

/** `IsolationLevel.READ_COMMITTED` */
export const READ_COMMITTED = 1;

/**
 * Records the settings and the fetch session of a Fetch, and returns the fetch state of its connection. Returns null for an incomplete
 * exchange, which isn't recorded, and for a follower, whose positions aren't tracked.
 */
export function readFetcher(
  { request, decoded, connectionState, requestOutline, responseOutline }: ReadExchange<'Fetch'>,
  { fetchers }: Model,
  isConsumer: boolean,
): Fetcher | null {
  if (requestOutline === null || decoded.request?.error) return null;
  // A request without a response is reported late, and out of order.
  if (!decoded.exchange.response?.last) return null;

  const response = decoded.response?.error ? null : responseOutline;
  const { minBytes, maxWaitMs, sessionEpoch, sessionId } = requestOutline;
  // Epoch 0 asks for a new session, and session id 0 says that there is no old one to close (KIP-227).
  const asksForAdditionalSession = sessionEpoch === 0 && sessionId === 0;
  // Before KIP-219, a broker delayed the real response instead of emptying it.
  const isEmptiedByQuota = response !== null && response.throttleTimeMs > 0 && response.topics.length === 0;
  // A round is one Fetch with its response. The caller goes on to read the partitions.
  const fetcher = fetchers.beginRound(connectionState.connection.stream, {
    request,
    minBytes,
    maxWaitMs,
    isReadCommitted: requestOutline.isolationLevel === READ_COMMITTED,
    sessionEpoch,
    addsSession: asksForAdditionalSession && Boolean(response?.sessionId),
    errorCode: response?.errorCode ?? null,
    throttleMillis: isEmptiedByQuota ? response.throttleTimeMs : null,
  });

  const { software } = connectionState;
  if (fetcher.rounds === 1 && software !== null) fetcher.isLibrdkafka = isLibrdkafka(software);
  return isConsumer ? fetcher : null;
}
