import { groupBy, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import { type CommittedOffset, offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import { isGone, memberships, membersOf } from '../../../entities/groups/memberships.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { wouldShowAllMembers } from '../commit-coverage.ts';
import { movedAt } from '../commit-rhythm.ts';
import { offsetsByConsumer, ownerOf } from '../consumers.ts';
import { type CommitStall, combineStalls } from './combined-stalls.ts';
import { currentStall, mayStillBeStalled, type StalledConsumer, type StalledGroup } from './partition-stalls.ts';
import { pastStall } from './past-stalls.ts';

// Finds consumers whose committed offsets did not advance although records were waiting. Times are seconds since 1970.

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
    const isConsumerKnown = memberOrEndpoint !== undefined;
    const progress = progressOf(isConsumerKnown ? consumerOffsets : groupOffsets);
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
function mayHaveUnknownPartitions({ isNew, assignment, request: firstRequest, lastRequest }: Member): boolean {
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
