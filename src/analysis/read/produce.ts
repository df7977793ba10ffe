import type { Outline, PartitionOutline, TopicOutline } from '../../protocol/decode/outline.ts';
import { isSampled } from '../model/batch-names.ts';
import type { CountingStores } from '../model/counts.ts';
import type { Model } from '../model/model.ts';
import type { Handler, PartitionHandler, ReadExchange } from './handler.ts';
import { ByPartition, batchesOf, lacksPartitions, latencyNanos, reportProblem } from './partitions.ts';

/** Up to this many partitions, a linear search is faster than building an index. */
const MAX_LINEAR_SEARCH = 16;
/** Only producers with transactions v2 send this version of Produce in a transaction (KIP-890). */
const TRANSACTIONS_V2 = 12;

/** Reads which clients write which records. A truncated request is counted as far as its batch headers were captured. */
export const produces: Handler = {
  Produce: (exchange, model, counts, others) => readProduce(exchange, model, true, counts, others),
  closed: (connection, closing, _connectionState, { losses }) => losses.closed(connection, closing),
};

/** Reads the delays, skewed timestamps and duplicates of producers, from the partitions that {@link produces} passes on. */
export const producerBatches: Handler = {
  partitions: {
    produced(event, { connectionState, responseOutline }, { producers }) {
      producers.sent(connectionState.connection.stream, event, responseOutline?.throttleTimeMs);
    },
  },
};

/** If `withVolumes` is false, this only tracks transactions, and skips the traffic totals, losses and inference of topic names. */
export function readProduce(
  exchange: ReadExchange<'Produce'>,
  model: Model,
  withVolumes: boolean,
  counts: CountingStores = model,
  others?: PartitionHandler,
): void {
  const { request, decoded, connectionState, requestOutline, responseOutline } = exchange;
  const { topics, transactions } = model;
  const { traffic, errors } = counts;
  if (requestOutline === null || requestOutline.acks === null) return;
  const { acks, transactionalId } = requestOutline;
  const results = responseOutline && resultsOf(responseOutline);
  const connection = withVolumes && counts === model ? model.losses.requested(connectionState.connection, request) : null;
  for (let i = 0; i < requestOutline.topics.length; i++) {
    const sent = requestOutline.topics[i] as TopicOutline;
    const { topic, isId } = sent;
    const flow = topic && traffic.requested(request, 'producer', topic, isId, latencyNanos(decoded));
    if (!flow) continue;
    if (lacksPartitions(sent)) flow.uncounted++;
    for (let k = 0; k < sent.partitions.length; k++) {
      const data = sent.partitions[k] as PartitionOutline;
      const { partition, records: recordsEntry } = data;
      const result = results?.(topic, partition);
      const errorCode = result?.errorCode ?? null;
      const batches = batchesOf(decoded, 'request', data);
      reportProblem(decoded, 'request', partition, batches);
      const baseOffset = result?.offset ?? -1;
      const logStartOffset = result?.logStartOffset ?? -1;
      const event = { request, topic, isId, partition, acks, batches, errorCode, baseOffset, logStartOffset, recordsEntry };
      const log = traffic.ensureLog(event);
      if (withVolumes && traffic.produced(flow, log, event, result?.logAppendTimeMs ?? null))
        errors.sentAgain(request, topic, batches.records);
      if (connection !== null) {
        if (errorCode === 0 && batches.count > 0 && isSampled(flow.batches, batches.checksum))
          topics.batchNames.seen(event, isId, baseOffset, batches.checksum);
        if (log !== null && errorCode !== null) model.losses.produced(log, event, connection);
      }
      if (transactionalId) transactions.produced(traffic, flow, event, transactionalId, decoded.exchange.apiVersion >= TRANSACTIONS_V2);
      others?.produced?.(event, exchange, model);
    }
  }
}

/** Returns a lookup of a response's partitions, which may be listed in any order. */
function resultsOf({ topics }: Outline): (topic: string, partition: number) => PartitionOutline | undefined {
  const only = topics.length === 1 ? topics[0] : undefined;
  if (only !== undefined && only.partitions.length <= MAX_LINEAR_SEARCH)
    return (topic, partition) => (topic === only.topic ? only.partitions.find((each) => each.partition === partition) : undefined);
  const results = new ByPartition<PartitionOutline>();
  for (const { topic, partitions } of topics) for (const each of partitions) results.set(topic, each.partition, each);
  return (topic, partition) => results.get(topic, partition);
}
