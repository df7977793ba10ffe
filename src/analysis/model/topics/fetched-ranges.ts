import type { Instant } from '../../../contract/time.ts';
import { MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { StoredTraffic } from '../traffic/traffic-entries.ts';
import type { Fetched } from '../traffic/traffic-events.ts';

/** The most partitions kept for one client and topic. A match in one partition is enough to name the topic. */
const SAMPLED_PARTITIONS = 8;

/** The first offset that a consumer got from a partition, and the offset after the last one. */
interface FetchedRange {
  readonly partition: number;
  /** When the first records arrived. */
  readonly since: Instant | null;
  from: number;
  to: number;
}

/**
 * A sample of the offsets that consumers got from topics that are known only by id. A commit of the same offsets may give the topic by
 * name, so offset-names.ts compares the two to infer the name.
 */
export class FetchedRanges {
  readonly #byClientTopic = new Map<StoredTraffic, FetchedRange[]>();
  #rangeCount = 0;

  /** Extends the range of the partition, or adds one if there is room. */
  recordFetch(clientTraffic: StoredTraffic, { request, partition, batches: { firstOffset: from, nextOffset: to } }: Fetched): void {
    const ranges = this.of(clientTraffic);
    for (let i = 0; i < ranges.length; i++) {
      const range = ranges[i] as FetchedRange;
      if (range.partition !== partition) continue;
      range.from = Math.min(range.from, from);
      range.to = Math.max(range.to, to);
      return;
    }

    if (ranges.length === SAMPLED_PARTITIONS || this.#rangeCount === MAX_TOPIC_NAMES) return;
    this.#byClientTopic.set(clientTraffic, [...ranges, { partition, since: request.answeredAt, from, to }]);
    this.#rangeCount++;
  }

  of(clientTraffic: StoredTraffic): readonly FetchedRange[] {
    return this.#byClientTopic.get(clientTraffic) ?? [];
  }
}
