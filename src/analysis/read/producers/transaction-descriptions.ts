import { TRANSACTIONAL_ID_NOT_FOUND } from '../../../protocol/schema/error-codes.ts';
import type { Bodies } from '../../../protocol/schema/generated/bodies.ts';
import type { Handler } from '../handler.ts';

/** The responses that admin clients get about transactions. Their arrays are valid only during a call, so they are copied. */
export const transactionDescriptions: Handler = {
  DescribeProducers({ request, responseBody }, { transactionDescriptions: descriptions }) {
    for (const { name: topic, partitions } of responseBody?.topics ?? []) {
      for (const { partitionIndex: partition, activeProducers } of partitions) {
        for (const { producerId, currentTxnStartOffset: offset } of activeProducers)
          if (offset >= 0) descriptions.recordStart(request.server, { topic, partition, offset }, producerId);
      }
    }
  },

  ListTransactions({ request, requestBody, responseBody }, { transactionDescriptions: descriptions }) {
    if (responseBody?.errorCode !== 0) return;

    const listedIds = new Set<number>();
    for (const { producerId, transactionalId } of responseBody.transactionStates) {
      descriptions.transactionalIds.set(request.server, producerId, transactionalId);
      listedIds.add(producerId);
    }

    if (requestBody !== null && filtersOnlyProducerIds(requestBody))
      descriptions.recordListing({ request, askedIds: [...requestBody.producerIdFilters], listedIds });
  },

  DescribeTransactions({ request, responseBody }, { transactionDescriptions: descriptions }) {
    for (const { errorCode, producerId, transactionalId, transactionTimeoutMs, topics } of responseBody?.transactionStates ?? []) {
      if (errorCode === TRANSACTIONAL_ID_NOT_FOUND)
        descriptions.recordDescription(transactionalId, { request, timeoutMillis: null, topics: [] });
      if (errorCode !== 0) continue;

      descriptions.transactionalIds.set(request.server, producerId, transactionalId);
      descriptions.recordDescription(transactionalId, {
        request,
        timeoutMillis: transactionTimeoutMs,
        topics: topics.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })),
      });
    }
  },
};

function filtersOnlyProducerIds({ stateFilters, durationFilter = -1, transactionalIdPattern }: Bodies['ListTransactionsRequest']): boolean {
  return stateFilters.length === 0 && durationFilter < 0 && !transactionalIdPattern;
}
