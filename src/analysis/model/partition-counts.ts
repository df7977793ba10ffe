import { isAfter } from '../../request/instants.ts';
import type { Sighting } from './topic-ids.ts';

/** The partition count of a topic in one response. */
export interface ListedCount {
  readonly count: number;
  /** Null before Metadata version 10 (KIP-516). */
  readonly topicId: string | null;
  /** Of partition 0; -1 before Metadata version 7. */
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

/**
 * How a response relates to the highest count known so far. A topic never loses partitions, so a lower count is from a broker whose
 * metadata lags, or of a new topic with the same name. Without topic ids, the capture may not show which.
 */
export function compareCounts(known: ListedCount, listed: ListedCount): 'increased' | 'current' | 'stale' | 'maybe-stale' {
  const isSameTopic = hasSameId(known, listed);
  if (listed.count === known.count || (!isSameTopic && known.topicId !== null && listed.topicId !== null)) return 'current';
  if (listed.count < known.count) {
    if (isSameTopic) return 'stale';
    // One broker's metadata never goes back.
    return listed.request.server === known.request.server ? 'current' : 'maybe-stale';
  }
  const hasEpochStartedOver = listed.leaderEpoch >= 0 && listed.leaderEpoch < known.leaderEpoch;
  // An exchange that follows a gap in the TCP stream is reported late.
  const isLate = isAfter(known.request.answeredAt, listed.request.answeredAt);
  return hasEpochStartedOver || isLate ? 'current' : 'increased';
}
