import { groupBy, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Group } from '../../entities/groups.ts';
import { isGone, memberships, membersOf } from '../../entities/memberships.ts';
import { type CommittedOffset, offsetsByGroup } from '../../entities/offsets.ts';
import type { Member } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { wouldShowAllMembers } from './commit-coverage.ts';
import { isMuchShorter, lengthOf, movedAt, type SecondsSpan, STALL_FACTOR, showsUsualInterval, workedOnBacklog } from './commit-rhythm.ts';
import { offsetsByConsumer, ownerOf } from './consumers.ts';
import {
  currentStall,
  isGroupFetching,
  mayStillBeStalled,
  type PartitionStall,
  pastStall,
  pastWaits,
  type StalledConsumer,
  type StalledGroup,
} from './partition-stalls.ts';
import { longestUsualWait } from './usual-wait.ts';
import { countWaitingRecords } from './waiting-records.ts';

// Finds consumers whose committed offsets did not advance although records were waiting. Times are seconds since 1970.
//
// A consumer is stalled in a topic if at least MIN_RECORDS waited, for at least MIN_STALL_SECONDS and more than STALL_FACTOR times as long
// as records usually do. partition-stalls.ts judges each partition, and this file combines the partitions of a consumer.

export const MIN_RECORDS = 5;

/** The stalled partitions of one topic at one consumer. The times are those of the longest stall. */
export interface CommitStall extends PartitionStall {
  readonly group: Group;
  readonly committedOffsets: readonly CommittedOffset[];
  readonly owner: Member | null;
  readonly records: number;
  /** The longest time that records waited outside this stall; null if the capture has too few commits to tell. */
  readonly usualSeconds: number | null;
  readonly isFetching: boolean;
  /** Whether some of the partitions were stalled for much less time than the longest. */
  readonly hasShorter: boolean;
  /** For a stall that is over, the number of other stalls in the same partition that are over too. Otherwise 0. */
  readonly otherStalls: number;
}

export function* stallsOf(model: Model): Generator<CommitStall> {
  for (const groupOffsets of offsetsByGroup(model).values()) yield* stallsOfGroup(model, groupOffsets);
}

function* stallsOfGroup(model: Model, groupOffsets: NonEmpty<CommittedOffset>): Generator<CommitStall> {
  const overdueOffsets = new Set(groupOffsets.filter((offset) => mayStillBeStalled(model, offset)));
  if (overdueOffsets.size === 0 && !groupOffsets.some((offset) => pastStall(model, offset))) return;

  const group = stateOfGroup(model, groupOffsets);
  for (const [memberOrEndpoint, consumerOffsets] of offsetsByConsumer(model, groupOffsets)) {
    const owner = ownerOf(model, consumerOffsets[0]);
    // Offsets without a known consumer may belong to any member, so the progress of the whole group counts for them.
    const progress = progressOf(memberOrEndpoint === undefined ? groupOffsets : consumerOffsets);
    const consumer = { group, owner, ...progress };

    for (const topicOffsets of groupBy(consumerOffsets, ({ topic }) => topic).values()) {
      const overdueInTopic = topicOffsets.filter((offset) => overdueOffsets.has(offset));
      const currentStalls = overdueInTopic.flatMap((offset) => currentStall(model, offset, consumer) ?? []);
      const pastStalls = topicOffsets.flatMap((offset) => pastStall(model, offset) ?? []);

      for (const stalls of groupBy([...currentStalls, ...pastStalls], ({ state }) => state).values()) {
        const stall = combineStalls(model, stalls, owner, topicOffsets);
        if (stall !== null) yield stall;
      }
    }
  }
}

function stateOfGroup(model: Model, offsets: NonEmpty<CommittedOffset>): StalledGroup {
  const { group } = offsets[0];
  const members = membersOf(model, group);
  const isEmpty = members.every((member) => isGone(model, member));
  const hasUnknownAssignment = members.some(mayHaveUnknownPartitions);
  const committedTopics = new Set(offsets.filter(({ commits }) => commits > 0).map(({ topic }) => topic));

  return {
    isEmpty,
    isCertainlyEmpty: isEmpty && wouldShowAllMembers(model, offsets),
    rebalancedAt: secondsAt(memberships(model).get(group)?.rebalances?.last),
    // A member with an unknown assignment may read any topic for which the group commits, or any topic at all if no commit was captured.
    mayRead: (topic) => hasUnknownAssignment && (committedTopics.size === 0 || committedTopics.has(topic)),
  };
}

