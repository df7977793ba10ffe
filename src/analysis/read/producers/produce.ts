import type { Outline, PartitionOutline, TopicOutline } from '../../../protocol/decode/outline.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import type { ProducerConnection } from '../../model/replication/offset-ranges.ts';
import { isSampled } from '../../model/topics/batch-names.ts';
import type { StoredTraffic } from '../../model/traffic/traffic-entries.ts';
import { countsForModel } from '../counts-for-model.ts';
import type { Handler, PartitionHandler, ReadExchange } from '../handler.ts';
import { ByPartition, batchesOf, lacksPartitions, latencyNanos, type ProducedPartition, reportProblem } from '../traffic/partitions.ts';

/** Up to this many partitions, a linear search is faster than building an index. */
const MAX_LINEAR_SEARCH = 16;
/** Only producers with transactions v2 send this version of Produce in a transaction (KIP-890). */
const TRANSACTIONS_V2 = 12;

/** Reads which clients write which records. A truncated request is counted as far as its batch headers were captured. */
export const produces: Handler = {
  Produce(exchange, model, counts, partitionHandler) {
    const withVolumes = true;
    readProduce(exchange, model, withVolumes, counts, partitionHandler);
  },
  closed: (connection, closing, _connectionState, { losses }) => losses.recordClose(connection, closing),
};

/** Reads the delays, skewed timestamps and duplicates of producers, from the partitions that {@link produces} passes on. */
export const producerBatches: Handler = {
  partitions: {
    produced(event, { connectionState, responseOutline }, { producers }) {
      producers.recordProduce(connectionState.connection.stream, event, responseOutline?.throttleTimeMs);
    },
  },
};

/** What all partitions of one Produce request are read with. */
interface ProduceContext {
  readonly exchange: ReadExchange<'Produce'>;
  readonly model: Model;
  /** Where sums go: the model, or the stores of the user's filter when the exchange is read again for that. */
  readonly counts: CountingStores;
  readonly withVolumes: boolean;
  readonly acks: number;
  readonly transactionalId: string | null;
  readonly tracksLossesAndNames: boolean;
  /** The connection's entry in `model.losses`, if losses are tracked. */
  readonly connection: ProducerConnection | null;
}

/** If `withVolumes` is false, this only tracks transactions, and skips the traffic totals, losses and inference of topic names. */
export function readProduce(
  exchange: ReadExchange<'Produce'>,
  model: Model,
  withVolumes: boolean,
  counts: CountingStores = model,
  partitionHandler?: PartitionHandler,
): void {
  const { request, decoded, connectionState, requestOutline, responseOutline } = exchange;
  // The outline has the topics and partitions of the request. Its `acks` is null if the captured bytes end before that field.
  if (requestOutline === null || requestOutline.acks === null) return;

  const { acks, transactionalId } = requestOutline;
  const findResult = responseOutline === null ? null : resultLookup(responseOutline);
  const tracksLossesAndNames = withVolumes && countsForModel(counts, model);
  const connection = tracksLossesAndNames ? model.losses.recordProduceRequest(connectionState.connection, request) : null;
  const context: ProduceContext = { exchange, model, counts, withVolumes, acks, transactionalId, tracksLossesAndNames, connection };

  for (const sentTopic of requestOutline.topics) {
    const hasNameOrId = sentTopic.topic !== '';
    if (!hasNameOrId) continue;

    const clientTraffic = counts.traffic.recordRequest(request, 'producer', sentTopic.topic, sentTopic.isId, latencyNanos(decoded));
    if (clientTraffic === null) continue;
    if (lacksPartitions(sentTopic)) clientTraffic.uncounted++;

    for (const sentPartition of sentTopic.partitions) {
      const result = findResult?.(sentTopic.topic, sentPartition.partition);
      const event = producedPartition(context, sentTopic, sentPartition, result);
      reportProblem(decoded, 'request', sentPartition.partition, event.batches);
      countProduced(context, clientTraffic, event);
      partitionHandler?.produced?.(event, exchange, model);
    }
  }
}

/** Joins a partition of the request with its result in the response, if there is one. */
function producedPartition(
  { exchange, acks }: ProduceContext,
  { topic, isId }: TopicOutline,
  sentPartition: PartitionOutline,
  result: PartitionOutline | undefined,
): ProducedPartition {
  return {
    request: exchange.request,
    topic,
    isId,
    partition: sentPartition.partition,
    acks,
    batches: batchesOf(exchange.decoded, 'request', sentPartition),
    errorCode: result?.errorCode ?? null,
    baseOffset: result?.offset ?? -1,
    logStartOffset: result?.logStartOffset ?? -1,
    appendTime: result?.logAppendTimeMs ?? null,
    recordsEntry: sentPartition.records,
  };
}

function countProduced(context: ProduceContext, clientTraffic: StoredTraffic, event: ProducedPartition): void {
  const { exchange, model, withVolumes, transactionalId, tracksLossesAndNames, connection } = context;
  const { traffic, errors } = context.counts;
  const { batches, errorCode } = event;
  const log = traffic.ensureLog(event);

  if (withVolumes) {
    const isSentAgain = traffic.recordProduce(clientTraffic, log, event);
    if (isSentAgain) errors.recordResentRecords(event.request, event.topic, batches.records);
  }

  if (tracksLossesAndNames) {
    // If a consumer fetches the same batch, that may show which topic name belongs to which topic id.
    const isSample = errorCode === 0 && batches.count > 0 && isSampled(clientTraffic.batches, batches.checksum);
    if (isSample) model.topics.batchNames.recordBatch(event, event.isId, event.baseOffset, batches.checksum);
  }

  const isAnswered = errorCode !== null;
  if (isAnswered && connection !== null && log !== null) model.losses.recordProduceResult(log, event, connection);

  if (transactionalId) {
    const isV2 = exchange.decoded.exchange.apiVersion >= TRANSACTIONS_V2;
    model.transactions.recordProduce(traffic, clientTraffic, event, transactionalId, isV2);
  }
}

/** Returns a lookup of a response's partitions, which may be listed in any order. */
function resultLookup({ topics }: Outline): (topic: string, partition: number) => PartitionOutline | undefined {
  const onlyTopic = topics.length === 1 ? topics[0] : undefined;
  if (onlyTopic !== undefined && onlyTopic.partitions.length <= MAX_LINEAR_SEARCH) {
    return (topic, partition) => {
      if (topic !== onlyTopic.topic) return undefined;
      return onlyTopic.partitions.find((result) => result.partition === partition);
    };
  }

  const results = new ByPartition<PartitionOutline>();
  for (const { topic, partitions } of topics) {
    for (const result of partitions) results.set(topic, result.partition, result);
  }
  return (topic, partition) => results.get(topic, partition);
}
