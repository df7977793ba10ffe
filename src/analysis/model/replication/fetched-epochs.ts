import type { BatchHeaders } from '../../../protocol/decode/records/batch-headers.ts';
import type { Fetched } from '../traffic/traffic-events.ts';
import { Leadership, type LogHistory, mayBeSameTopic, NEARBY_LEADERSHIPS } from './leadership.ts';
import type { LeadershipStore } from './leadership-store.ts';
import { fetchedRange } from './offset-ranges.ts';
import type { PartitionLookup } from './partition-lookup.ts';

/** The first batches of each epoch that are kept from Fetch responses. Retries, and the records that replace lost ones, are among them. */
const BATCHES_PER_EPOCH = 128;

/**
 * Keeps the first batches of each leader epoch in Fetch responses, as a {@link Leadership} with the offsets `[from, to)`. They show what a
 * new leader has at the offsets that a former leader acknowledged, and so whether records were lost.
 *
 * A log's history thus has two kinds of leaderships: those added here (`isKnownFromFetches`), and those of acknowledged Produce requests.
 */
export class FetchedEpochs {
  readonly #lookup: PartitionLookup;
  readonly #store: LeadershipStore;

  constructor(lookup: PartitionLookup, store: LeadershipStore) {
    this.#lookup = lookup;
    this.#store = store;
  }

  /** Whether a response's batches are worth recording: the partition had another leader before, and too few of this epoch are kept. */
  needsBatches({ leaderships }: LogHistory, event: Fetched): boolean {
    let hasFormerLeader = false;
    for (let i = Math.max(0, leaderships.length - NEARBY_LEADERSHIPS); i < leaderships.length; i++) {
      const leadership = leaderships[i] as Leadership;
      if (this.#hasEnoughOfEpoch(leadership, event)) return false;
      if (isFormerLeader(leadership, event)) hasFormerLeader = true;
    }
    return hasFormerLeader;
  }

  #hasEnoughOfEpoch(leadership: Leadership, event: Fetched): boolean {
    const { leaderEpoch, firstOffset } = event.batches;
    if (!leadership.isKnownFromFetches || leadership.epoch !== leaderEpoch) return false;

    const startsBeforeKeptBatches = firstOffset < leadership.from;
    if (startsBeforeKeptBatches || hasRoom(leadership)) return false;
    return mayBeSameTopic(leadership.topicId, this.#lookup.topicIdOf(event));
  }

  /** `header` is a cursor over the response's batches, in order of offset. */
  record(history: LogHistory, event: Fetched, header: BatchHeaders): void {
    const topicId = this.#lookup.topicIdOf(event);
    while (header.next()) {
      // A batch of epoch 0 can't have replaced lost records: it is from a topic's first leader, or from a server that has no leaders.
      if (header.leaderEpoch <= 0) continue;

      // Stop at the high watermark unless Metadata lists this server as the leader. A former leader may yet discard uncommitted batches.
      const isUncommitted = header.lastOffset >= event.highWatermark;
      if (isUncommitted && !this.#lookup.isFromListedLeader(event)) return;

      this.#recordBatch(history, event, header, topicId);
    }
  }

  #recordBatch(history: LogHistory, event: Fetched, header: BatchHeaders, topicId: string | null): void {
    const epoch = header.leaderEpoch;
    const leadership = history.leaderships
      .slice(-NEARBY_LEADERSHIPS)
      .find((each) => each.isKnownFromFetches && each.epoch === epoch && mayBeSameTopic(each.topicId, topicId));
    if (leadership === undefined) {
      // `listedEpoch` normally comes from Metadata, but a fetched batch states its own epoch.
      const listedEpoch = epoch;
      this.#store.insert(history, new Leadership(fetchedRange(event, header), topicId, epoch, listedEpoch));
      return;
    }

    // The aim is to keep the epoch's first batches, so the limit applies only to later ones.
    const isEarlier = header.lastOffset < leadership.from;
    const isLater = header.baseOffset >= leadership.to;
    if (isEarlier || (isLater && hasRoom(leadership))) this.#store.addRange(leadership, fetchedRange(event, header));
  }
}

function hasRoom({ batchCount }: Leadership): boolean {
  return batchCount < BATCHES_PER_EPOCH;
}

function isFormerLeader({ isKnownFromFetches, epoch, firstRequest }: Leadership, { request, batches }: Fetched): boolean {
  return !isKnownFromFetches && epoch < batches.leaderEpoch && firstRequest.server !== request.server;
}
