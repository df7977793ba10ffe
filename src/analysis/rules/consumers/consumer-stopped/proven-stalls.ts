import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import { lengthOf, middleOf, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { memberships, membersOf } from '../../../entities/groups/memberships.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { wouldShowAllMembers, wouldShowRequests } from '../../../inference/consumers/commit-coverage.ts';
import { MIN_INTERVALS, movedAt } from '../../../inference/consumers/commit-rhythm.ts';
import { hasLogGrownAtBroker, MAX_UNSEEN_MARKERS, ownerOf, RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import { hiddenGapStart } from '../../../inference/consumers/lag/committer-visibility.ts';
import { interruptionSince, lastActiveMembers } from '../../../inference/consumers/lag/lag-coverage.ts';
import { positionsOfGroup, startsIn } from '../../../inference/consumers/partition-consumers.ts';
import { progressAtEnd } from '../../../inference/consumers/progress/progress.ts';
import { consumersOf } from '../../../inference/consumers/stalls/consumer.ts';
import { isGroupFetching } from '../../../inference/consumers/stalls/fetch-activity.ts';
import type { Stall } from '../../../inference/consumers/stalls/stalls.ts';
import { isCertainStall, isUnusuallyLong, pastStalls } from '../../../inference/consumers/stalls/stalls.ts';
import { confirmedUntil } from '../../../inference/consumers/stalls/unchanged-offsets.ts';
import { countWaitingRecords } from '../../../inference/consumers/stalls/waiting-records.ts';
import { isGone, rulesOutTakeover } from '../../../inference/groups/presence.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';

// Takes the stalls of a group's verdict and its past ones, and cuts each to the time for which the capture proves an unchanged offset. A lost
// packet may have been a commit, and a member outside the capture may have taken over. Times are seconds since 1970.

/** The part of a stall that the capture proves, or else all of it, with `isUnconfirmed`. */
export interface ProvenStall extends Stall {
  /** The member that is assigned the partition; null if the capture doesn't show it. */
  readonly owner: Member | null;
  /** The capture may lack a commit or has no log end, or the group may no longer read the topic. */
  readonly isUnconfirmed: boolean;
}

type OffsetStall = ProvenStall & { readonly consumed: CommittedOffset };

interface GroupState {
  readonly isEmpty: boolean;
  /** The first request of the members that remain at the end; infinite if the group is empty. */
  readonly remainingSince: number;
  /** The topics for which the capture has all members, and would show a new one. */
  readonly fullySeenTopics: ReadonlySet<Topic>;
  readonly rebalancedAt: number;
  /** Whether a member with an unknown assignment may read a topic. */
  mayRead(topic: Topic): boolean;
}

/** `offsets` are those of one group. */
export function provenStalls(model: Model, offsets: NonEmpty<CommittedOffset>): ProvenStall[] {
  const current = stallsToReport(progressAtEnd(model).of(offsets[0].group).stalls);
  const past = consumersOf(model, offsets, secondsAt(model.capture.end)).flatMap((consumer) => pastStalls(model, consumer));
  if (current.length + past.length === 0) return [];

  const group = stateOfGroup(model, offsets);
  return [...current, ...past].flatMap((stall): ProvenStall | [] => {
    const { consumed, consumer, state } = stall;
    // Nothing needs to be cut: the wait in a partition without a commit begins only once no commit can have been missed.
    if (isWithoutCommit(consumed)) return { ...stall, owner: consumer.member, isUnconfirmed: false };

    const whole = { ...stall, consumed, owner: ownerOf(model, consumed), isUnconfirmed: false };
    if (state === 'resumed') return whole;

    // The group's state rests on a certain stall, so that is reported even if no part of it is proven, as a possible problem.
    return provenPart(model, whole, group) ?? (isCertainStall(stall) ? { ...whole, isUnconfirmed: true } : []);
  });
}

/**
 * Leaves out stuck records, which the rule `consumer-stuck` reports. If a consumer has certainly stalled, its partitions without a commit
 * need no possible problem of their own.
 */
function stallsToReport(stalls: readonly Stall[]): Stall[] {
  const stalledConsumers = new Set(stalls.filter(isCertainStall).map(({ consumer }) => consumer));
  const addsNothing = ({ consumer, consumed, doubt }: Stall) =>
    doubt === 'too-short' && isWithoutCommit(consumed) && (consumer.isKnown ? stalledConsumers.has(consumer) : stalledConsumers.size > 0);
  return stalls.filter((stall) => stall.state !== 'stuck' && !addsNothing(stall));
}

function provenPart(model: Model, whole: OffsetStall, group: GroupState): ProvenStall | null {
  const { consumed: committedOffset, owner } = whole;
  // A transaction whose outcome is unknown may have advanced the offset.
  if (committedOffset.unsettledCommits > 0) return null;

  // Groups keep the offsets of topics that they no longer read. So there must be an owner, regular commits, or a possible owner.
  const isStillRead = owner !== null || committedOffset.commits > MIN_INTERVALS || group.mayRead(committedOffset.topic);
  if (!isStillRead) return null;

  const unchangedUntil = confirmedUntil(model, committedOffset, owner);
  const logSeenAt = secondsAt(committedOffset.log?.highWatermark.lastSeenAt);
  const whileLogWasSeen = partUntil(whole, interruptionSince(model, committedOffset, logSeenAt) ?? logSeenAt);
  if (whileLogWasSeen === null || !isAbandoned(model, whileLogWasSeen, group)) return partUntil(whole, unchangedUntil);

  const provenUntil = takeoverVisibleUntil(model, whileLogWasSeen, group, unchangedUntil);
  if (whileLogWasSeen.to - provenUntil < MIN_STALL_SECONDS) return whileLogWasSeen;

  // A part that is long enough for a problem remains one, whatever happened outside the capture afterwards.
  const observedPart = provenUntil - whole.from >= RESTART_SECONDS ? partUntil(whole, provenUntil) : null;
  return observedPart ?? { ...whileLogWasSeen, isUnconfirmed: provenUntil < middleOf(whileLogWasSeen) };
}

/** Until when the capture would have shown a member that took over a partition after the time `since`. */
function takeoverVisibleUntil(model: Model, { consumed: offset, owner, to }: OffsetStall, group: GroupState, since: number): number {
  const showsAllMembers = group.fullySeenTopics.has(offset.topic);
  if (showsAllMembers && group.remainingSince > to) return to;

  // The requests of a remaining member show that the coordinator has not moved out of the capture.
  const member = lastActiveMembers(model).get(offset.group);
  if (member === undefined || secondsOf(member.request.sentAt) > since + MIN_STALL_SECONDS) return since;
  if (!showsAllMembers && !rulesOutTakeover(model, member, owner, since)) return since;
  return Math.max(since, hiddenGapStart(model, member, since) ?? secondsOf(member.lastRequest.answeredAt));
}

/** Null if that part is too short for a stall. */
function partUntil(stall: OffsetStall, to: number): OffsetStall | null {
  const part = { ...stall, to, downtime: downtimeUntil(stall, to) };
  const hasWaitingRecords = countWaitingRecords(stall.consumed, stall.offset, part) > MAX_UNSEEN_MARKERS;
  if (!hasWaitingRecords || lengthOf(part) < MIN_STALL_SECONDS) return null;
  return part.downtime !== null || isUnusuallyLong(part, stall.usualWait) ? part : null;
}

function downtimeUntil({ downtime }: Stall, to: number): Period | null {
  if (downtime === null || to - downtime.from < MIN_STALL_SECONDS) return null;
  return { from: downtime.from, to: Math.min(downtime.to, to) };
}

/** Whether the consumer has stopped, and nothing suggests that another one took over. */
function isAbandoned(model: Model, stall: OffsetStall, group: GroupState): boolean {
  const { consumed: committedOffset, owner, state } = stall;
  if (state !== 'left' && state !== 'silent') return false;
  if (!wouldShowRequests(model, committedOffset, owner, stall.to)) return false;

  // Before it stopped, the consumer may have advanced the offset at a coordinator outside the capture.
  if (owner !== null && hiddenGapStart(model, owner, secondsAt(committedOffset.committed.lastSeenAt)) !== null) return false;

  const lastRequestAt = secondsAt((owner?.lastRequest ?? committedOffset.lastCommit)?.answeredAt);
  if (isGroupFetching(model, committedOffset, { from: Math.max(stall.from, lastRequestAt), to: stall.to })) return false;

  // A rebalance after the consumer's last request may have given the partition to one of the remaining members.
  if (!group.isEmpty && group.rebalancedAt > lastRequestAt) return false;

  // A Fetch names no group, so a consumer of an unknown group that started after the last commit may have replaced the member.
  if (startsIn(model, committedOffset.partition).latestWithoutGroup > movedAt(committedOffset)) return false;
  if (state === 'left') return true;

  // A silent consumer may have followed the partition to a broker outside the capture. But if the log grew at the broker that it used to
  // fetch from, the partition was still there, so the consumer did stop.
  return positionsOfGroup(model, committedOffset).some((position) => hasLogGrownAtBroker(position, stall));
}

function stateOfGroup(model: Model, offsets: NonEmpty<CommittedOffset>): GroupState {
  const { group } = offsets[0];
  const members = membersOf(model, group);
  const remainingMembers = members.filter((member) => !isGone(model, member));
  const fullySeen = [...groupBy(offsets, ({ topic }) => topic)].filter(([, topicOffsets]) => wouldShowAllMembers(model, topicOffsets));
  const hasUnknownAssignment = members.some(mayHaveUnknownPartitions);
  const committedTopics = new Set(offsets.filter(({ commits }) => commits > 0).map(({ topic }) => topic));

  return {
    isEmpty: remainingMembers.length === 0,
    remainingSince: remainingMembers.reduce((first, { request }) => Math.min(first, secondsOf(request.sentAt)), Number.POSITIVE_INFINITY),
    fullySeenTopics: new Set(fullySeen.map(([topic]) => topic)),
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
