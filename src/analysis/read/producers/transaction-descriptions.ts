import type { Handler } from '../handler.ts';

/** The responses that admin clients get about transactions. */
export const transactionDescriptions: Handler = {
  DescribeProducers({ request, responseBody }, { transactionDescriptions: descriptions }) {
    for (const { name: topic, partitions } of responseBody?.topics ?? []) {
      for (const { partitionIndex: partition, activeProducers } of partitions) {
        for (const { producerId, currentTxnStartOffset: offset } of activeProducers)
          if (offset >= 0) descriptions.recordStart(request.server, { topic, partition, offset }, producerId);
      }
    }
  },

  ListTransactions({ request, responseBody }, { transactionDescriptions: descriptions }) {
    for (const { producerId, transactionalId } of responseBody?.transactionStates ?? [])
      descriptions.transactionalIds.set(request.server, producerId, transactionalId);
  },

  DescribeTransactions({ request, responseBody }, { transactionDescriptions: descriptions }) {
    for (const { errorCode, producerId, transactionalId, transactionTimeoutMs, topics } of responseBody?.transactionStates ?? []) {
      if (errorCode !== 0) continue;

      descriptions.transactionalIds.set(request.server, producerId, transactionalId);
      descriptions.latest.set(request.server, transactionalId, {
        request,
        timeoutMillis: transactionTimeoutMs,
        // The response is valid only during this call.
        topics: topics.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })),
      });
    }
  },
};
