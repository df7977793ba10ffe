import { interned } from '../../base/collections.ts';
import type { PartitionOutline, TopicOutline } from '../../protocol/decode/outline.ts';
import { headersAt } from '../../protocol/decode/records/batch-headers.ts';
import { skippedBatchesOf } from '../../protocol/decode/records/skipped-batches.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { isSampled } from '../model/batch-names.ts';
import type { Cluster } from '../model/cluster.ts';
import type { CountingStores } from '../model/counts.ts';
import type { Flow, PartitionLog } from '../model/traffic.ts';
import type { Fetched } from '../model/traffic-events.ts';
import { READ_COMMITTED, readFetcher } from './fetch-positions.ts';
import { ByPartition, batchesOf, lacksPartitions, latencyNanos, reportProblem } from './partitions.ts';
import type { ReadExchange, Reader } from './reader.ts';

/** `ListOffsetsRequest.LATEST_TIMESTAMP`, `EARLIEST_TIMESTAMP` and `CONSUMER_REPLICA_ID`. */
const LATEST = -1;
const EARLIEST = -2;
const CONSUMER = -1;
const NO_WATERMARKS = { highWatermark: -1, lastStableOffset: -1, logStartOffset: -1 };

/**
 * Reads which clients fetch which records, and the end offsets of logs. In a fetch session, requests and responses name only the partitions
 * that changed (KIP-227).
 */
export const fetches: Reader = {
  Fetch: (exchange, cluster) => readFetch(exchange, cluster, cluster, true),

  ShareFetch({ origin, request, decoded, responseOutline: response }, cluster, { traffic } = cluster) {
    const flowOf = (topic: string) => {
      const flow = traffic.requested(origin, 'consumer', topic, true, latencyNanos(decoded));
      if (flow !== null) flow.shareGroup = request?.groupId ?? flow.shareGroup;
      return flow;
    };
    for (const { topicId } of request?.topics ?? []) {
      const flow = flowOf(topicId);
      if (flow && response?.errorCode) traffic.failed(flow, response.errorCode);
    }
    for (const fetched of response?.topics ?? []) {
      const { topic } = fetched;
      const flow = flowOf(topic);
      if (!flow) continue;
      if (lacksPartitions(fetched)) flow.uncounted++;
      for (const data of fetched.partitions) {
        const { partition, errorCode } = data;
        if (errorCode === null) continue;
        const sent = batchesOf(decoded, 'response', data);
        reportProblem(decoded, 'response', partition, sent);
        // Whole batches are sent, but a member gets only the records that it acquired (KIP-932).
        const batches = { ...sent, records: Math.min(sent.records, data.acquiredRecords) };
        traffic.fetched(flow, { origin, topic, partition, errorCode, ...NO_WATERMARKS, batches });
      }
    }
  },

  ListOffsets({ origin, request, response }, cluster, counts = cluster) {
    if (request?.replicaId !== CONSUMER || response === null) return;
    const asked = new ByPartition<number>();
    for (const { name, partitions } of request.topics) for (const each of partitions) asked.set(name, each.partitionIndex, each.timestamp);
    const isStable = request.isolationLevel === READ_COMMITTED;
    for (const { name: topic, partitions } of response.topics) {
      for (const { partitionIndex: partition, errorCode, oldStyleOffsets, offset = oldStyleOffsets?.[0] ?? -1 } of partitions) {
        const timestamp = errorCode === 0 ? asked.get(topic, partition) : undefined;
        if (timestamp === EARLIEST && counts === cluster) cluster.fetchers.listedStart(origin.client, partition, offset);
        if (timestamp === EARLIEST) counts.traffic.watermarks({ origin, topic, partition, ...NO_WATERMARKS, logStartOffset: offset });
        if (timestamp !== LATEST) continue;
        if (counts === cluster) cluster.groupStarts.listedEnd({ origin, topic, partition }, offset);
        const [highWatermark, lastStableOffset] = isStable ? [-1, offset] : [offset, -1];
        counts.traffic.watermarks({ origin, topic, partition, highWatermark, lastStableOffset, logStartOffset: -1 });
      }
    }
  },

  OffsetForLeaderEpoch({ origin, request, response }, cluster, counts = cluster) {
    if (request === null || response === null || counts !== cluster) return;
    const { replicaId = CONSUMER } = request;
    const currentEpochs = new ByPartition<number | undefined>();
    for (const { topic, partitions } of request.topics)
      for (const each of partitions) currentEpochs.set(topic, each.partition, each.currentLeaderEpoch);
    for (const { topic, partitions } of response.topics) {
      for (const { partition, errorCode, leaderEpoch: epoch = -1, endOffset } of partitions) {
        if (errorCode !== 0 || endOffset < 0) continue;
        const [currentEpoch, followerEnd] = [currentEpochs.get(topic, partition) ?? -1, Number.POSITIVE_INFINITY];
        // For its current epoch, a leader returns the log end of that moment (`LeaderEpochFileCache.endOffsetFor`).
        if (epoch >= 0 && epoch === currentEpoch) continue;
        cluster.losses.epochEnded({ origin, topic, partition, replicaId, endOffset, epoch, currentEpoch, followerEnd });
      }
    }
  },

  DeleteRecords({ origin, response }, cluster, { traffic } = cluster) {
    for (const { name: topic, partitions } of response?.topics ?? [])
      for (const { partitionIndex: partition, errorCode, lowWatermark } of partitions)
        if (errorCode === 0) traffic.watermarks({ origin, topic, partition, ...NO_WATERMARKS, logStartOffset: lowWatermark });
  },
};

