import type { Cluster } from '../model/cluster.ts';
import type { Fetcher } from '../model/fetchers.ts';
import type { ReadExchange } from './reader.ts';

/** `IsolationLevel.READ_COMMITTED` */
export const READ_COMMITTED = 1;

/** Reads the session of a Fetch, and the offsets that a consumer asks for. Returns the fetcher of a consumer whose request is whole. */
export function readFetcher(
  { origin, request, response, session }: ReadExchange<'Fetch'>,
  { fetchers }: Cluster,
  isConsumer: boolean,
): Fetcher | null {
  // A request without a response is reported late, and out of order.
  if (request === null || origin.last === origin.first) return null;
  const { minBytes, maxWaitMs, sessionEpoch = -1 } = request;
  const fetcher = fetchers.began(session.connection.stream, {
    origin,
    minBytes,
    maxWaitMs,
    isReadCommitted: request.isolationLevel === READ_COMMITTED,
    sessionEpoch,
    addsSession: sessionEpoch === 0 && request.sessionId === 0 && Boolean(response?.sessionId),
    errorCode: response && (response.errorCode ?? 0),
  });
  if (!isConsumer) return null;
  for (const { topic, topicId = '', partitions } of request.topics)
    for (const { partition, fetchOffset } of partitions) fetchers.position(fetcher, topic ?? topicId, partition)?.requested(fetchOffset);
  for (const { topic, topicId = '', partitions } of request.forgottenTopicsData ?? [])
    for (const partition of partitions) fetcher.position(topic ?? topicId, partition)?.forgotten();
  return fetcher;
}
