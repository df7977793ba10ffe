import { type CommittedOffset, firstUncommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { lengthOf, MIN_INTERVALS, middleOf, movedAt, type SecondsSpan, STALL_FACTOR } from '../commit-rhythm.ts';
import { hasLogGrownAtBroker } from '../consumers.ts';
import { positionsOfGroup, startsIn } from '../partition-consumers.ts';
import { hasLeft, isAbsent, isGroupFetching, lastRequestTime, logLastSeenAt } from './consumer-presence.ts';
import { confirmedUntil } from './unchanged-offsets.ts';
import { longestUsualWait } from './usual-wait.ts';
import { spanWithWaitingRecords } from './waiting-records.ts';

// Decides whether the committed offset of one partition stalled, that is, did not advance although records were waiting. Times are seconds
// since 1970. test/analysis/rules/consumers/progress.slow.test.ts has a capture for each case.
//
// A "wait" is a period in which there were records to commit, and a stall is an unusually long wait. The "owner" is the group member that
// is assigned the partition. Several checks compare a time with the middle of a wait, as a heuristic for "well after the wait began".

/** A period in which the committed offset of one partition did not advance. */
export interface PartitionStall extends SecondsSpan {
  readonly committedOffset: CommittedOffset;
  readonly offset: number;
  /**
   * - `present`: the consumer is still there, but commits nothing new.
   * - `overtaken`: it committed records of other partitions that were written much later.
   * - `left`: it left the group.
   * - `silent`: it no longer sends requests.
   * - `resumed`: the offset advanced again later.
   */
  readonly state: 'present' | 'overtaken' | 'left' | 'silent' | 'resumed';
  /** A member outside the capture may have taken over. */
  readonly isUnconfirmed?: boolean;
  /** Set if the state is `resumed`. */
  readonly pause?: CommitPause;
}

export interface StalledGroup {
  readonly isEmpty: boolean;
  /** The group is empty, and the capture would have shown any other member. */
  readonly isCertainlyEmpty: boolean;
  readonly rebalancedAt: number;
  /** Whether a member with an unknown assignment may read a topic. */
  mayRead(topic: Topic): boolean;
}

export interface StalledConsumer {
  readonly group: StalledGroup;
  /** Null if the consumer is not a group member, or if the capture doesn't show which member it is. */
  readonly owner: Member | null;
  /** When the consumer last advanced its offset in any partition. */
  readonly advancedAt: number;
  /** When the newest record that the consumer has committed was produced. */
  readonly newestWrittenAt: number;
}

/** A cheap first check: at the end of the capture, the offset has not moved for an unusually long time. */
export function mayStillBeStalled({ capture }: Model, offset: CommittedOffset): boolean {
  // A transaction whose outcome is unknown may have advanced the offset.
  if (offset.unsettledCommits > 0) return false;

  const wait = currentWait(offset, { from: movedAt(offset), to: secondsAt(capture.end) });
  return wait !== null && lengthOf(wait) > STALL_FACTOR * longestUsualWait(offset);
}

/** The stall of an offset that did not move again before the capture ended, and that passes {@link mayStillBeStalled}. */
export function currentStall(model: Model, committedOffset: CommittedOffset, consumer: StalledConsumer): PartitionStall | null {
  const { group, owner } = consumer;
  // Groups keep the offsets of topics that they no longer read. So there must be an owner, regular commits, or a possible owner.
  const isStillRead = owner !== null || committedOffset.commits > MIN_INTERVALS || group.mayRead(committedOffset.topic);
  if (!isStillRead) return null;

  const stalledOffset = { committedOffset, offset: firstUncommittedOffset(committedOffset) };
  const knownUnchangedUntil = confirmedUntil(model, committedOffset, owner);

  // Case 1: the consumer is gone, and nothing suggests that another took over. This stall may extend beyond `knownUnchangedUntil`.
  const abandonment = abandonedSpan(model, committedOffset, consumer);
  if (abandonment !== null) {
    const isMostlyUnobserved = knownUnchangedUntil < middleOf(abandonment);
    const isUnconfirmed = isMostlyUnobserved && !group.isCertainlyEmpty;
    return { ...abandonment, ...stalledOffset, state: hasLeft(owner) ? 'left' : 'silent', isUnconfirmed };
  }

  // Case 2: this partition waits while the consumer commits much newer records of other partitions, so a backlog is not the reason.
  const partitionWait = currentWait(committedOffset, { from: movedAt(committedOffset), to: knownUnchangedUntil });
  const isOvertaken = partitionWait !== null && consumer.newestWrittenAt > middleOf(partitionWait);
  if (isOvertaken && !hasLeft(owner)) return { ...partitionWait, ...stalledOffset, state: 'overtaken' };

  // Case 3: the consumer advances none of its partitions. It may be gone here too, if case 1 could not rule out a successor. The stall
  // covers only the time in which the offset is known to be unchanged.
  const consumerWait = currentWait(committedOffset, { from: idleSince(committedOffset, consumer), to: knownUnchangedUntil });
  if (consumerWait === null) return null;
  if (hasLeft(owner)) return { ...consumerWait, ...stalledOffset, state: 'left' };

  const isSilent = owner !== null && isAbsent(model, committedOffset, owner);
  return { ...consumerWait, ...stalledOffset, state: isSilent ? 'silent' : 'present' };
}

/** The part of a span in which the records that are still uncommitted were waiting; null if it is too short for a stall. */
function currentWait(offset: CommittedOffset, span: SecondsSpan): SecondsSpan | null {
  return spanWithWaitingRecords(offset, firstUncommittedOffset(offset), span);
}

/** The time in which records waited after the consumer was gone. Null if it is still there, or if another one may have taken over. */
function abandonedSpan(model: Model, offset: CommittedOffset, consumer: StalledConsumer): SecondsSpan | null {
  const { group, owner } = consumer;
  // A rebalance after the consumer's last request may have given the partition to one of the remaining members.
  const hasRebalanced = !group.isEmpty && group.rebalancedAt > lastRequestTime(offset, owner);
  if (hasRebalanced || !isAbsent(model, offset, owner)) return null;

  const wait = currentWait(offset, { from: idleSince(offset, consumer), to: logLastSeenAt(offset) });
  if (wait === null || isGroupFetching(model, offset, wait)) return null;

  // A Fetch names no group, so a consumer of an unknown group that started after the last commit may have replaced the member.
  const mayBeReplaced = startsIn(model, offset.partition).latestWithoutGroup > movedAt(offset);
  if (mayBeReplaced) return null;
  if (hasLeft(owner)) return wait;

  // A silent consumer may have followed the partition to a broker outside the capture. But if the log grew at the broker that it used to
  // fetch from, the partition was still there, so the consumer did stop.
  const hasLogGrown = positionsOfGroup(model, offset).some((position) => hasLogGrownAtBroker(position, wait));
  return hasLogGrown ? wait : null;
}

/** A consumer with a backlog works through one partition at a time, so it is idle only while none of its offsets advances. */
function idleSince(offset: CommittedOffset, consumer: StalledConsumer): number {
  return Math.max(movedAt(offset), consumer.advancedAt);
}
