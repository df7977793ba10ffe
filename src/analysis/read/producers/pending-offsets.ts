import { UNSTABLE_OFFSET_COMMIT } from '../../../protocol/schema/error-codes.ts';
import { fetchedOffsets, topicOf } from '../consumers/commits.ts';
import type { Handler } from '../handler.ts';

/** The offsets in open transactions, and the consumers that wait for them. The handler `transactions` must see each exchange first. */
export const pendingOffsets: Handler = {
  TxnOffsetCommit({ request, requestBody, responseBody }, model) {
    if (requestBody === null || responseBody === null) return;

    const transaction = model.transactions.namedBy(request, requestBody);
    if (transaction === undefined) return;

    const { groupId: group, memberId = null } = requestBody;
    for (const responseTopic of responseBody.topics) {
      const topic = topicOf(responseTopic);
      for (const { partitionIndex: partition, errorCode } of responseTopic.partitions)
        if (errorCode === 0) model.pendingOffsets.recordCommit({ request, group, topic, partition }, memberId, transaction);
    }
  },

  OffsetFetch(exchange, model) {
    for (const refusal of fetchedOffsets(exchange, UNSTABLE_OFFSET_COMMIT)) {
      const name = model.topics.name(refusal.topic);
      model.pendingOffsets.recordRefusal(refusal, [name, model.topics.id(name, refusal.request.server) ?? refusal.topic]);
    }
  },
};
