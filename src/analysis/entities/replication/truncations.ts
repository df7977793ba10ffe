// A "leadership" is what one broker appended to a partition while it was the leader, at the offsets `[from, to)`. This file finds the
// leaderships whose last offsets are no longer in the log.
//
// For example, broker 1 acknowledged the offsets 0 to 99, and then broker 2 acknowledged a new batch at offset 90. The second leadership is
// a "successor" of the first, and shows a truncation at 90. A leadership consists of "ranges": single batches, or several that were merged
// to save memory. A "history" has all leaderships of one partition.
//
// A later leader may also report that the leadership's epoch ends at offset 90. That shows a truncation too, whose `successor` is null.

import { groupBy } from '../../../base/collections.ts';
import { compareTimes, isAfter } from '../../../request/instants.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Leadership, LogHistory } from '../../model/replication/leadership.ts';
import { mayBeSameTopic, NEARBY_LEADERSHIPS } from '../../model/replication/leadership.ts';
import type { BatchRange } from '../../model/replication/offset-ranges.ts';
import { type Partition, topicAt } from '../topics/topics.ts';
import { isSameLog } from './same-log.ts';
import { evidenceOfTruncation, type TruncationEvidence } from './truncation-evidence.ts';

export interface Truncation extends TruncationEvidence {
  /** One successor can truncate several leaderships, and this is the latest. Without a successor, it is the truncated leadership. */
  readonly lastTruncated: Leadership;
}

export interface TruncatedLeadership {
  readonly partition: Partition;
  readonly leadership: Leadership;
  /**
   * First the reported end of its epoch, then the truncations by its successors in order. A record was removed by the first of them that
   * is at or below its offset.
   */
  readonly truncations: readonly Truncation[];
  /** The leaderships in which a retry may have written its records again, itself included. */
  readonly nearbyLeaderships: readonly Leadership[];
}

export const truncatedLeaderships = memoized((model) => joinedHistories(model).flatMap((history) => truncatedIn(model, history)));

/** One history for each partition. The model has two if producers gave the topic by name and by id before a response related the two. */
function joinedHistories({ losses, topics }: Model): LogHistory[] {
  const keyOf = ({ topic, partition, leaderships }: LogHistory) => {
    const server = leaderships[0]?.firstRequest.server;
    const topicKey = topics.key(topics.name(topic), server);
    return `${partition} ${topicKey}`;
  };
  const byStart = (one: Leadership, other: Leadership) => compareTimes(one.firstRequest.sentAt, other.firstRequest.sentAt);

  const historiesByPartition = groupBy(losses.histories, keyOf);
  return Array.from(historiesByPartition.values(), (histories) => {
    if (histories.length === 1) return histories[0];
    return { ...histories[0], leaderships: histories.flatMap(({ leaderships }) => leaderships).sort(byStart) };
  });
}

function truncatedIn(model: Model, history: LogHistory): TruncatedLeadership[] {
  const candidates = history.leaderships.flatMap((leadership, index) => {
    // Without a captured Produce, nothing shows that its records were acknowledged.
    if (leadership.isKnownFromFetches) return [];

    const nearby = leadershipsAround(history, index).filter(({ topicId }) => mayBeSameTopic(topicId, leadership.topicId));
    const evidence = evidenceOfTruncation(leadership, nearby);
    return evidence.length === 0 ? [] : [{ leadership, nearby, evidence }];
  });

  // The candidates are in order of time, so a later one overwrites an earlier one.
  const lastTruncatedBySuccessor = new Map<Leadership, Leadership>();
  for (const { leadership, evidence } of candidates) {
    for (const { successor } of evidence) if (successor !== null) lastTruncatedBySuccessor.set(successor, leadership);
  }

  return candidates.map(({ leadership, nearby, evidence }) => {
    const partition = topicAt(model, history.topic, leadership.firstRequest.server).partition(history.partition);
    const truncations = evidence
      .filter((each) => isSameLog(model, partition, leadership, each))
      .map((each) => {
        const lastTruncated = each.successor && lastTruncatedBySuccessor.get(each.successor);
        return { ...each, lastTruncated: lastTruncated ?? leadership };
      });
    return { partition, leadership, truncations, nearbyLeaderships: nearby };
  });
}

function leadershipsAround({ leaderships }: LogHistory, index: number): Leadership[] {
  return leaderships.slice(Math.max(0, index - NEARBY_LEADERSHIPS), index + NEARBY_LEADERSHIPS + 1);
}

/** Whether a truncation removed some of a range. `proof` is the exchange that showed the truncation. */
export function isCutOff(range: BatchRange, { offset, proof, successor }: Truncation): boolean {
  // The range's broker may have become the leader again after the truncation, and appended the range to the successor's log.
  const isBeyondSuccessor = successor !== null && range.from >= successor.to;
  if (isBeyondSuccessor && isAfter(range.request.sentAt, proof.answeredAt)) return false;

  return range.to > offset;
}

/**
 * The first offset of a range that a truncation removed. A log keeps only whole batches (`LogSegment.truncateTo`), so a single batch at 100
 * to 109 that is cut at 104 is gone from 100. In a merged range the bounds of the batches are unknown, so the result is 104.
 */
export function firstCutOffset({ from, checksum }: BatchRange, truncatedAt: number): number {
  const isSingleBatch = checksum !== null;
  return isSingleBatch ? from : Math.max(from, truncatedAt);
}
