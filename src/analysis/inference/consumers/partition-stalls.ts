import { type CommittedOffset, firstUncommittedOffset } from '../../entities/offsets.ts';
import type { Topic } from '../../entities/topics.ts';
import type { Member } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import { type CommitPause, MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { completeUntil, confirmedUntil, wouldShowRequests } from './commit-coverage.ts';
import { lengthOf, MIN_INTERVALS, middleOf, movedAt, type SecondsSpan, STALL_FACTOR } from './commit-rhythm.ts';
import { hasLogGrownAtBroker, lastRecordsTime } from './consumers.ts';
import { positionsOfGroup, startsIn } from './partition-consumers.ts';
import { longestUsualWait } from './usual-wait.ts';
import { spanWithWaitingRecords } from './waiting-records.ts';

// Decides whether the committed offset of one partition stalled, that is, did not advance although records were waiting. Times are seconds
// since 1970. test/analysis/rules/consumers/progress.slow.test.ts has a capture for each case.
//
// A "pause" is a period in which the committed offset did not advance. A "wait" is the part of a pause in which there were records to
// commit, and a stall is an unusually long wait. The "owner" is the group member that is assigned the partition. Several checks compare a
// time with the middle of a wait, as a heuristic for "well after the wait began".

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

/** The part of a past pause in which records were waiting and the capture would have shown a commit. */
interface PastWait extends SecondsSpan {
  readonly pause: CommitPause;
  /** Also includes the time in which the capture would not have shown a commit. */
  readonly wholeSpan: SecondsSpan;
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
  const unchangedUntil = confirmedUntil(model, committedOffset, owner);

  // Case 1: the consumer is gone. No requests of it can confirm the offset any more, so only this kind of stall may extend beyond
  // `unchangedUntil`. It is unconfirmed if the offset is known for less than half of the stall, and the group may have other members.
  const abandonment = abandonedSpan(model, committedOffset, consumer);
  if (abandonment !== null) {
    const isUnconfirmed = unchangedUntil < middleOf(abandonment) && !group.isCertainlyEmpty;
    return { ...abandonment, ...stalledOffset, state: hasLeft(owner) ? 'left' : 'silent', isUnconfirmed };
  }

  // Case 2: this partition waits while the consumer commits much newer records of other partitions, so a backlog is not the reason.
  const partitionWait = currentWait(committedOffset, { from: movedAt(committedOffset), to: unchangedUntil });
  const isOvertaken = partitionWait !== null && consumer.newestWrittenAt > middleOf(partitionWait);
  if (isOvertaken && !hasLeft(owner)) return { ...partitionWait, ...stalledOffset, state: 'overtaken' };

  // Case 3: the consumer advances none of its partitions.
  const consumerWait = currentWait(committedOffset, { from: idleSince(committedOffset, consumer), to: unchangedUntil });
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

  const wait = currentWait(offset, { from: idleSince(offset, consumer), to: secondsAt(offset.log?.highWatermark.lastSeenAt) });
  if (wait === null || isGroupFetching(model, offset, wait)) return null;

  // A Fetch names no group, so a consumer of an unknown group that started after the last commit may have replaced the member.
  if (startsIn(model, offset.partition).latestWithoutGroup > movedAt(offset)) return null;
  if (hasLeft(owner)) return wait;

  // Unless the log grew at a broker that the group used to fetch from, the group may just be fetching elsewhere.
  const hasLogGrown = positionsOfGroup(model, offset).some((position) => hasLogGrownAtBroker(position, wait));
  return hasLogGrown ? wait : null;
}

/** Whether the consumer has left or has stopped sending requests, and the capture would show further ones. */
function isAbsent(model: Model, offset: CommittedOffset, owner: Member | null): boolean {
  // The silence is measured up to the last time at which the capture showed the partition's log end.
  const silentSeconds = secondsAt(offset.log?.highWatermark.lastSeenAt) - lastRequestTime(offset, owner);
  return (hasLeft(owner) || silentSeconds >= MIN_STALL_SECONDS) && wouldShowRequests(model, offset, owner);
}

function hasLeft(owner: Member | null): boolean {
  return owner?.end?.how === 'left';
}

function lastRequestTime({ lastCommit }: CommittedOffset, owner: Member | null): number {
  const lastRequest = owner?.lastRequest ?? lastCommit;
  return secondsAt(lastRequest?.answeredAt);
}

/** A consumer with a backlog works through one partition at a time, so it is idle only while none of its offsets advances. */
function idleSince(offset: CommittedOffset, consumer: StalledConsumer): number {
  return Math.max(movedAt(offset), consumer.advancedAt);
}

/** Whether the group got records of the partition after the middle of a span, or has fetched up to the log end. */
export function isGroupFetching(model: Model, committedOffset: CommittedOffset, span: SecondsSpan): boolean {
  const logEnd = committedOffset.log?.highWatermark.value;
  return positionsOfGroup(model, committedOffset).some(
    (position) => lastRecordsTime(position) > middleOf(span) || position.offset === logEnd,
  );
}

/** The longest stall after which the offset moved again. */
export function pastStall(model: Model, committedOffset: CommittedOffset): PartitionStall | null {
  const [longestWait] = pastWaits(model, committedOffset);
  if (longestWait === undefined) return null;

  const { from, to, pause, wholeSpan } = longestWait;
  if (lengthOf(wholeSpan) <= STALL_FACTOR * longestUsualWait(committedOffset, wholeSpan)) return null;
  return { from, to, committedOffset, offset: pause.offset, state: 'resumed', pause };
}

/** The past pauses of an offset in which records were waiting, the longest first. */
export function pastWaits(model: Model, committedOffset: CommittedOffset): PastWait[] {
  const waits: PastWait[] = [];
  for (const pause of committedOffset.pauses) {
    const { offset, from, confirmed, endedBy, isOneMember } = pause;
    const wholeSpan = spanWithWaitingRecords(committedOffset, offset, { from, to: secondsOf(endedBy.answeredAt) });
    if (wholeSpan === null) continue;

    // `confirmed` is when the old offset was last seen, and `endedBy` is the commit that advanced it. If one member had the partition
    // between the two, any other commit would have been on the connection of `endedBy`. The offset is then known to be unchanged for as
    // long as that connection is fully captured.
    const unchangedUntil = isOneMember ? completeUntil(model, [endedBy], confirmed, endedBy.answeredAt) : secondsOf(confirmed);
    const span = spanWithWaitingRecords(committedOffset, offset, { from, to: unchangedUntil });
    if (span !== null) waits.push({ ...span, pause, wholeSpan });
  }
  return waits.sort((one, other) => lengthOf(other) - lengthOf(one));
}