/** Like {@link fetches}, but without the positions of consumers, which only rules need. */
export const fetchedVolumes: Reader = {
  ...fetches,
  Fetch: (exchange, cluster, counts = cluster) => readFetch(exchange, cluster, counts, false),
};

function readFetch(exchange: ReadExchange<'Fetch'>, cluster: Cluster, counts: CountingStores, withPositions: boolean): void {
  const { origin, decoded, requestOutline: request, responseOutline: response } = exchange;
  const { traffic } = counts;
  if (request === null || decoded.isOfMetadataLog) return;
  // From version 15 a follower names itself at the very end of its request (KIP-903).
  if (request.replicaId === null && decoded.request?.error) return;
  const role = (request.replicaId ?? CONSUMER) >= 0 ? 'follower' : 'consumer';
  const fetcher = withPositions ? readFetcher(exchange, cluster, role === 'consumer') : null;
  const latency = latencyNanos(decoded);
  for (let i = 0; i < request.topics.length; i++) {
    const { topic, isId } = request.topics[i] as TopicOutline;
    const flow = topic && traffic.requested(origin, role, topic, isId, latency);
    if (flow && response?.errorCode && response.topics.length === 0) traffic.failed(flow, response.errorCode);
  }
  for (let i = 0; response !== null && i < response.topics.length; i++) {
    const fetched = response.topics[i] as TopicOutline;
    const { topic } = fetched;
    const flow = topic && traffic.requested(origin, role, topic, fetched.isId, latency);
    if (!flow) continue;
    if (lacksPartitions(fetched)) flow.uncounted++;
    for (let k = 0; k < fetched.partitions.length; k++) {
      const data = fetched.partitions[k] as PartitionOutline;
      const { partition, errorCode, highWatermark, lastStableOffset, logStartOffset } = data;
      if (errorCode === null) continue;
      const batches = batchesOf(decoded, 'response', data);
      reportProblem(decoded, 'response', partition, batches);
      const event = { origin, topic, partition, errorCode, highWatermark, lastStableOffset, logStartOffset, batches };
      const log = traffic.fetched(flow, event);
      if (log !== null && counts === cluster && (batches.bytes > 0 || data.offset >= 0)) readLosses(exchange, cluster, data, log, event);
      if (counts === cluster && batches.count > 0 && isSampled(flow.batches, batches.checksum))
        cluster.topics.batchNames.seen(event, fetched.isId, batches.firstOffset, batches.checksum);
      if (role === 'consumer' && batches.bytes > 0) readSkipped(exchange, cluster, counts, data, flow, event);
      if (fetcher !== null) cluster.fetchers.fetched(fetcher, event);
    }
  }
  fetcher?.ended();
}

function readLosses(exchange: ReadExchange<'Fetch'>, { losses }: Cluster, data: PartitionOutline, log: PartitionLog, event: Fetched): void {
  const { decoded, requestOutline } = exchange;
  const replicaId = requestOutline?.replicaId ?? CONSUMER;
  if (data.offset >= 0 && replicaId >= 0) {
    const { origin, topic, partition } = event;
    const asked = followerPositions(exchange).get(topic, partition);
    const [currentEpoch, followerEnd] = [asked?.currentLeaderEpoch ?? -1, asked?.fetchOffset || Number.POSITIVE_INFINITY];
    losses.epochEnded({ origin, topic, partition, replicaId, endOffset: data.offset, epoch: -1, currentEpoch, followerEnd });
  }
  if (event.batches.bytes > 0 && losses.fetched(log, event) && log.history && decoded.response !== null)
    losses.fetchedBatches(log.history, event, headersAt(decoded.response, data.records, Boolean(decoded.exchange.response?.omittedBytes)));
}

type FollowerPosition = { readonly currentLeaderEpoch?: number | undefined; readonly fetchOffset: number };
const positionsByExchange = new WeakMap<ReadExchange, ByPartition<FollowerPosition>>();

/** The partitions of a follower's request. They are indexed only once, since thousands may diverge in one response. */
function followerPositions(exchange: ReadExchange<'Fetch'>): ByPartition<FollowerPosition> {
  return interned(positionsByExchange, exchange, () => {
    const positions = new ByPartition<FollowerPosition>();
    for (const { topic, topicId, partitions } of exchange.request?.topics ?? [])
      for (const { partition, currentLeaderEpoch, fetchOffset } of partitions)
        positions.set(topic ?? topicId ?? '', partition, { currentLeaderEpoch, fetchOffset });
    return positions;
  });
}

function readSkipped(
  { decoded, requestOutline }: ReadExchange<'Fetch'>,
  cluster: Cluster,
  counts: CountingStores,
  data: PartitionOutline,
  flow: Flow,
  event: Fetched,
): void {
  if (requestOutline?.isolationLevel === READ_COMMITTED) flow.recordsAborted ??= 0;
  const { records, firstOffset, nextOffset } = event.batches;
  if ((records === nextOffset - firstOffset && data.abortedTransactions === NO_ENTRY) || decoded.response === null) return;
  const { markers, abortedRecords, skippedFromOffset } = skippedBatchesOf(
    decoded.response,
    data,
    Boolean(decoded.exchange.response?.omittedBytes),
  );
  if (skippedFromOffset >= 0) counts.traffic.skipped(event, skippedFromOffset);
  for (const { offset } of markers) counts.traffic.markerFetched(event, offset);
  if (abortedRecords > 0) flow.recordsAborted = (flow.recordsAborted ?? 0) + abortedRecords;
  if (counts === cluster) for (const marker of markers) cluster.transactions.markerFetched(event, marker);
}
