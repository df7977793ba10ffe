import { isOlderThanKnown } from '../../../request/instants.ts';
import type { Sighting } from './topic-ids.ts';

/** The partition count of a topic in one response. */
export interface ListedCount {
  readonly count: number;
  /** Null before Metadata version 10 (KIP-516). */
  readonly topicId: string | null;
  /** The leader epoch of partition 0; -1 before Metadata version 7. */
  readonly leaderEpoch: number;
  readonly request: Sighting;
}

/** The last response with a topic's old partition count, and the first one with a higher count. */
export interface CountIncrease {
  readonly topic: string;
  readonly from: ListedCount;
  readonly to: ListedCount;
}

/** Whether two responses both have a topic id, and the same one. */
export function hasSameId(one: ListedCount, other: ListedCount): boolean {
  return one.topicId !== null && one.topicId === other.topicId;
}

type CountVerdict =
  /** Partitions were added to the topic. */
  | 'increased'
  /** The count is valid, but shows no added partitions. For example, it is unchanged, or it is that of a new topic. */
  | 'current'
  /** The count is from a broker whose metadata lags. */
  | 'stale'
  /** The count is lower, and is either from a broker whose metadata lags or of a new topic. */
  | 'maybe-stale';

/**
 * How a response relates to the highest count known so far. A topic never loses partitions, so a lower count is from a broker whose
 * metadata lags, or of a new topic with the same name. Without topic ids, the capture may not show which.
 */
export function compareCounts(highest: ListedCount, listed: ListedCount): CountVerdict {
  const isSameTopic = hasSameId(highest, listed);
  const isNewTopic = !isSameTopic && highest.topicId !== null && listed.topicId !== null;
  // A gap in a TCP stream delays decoding, so `listed` may be the older of the two responses.
  const isOlderResponse = isOlderThanKnown(listed.request.answeredAt, highest.request.answeredAt);
  if (listed.count === highest.count || isNewTopic) return 'current';

  if (listed.count < highest.count) {
    if (isSameTopic || isOlderResponse) return 'stale';
    // One broker's metadata never goes back, so its lower count must be that of a new topic.
    return listed.request.server === highest.request.server ? 'current' : 'maybe-stale';
  }

  // A lower leader epoch suggests a new topic, which was created with more partitions.
  const hasEpochStartedOver = listed.leaderEpoch >= 0 && listed.leaderEpoch < highest.leaderEpoch;
  return hasEpochStartedOver || isOlderResponse ? 'current' : 'increased';
}
