// Records a Fetch request and its response. An "outline" has the topics, partitions and offsets of a message, without its records.

import { fetcherRole, type Outline, type TopicOutline } from '../../../protocol/decode/outline.ts';
import type { Fetcher } from '../../model/consumers/fetcher.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import type { StoredTraffic } from '../../model/traffic/traffic-entries.ts';
import type { PartitionHandler, ReadExchange } from '../handler.ts';
import { batchesOf, lacksPartitions, latencyNanos } from '../traffic/partitions.ts';
import { readFetcher } from './fetch-positions.ts';
import { type CountedFetch, recordFetchedPartition } from './fetched-records.ts';

/** How much is recorded: only the traffic, or also each connection's fetch session and the consumer's position in each partition. */
type FetchDetail = 'volumes' | 'positions';

/** What the request and the response of one Fetch are read with. */
interface FetchContext extends CountedFetch {
  readonly role: ReturnType<typeof fetcherRole>;
  /** The fetch state of a consumer's connection; null for a follower, for an incomplete exchange, and if sessions aren't tracked. */
  readonly fetcher: Fetcher | null;
  readonly latencyNanos: number;
  /** The other handlers that need each partition. */
  readonly partitionHandler: PartitionHandler | undefined;
}

/** `counts` receives the sums. A user's filter has its own stores for them, which count only the matching exchanges. */
export function readFetch(
  exchange: ReadExchange<'Fetch'>,
  model: Model,
  detail: FetchDetail,
  partitionHandler?: PartitionHandler,
  counts: CountingStores = model,
): void {
  const { decoded, requestOutline, responseOutline } = exchange;
  if (requestOutline === null || decoded.isOfMetadataLog) return;

  const isRequestIncomplete = Boolean(decoded.request?.error);
  const role = fetcherRole(requestOutline, isRequestIncomplete);
  const isConsumer = role === 'consumer';
  const fetcher = detail === 'volumes' ? null : readFetcher(exchange, model, isConsumer);
  const context: FetchContext = { exchange, model, counts, role, fetcher, latencyNanos: latencyNanos(decoded), partitionHandler };

  for (const topic of requestOutline.topics) readRequestedTopic(context, topic);
  if (fetcher !== null && requestOutline.forgotten.length > 0) forgetPartitions(fetcher, requestOutline.forgotten);
  if (responseOutline !== null) for (const topic of responseOutline.topics) readFetchedTopic(context, topic);
  if (fetcher === null) return;

  const isInBusyLoop = fetcher.endRound();
  if (isInBusyLoop && responseOutline !== null && shouldHaveWaited(fetcher, requestOutline, responseOutline)) fetcher.countIfEarly();
}

/**
 * Whether Kafka would hold a Fetch that found neither records nor errors, if its settings allow that. It responds at once if the Fetch has
 * no partition, or if the response has a preferred read replica or a diverging epoch (`ReplicaManager.fetchMessages`).
 */
function shouldHaveWaited(fetcher: Fetcher, request: Outline, response: Outline): boolean {
  const hasPartition = request.topics.some(({ partitions }) => partitions.length > 0) || fetcher.hasPartitionInSession();
  // In the outline of a Fetch response, `offset` is the end offset of `divergingEpoch`.
  const redirectsConsumer = response.topics.some(({ partitions }) =>
    partitions.some(({ preferredReadReplica, offset }) => preferredReadReplica >= 0 || offset >= 0),
  );
  return hasPartition && !redirectsConsumer;
}

/**
 * Counts the exchange in its client's traffic for a topic, unless it is already counted there. Returns that traffic; null if the client's
 * role or the topic is unknown, or if its limit has been reached.
 */
function countOnceInTopic(context: FetchContext, { topic, isId }: TopicOutline): StoredTraffic | null {
  if (context.role === null || topic === '') return null;
  return context.counts.traffic.recordRequest(context.exchange.request, context.role, topic, isId, context.latencyNanos);
}

/** The consumer's position in a partition; null if it isn't tracked. */
function ensurePosition({ model, fetcher }: FetchContext, topic: string, partition: number) {
  return fetcher !== null ? model.fetchers.ensurePosition(fetcher, topic, partition) : null;
}

function readRequestedTopic(context: FetchContext, requestedTopic: TopicOutline): void {
  const { exchange, model, counts, role, partitionHandler } = context;
  const { request, responseOutline } = exchange;
  const { topic, isId, partitions } = requestedTopic;

  const clientTraffic = countOnceInTopic(context, requestedTopic);
  // If the whole request failed, the response lists no topics, so its error counts for each requested one.
  if (clientTraffic && responseOutline?.errorCode && responseOutline.topics.length === 0)
    counts.traffic.recordError(clientTraffic, responseOutline.errorCode);
  if (role === 'follower') return;

  for (const { partition, offset } of partitions) {
    ensurePosition(context, topic, partition)?.recordFetchOffset(offset);
    partitionHandler?.requested?.({ request, topic, isId, partition, offset }, exchange, model);
  }
}

/** Takes partitions out of the session's run: the unbroken series of fetches in which an omitted partition is known to be unchanged. */
function forgetPartitions(fetcher: Fetcher, forgottenTopics: readonly TopicOutline[]): void {
  for (const { topic, partitions } of forgottenTopics) {
    for (const { partition } of partitions) fetcher.position(topic, partition)?.leaveRun(fetcher.run);
  }
}

function readFetchedTopic(context: FetchContext, fetchedTopic: TopicOutline): void {
  const { exchange, model, fetcher, partitionHandler } = context;
  const { request, decoded } = exchange;
  const { topic, isId, partitions } = fetchedTopic;

  const clientTraffic = countOnceInTopic(context, fetchedTopic);
  // `uncounted` marks the client's record count as incomplete.
  if (clientTraffic && lacksPartitions(fetchedTopic)) clientTraffic.uncounted++;

  for (const outline of partitions) {
    const { partition, errorCode, highWatermark, lastStableOffset, logStartOffset, records: recordsEntry } = outline;
    // The captured part of the response ends before this partition's result.
    if (errorCode === null) continue;

    const batches = batchesOf(decoded, 'response', outline);
    const position = clientTraffic === null ? null : ensurePosition(context, topic, partition);
    const event = {
      request,
      topic,
      isId,
      partition,
      errorCode,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      batches,
      recordsEntry,
      position,
    };

    if (clientTraffic) {
      recordFetchedPartition(context, outline, clientTraffic, event);
      if (fetcher) model.fetchers.recordPartition(fetcher, position, event);
    }
    partitionHandler?.fetched?.(event, exchange, model);
  }
}
