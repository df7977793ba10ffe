// A "leadership" is what one broker appended to a partition while it was the leader: `ranges` of batches at the offsets `[from, to)`. A
// "successor" is a later leadership. Three things show that the last offsets of a leadership were truncated:
//
// - A later leader said that the epoch ends below them.
// - A successor appended below them.
// - A successor has other records at one of them.

import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Leadership, showsTruncation } from '../../model/replication/leadership.ts';
import { type BatchRange, isInConflict, isSentAfterResponse } from '../../model/replication/offset-ranges.ts';

/** The log went on from `offset` without the records that a leadership had there. */
export interface TruncationEvidence {
  readonly offset: number;
  /** The exchange that shows it. */
  readonly proof: RequestInfo;
  /** The later leadership whose records show the truncation; null if a leader reported the end of the epoch. */
  readonly successor: Leadership | null;
}

/** `neighbours` are the leaderships around `leadership` in the partition's history. */
export function evidenceOfTruncation(leadership: Leadership, neighbours: readonly Leadership[]): TruncationEvidence[] {
  const startingBelowEnd = neighbours.filter(({ from }) => from < leadership.to);
  const successors = startingBelowEnd.filter((each) => isLater(each, leadership));
  const evidenceOfSuccessors = successors.flatMap((each) => [firstAppendBelowEnd(leadership, each), firstOverwrite(leadership, each)]);
  return [reportedEpochEnd(leadership), ...evidenceOfSuccessors].filter((each) => each !== null);
}

/**
 * Whether `one` came after `other`. Responses alone don't show that: a broker that was frozen or cut off goes on acknowledging with acks=1
 * until it learns of its successor.
 */
export function isLater(one: Leadership, other: Leadership): boolean {
  // Record timestamps are checked first, because they hold even if the clocks of two captures could not be aligned.
  const hasOnlyOlderRecords = one.maxTimestamp < other.minTimestamp;
  if (hasOnlyOlderRecords) return false;
  if (canOrderByEpoch(one, other)) return one.epoch > other.epoch;

  const beganLater = isAfter(one.firstRequest.sentAt, other.firstRequest.sentAt);
  const endedLater = isAfter(one.lastRequest.sentAt, other.lastRequest.sentAt);
  return beganLater && endedLater;
}

function canOrderByEpoch(one: Leadership, other: Leadership): boolean {
  const areEpochsKnown = one.epoch >= 0 && other.epoch >= 0;
  if (!areEpochsKnown || one.epoch === other.epoch) return false;

  // Fetched batches state their epoch.
  if (one.isKnownFromFetches) return true;

  // A Produce response has no epoch, so the assumed epoch may be too low. At a single server, the order of the writes is more reliable.
  return one.firstRequest.server !== other.firstRequest.server;
}

function reportedEpochEnd({ truncation }: Leadership): TruncationEvidence | null {
  return truncation === null ? null : { offset: truncation.endOffset, proof: truncation.request, successor: null };
}

/** The lowest offset at which the successor appended below the end of a leadership. */
function firstAppendBelowEnd(leadership: Leadership, successor: Leadership): TruncationEvidence | null {
  // A write that was sent before the old leader acknowledged its highest offset may have a lower offset without any truncation.
  if (!isSentAfterResponse(successor.firstRequest, leadership.highestOffsetRequest)) return null;

  const ranges = successor.ranges.toSorted(byOffset);
  const provingRange = ranges.find((range) => showsTruncation(range, leadership));
  if (provingRange === undefined) return null;

  // The truncation reaches down to the successor's lowest append, which may be below the range that proves it.
  const lowerRanges = ranges.slice(0, ranges.indexOf(provingRange));
  const lowestAppend = lowerRanges.find(wasCertainlyAppended) ?? provingRange;
  return { offset: lowestAppend.from, proof: lowestAppend.request, successor };
}

/** False for an idempotent batch: it may be a retry, which only gets the offset of its original. */
function wasCertainlyAppended({ producerId }: BatchRange): boolean {
  return producerId < 0;
}

/** The lowest offset at which the successor has other records than a leadership. */
function firstOverwrite(leadership: Leadership, successor: Leadership): TruncationEvidence | null {
  const oldRanges = leadership.ranges.filter(({ to }) => to > successor.from).sort(byOffset);
  const newRanges = successor.ranges.filter(({ from }) => from < leadership.to);
  const isOfLaterEpoch = leadership.epoch >= 0 && successor.epoch > leadership.epoch;

  for (const oldRange of oldRanges) {
    const newRange = newRanges.find((each) => isInConflict(oldRange, each, isOfLaterEpoch));
    if (newRange !== undefined) return { offset: Math.max(oldRange.from, newRange.from), proof: newRange.request, successor };
  }
  return null;
}

function byOffset(one: BatchRange, other: BatchRange): number {
  return one.from - other.from;
}
