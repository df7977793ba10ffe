import { partialViewOf } from '../../decode/views.ts';
import { ByPartition, batchesOf, lacksPartitions, latencyNanos, reportProblem } from './partitions.ts';
import type { Reader } from './reader.ts';

/** Who writes what. A request that is cut counts as far as its batch headers go. */
export const produces: Reader = {
  Produce({ origin, decoded, session }, { traffic, producers }) {
    if (decoded.request === null) return;
    const { acks, transactionalId, topicData = [] } = partialViewOf<'ProduceRequest'>(decoded.request);
    if (acks === undefined) return;
    const results = new ByPartition<{ readonly errorCode?: number; readonly baseOffset?: number }>();
    const response = decoded.response && partialViewOf<'ProduceResponse'>(decoded.response);
    for (const { name, topicId, partitionResponses = [] } of response?.responses ?? [])
      for (const result of partitionResponses) results.set(name ?? topicId ?? '', result.index ?? -1, result);

    for (const { name, topicId, partitionData = [] } of topicData) {
      const topic = name ?? topicId;
      const flow = topic && traffic.requested(origin, 'producer', topic, name === undefined, latencyNanos(decoded));
      if (!flow) continue;
      if (lacksPartitions(decoded.request, partitionData)) flow.uncounted++;
      for (const data of partitionData) {
        const partition = data.index;
        if (partition === undefined) continue;
        const { errorCode = null, baseOffset = -1 } = results.get(topic, partition) ?? {};
        const batches = batchesOf(decoded, 'request', data);
        reportProblem(decoded, 'request', partition, batches);
        const event = { origin, topic, partition, acks, batches, errorCode, baseOffset };
        traffic.produced(flow, event);
        if (errorCode === 0) producers.acknowledged(session.connection.stream, event, transactionalId, response?.throttleTimeMs);
      }
    }
  },
};