/** Whether a member got its assignment before the capture, and stayed long enough for a stall. */
function mayHaveUnknownPartitions({ isNew, assignment, firstRequest, lastRequest }: Member): boolean {
  const presentSeconds = secondsOf(lastRequest.answeredAt) - secondsOf(firstRequest.sentAt);
  return !isNew && assignment === null && presentSeconds >= MIN_STALL_SECONDS;
}

function progressOf(offsets: readonly CommittedOffset[]): Pick<StalledConsumer, 'advancedAt' | 'newestWrittenAt'> {
  const movedOffsets = offsets.filter(({ committed }) => committed.first?.value !== committed.value);
  const newestWrittenAt = maxOf(movedOffsets, ({ log, committed }) => {
    // A committed offset names the next record to read. A record was written when the high watermark rose above its offset.
    const lastCommittedRecord = (committed.value ?? 0) - 1;
    return log?.highWatermark.roseAboveAt(lastCommittedRecord) ?? 0;
  });
  return { advancedAt: maxOf(movedOffsets, movedAt), newestWrittenAt };
}

/**
 * Combines the stalls of a consumer's partitions in one topic, which all have the same `state`. Only stalls that are much longer than the
 * usual wait for a commit count. Null if they don't prove a fault. `topicOffsets` are all offsets of the consumer in the topic.
 */
function combineStalls(
  model: Model,
  stalls: NonEmpty<PartitionStall>,
  owner: Member | null,
  topicOffsets: readonly CommittedOffset[],
): CommitStall | null {
  const longest = stalls.reduce((one, other) => (lengthOf(other) > lengthOf(one) ? other : one));
  const isOver = longest.state === 'resumed';
  const isFetching = !isOver && isGroupFetching(model, longest.committedOffset, longest);

  // The usual wait is normally taken from all the consumer's partitions of the topic. But a consumer that still fetches may be a sink that
  // commits a partition whenever its output file is full. Each partition then has its own interval, so only the stalled ones are used.
  const baselineOffsets = isFetching ? stalls.map(({ committedOffset }) => committedOffset) : topicOffsets;
  // A stall that is over is itself an interval between two commits, and must not count as a usual one.
  const excludedSpan = isOver ? longest : undefined;
  const usualSeconds = maxOf(baselineOffsets, (offset) => longestUsualWait(offset, excludedSpan));
  const isUsualKnown = baselineOffsets.some(showsUsualInterval);
  const isUnusuallyLong = (span: SecondsSpan) => lengthOf(span) > STALL_FACTOR * usualSeconds;

  const longStalls = stalls.filter(isUnusuallyLong);
  const records = sumOf(longStalls, (stall) => countWaitingRecords(stall.committedOffset, stall.offset, stall));
  if (records < MIN_RECORDS) return null;

  let otherStalls = 0;
  if (isOver) {
    // A pause that has ended may have been the normal commit interval, or time spent on another partition.
    if (!isUsualKnown || workedOnBacklog(topicOffsets, longest)) return null;

    const otherWaits = pastWaits(model, longest.committedOffset).filter(({ pause }) => pause !== longest.pause);
    otherStalls = otherWaits.filter((wait) => isUnusuallyLong(wait) && !workedOnBacklog(topicOffsets, wait)).length;
  }

  return {
    ...longest,
    group: longest.committedOffset.group,
    committedOffsets: longStalls.map(({ committedOffset }) => committedOffset),
    owner,
    records,
    usualSeconds: isUsualKnown ? usualSeconds : null,
    isFetching,
    hasShorter: longStalls.some((stall) => isMuchShorter(stall, longest)),
    otherStalls,
  };
}
