import { countsForModel } from '../counts-for-model.ts';
import type { Handler } from '../handler.ts';
import { readOffsetForLeaderEpoch } from '../replication/epoch-ends.ts';
import { NO_WATERMARKS } from '../traffic/partitions.ts';
import { readFetch } from './fetch-exchange.ts';
import { readListOffsets } from './list-offsets.ts';
import { readShareFetch } from './share-groups/share-fetch.ts';

/**
 * Reads which clients fetch which records, and the end offsets of logs. In a fetch session, requests and responses name only the partitions
 * that changed (KIP-227).
 */
export const fetches: Handler = {
  Fetch: (exchange, model, _counts, partitionHandler) => readFetch(exchange, model, 'positions', partitionHandler),
  closed: ({ stream }, _closing, _connectionState, { fetchers }) => fetchers.recordClose(stream),
  ShareFetch: (exchange, model, counts = model) => readShareFetch(exchange, counts),
  ListOffsets: (exchange, model, counts = model) => readListOffsets(exchange, model, counts),

  OffsetForLeaderEpoch(exchange, model, counts = model) {
    if (countsForModel(counts, model)) readOffsetForLeaderEpoch(exchange, model);
  },

  DeleteRecords({ request, responseBody }, model, counts = model) {
    for (const { name: topic, partitions } of responseBody?.topics ?? [])
      for (const { partitionIndex: partition, errorCode, lowWatermark } of partitions)
        if (errorCode === 0) counts.traffic.recordWatermarks({ request, topic, partition, ...NO_WATERMARKS, logStartOffset: lowWatermark });
  },
};

/** Like {@link fetches}, but without sessions and positions. It can also count for the user's filter (`filter-counter.ts`). */
export const fetchedVolumes: Handler = {
  ...fetches,
  Fetch(exchange, model, counts) {
    const noPartitionHandler = undefined;
    readFetch(exchange, model, 'volumes', noPartitionHandler, counts);
  },
};
