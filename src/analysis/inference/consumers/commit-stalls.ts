import { groupBy, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Group } from '../../entities/groups.ts';
import { isGone, memberships } from '../../entities/memberships.ts';
import { type CommittedOffset, firstUncommittedOffset, knownSince, offsetsByGroup } from '../../entities/offsets.ts';
import type { Topic } from '../../entities/topics.ts';
import type { Member } from '../../model/members.ts';
import type { Model } from '../../model/model.ts';
import { MIN_STALL_SECONDS, type Pause } from '../../model/offsets.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { errorIn } from '../../model/thinning.ts';
import { completeUntil, confirmedUntil, wouldShowAllMembers, wouldShowRequests } from './commit-coverage.ts';
import {
  isMuchShorter,
  lengthOf,
  longestUsualWait,
  MIN_INTERVALS,
  middleOf,
  movedAt,
  type Span,
  STALL_FACTOR,
  showsUsualInterval,
  waitingSince,
  workedOnBacklog,
} from './commit-rhythm.ts';
import { grewAt, MAX_UNSEEN_MARKERS, ownerOf } from './consumers.ts';
import { positionsOfGroup, startsIn } from './partition-consumers.ts';

// Finds committed offsets that did not advance although records were waiting. Times are seconds since 1970, as in the model's series.
//
// An offset is stalled if at least MIN_RECORDS waited, for at least MIN_STALL_SECONDS and more than STALL_FACTOR times as long as
// records usually do. Only time in which the capture would have shown a commit counts, except in the rows marked (a).
// The first row that matches decides; test/analysis/rules/consumers/progress.slow.test.ts has a capture for each.
//
//   signs                                                                                   verdict
//   --------------------------------------------------------------------------------------  ----------------------
//   The offset moved again later, and
//     the usual interval is unknown, or the consumer worked on a backlog meanwhile          no stall
//     otherwise                                                                             resumed
//   Nobody is known to own the partition, and it has few commits or none                    no stall: no longer read
//   The consumer left or sends nothing, the group no longer fetches the partition, and
//     the group rebalanced since, or a consumer of no known group began to fetch it         skip the two rows marked (a)
//     no OffsetFetch showed it since, and the group may have members outside the capture    left or silent, unconfirmed (a)
//     otherwise                                                                             left or silent (a)
//   The consumer committed records of other partitions that were written much later         overtaken
//   The consumer committed only older records of other partitions                           no stall: it has a backlog
//   The consumer committed nothing new, and it
//     left the group                                                                        left
//     is a member that sends nothing                                                        silent
//     otherwise                                                                             present

export const MIN_RECORDS = 5;

/** A period in which the committed offset of one partition did not advance. */
interface PartitionStall extends Span {
  readonly committedOffset: CommittedOffset;
  readonly offset: number;
  /** The verdict of the table above. */
  readonly state: 'present' | 'overtaken' | 'left' | 'silent' | 'resumed';
  /** A member outside the capture may have taken over. */
  readonly isUnconfirmed?: boolean;
  /** Set if the state is `resumed`. */
  readonly pause?: Pause;
}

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
  /** For a stall that is over, how many others of its partition are known to have ended. */
  readonly otherStalls: number;
}

interface GroupState {
  readonly isEmpty: boolean;
  /** The group is empty, and the capture would have shown any other member. */
  readonly isCertainlyEmpty: boolean;
  readonly rebalancedAt: number;
  /** Whether a member with an unknown assignment may read a topic. Groups keep the offsets of topics that they no longer read. */
  mayRead(topic: Topic): boolean;
}

interface ConsumerState {
  readonly group: GroupState;
  /** Null if the consumer is not a group member, or if the capture doesn't show which member it is. */
  readonly owner: Member | null;
  /** When the consumer last advanced its offset in any partition. */
  readonly advancedAt: number;
  /** When the newest record that the consumer has committed was produced. */
  readonly newestWrittenAt: number;
}

export function* stallsOf(model: Model): Generator<CommitStall> {
  for (const all of offsetsByGroup(model).values()) {
    const open = new Set(all.filter((lag) => mayStillBeStalled(model, lag)));
    if (open.size === 0 && !all.some((lag) => pastStall(model, lag))) continue;
    const group = stateOfGroup(model, all);
    for (const [memberOrEndpoint, own] of groupBy(all, (lag) => ownerOf(model, lag) ?? lag.committer?.endpoint)) {
      const owner = typeof memberOrEndpoint === 'object' ? memberOrEndpoint : null;
      const consumer = { group, owner, ...progressOf(memberOrEndpoint === undefined ? all : own) };
      for (const ofTopic of groupBy(own, ({ topic }) => topic).values()) {
        const current = ofTopic.flatMap((lag) => (open.has(lag) && currentStall(model, lag, consumer)) || []);
        const past = ofTopic.flatMap((lag) => pastStall(model, lag) ?? []);
        for (const same of groupBy([...current, ...past], ({ state }) => state).values()) yield* unusuallyLong(model, same, owner, ofTopic);
      }
    }
  }
}

/** A cheap first check: at the end of the capture, the offset has not moved for an unusually long time. */
function mayStillBeStalled({ capture }: Model, lag: CommittedOffset): boolean {
  if (lag.unsettledCommits > 0) return false;
  const span = whileWaiting(lag, firstUncommittedOffset(lag), movedAt(lag), secondsAt(capture.end));
  return span !== null && lengthOf(span) > STALL_FACTOR * longestUsualWait(lag, null);
}

/**
 * The part of the period from `since` to `to` in which records beyond `offset` were waiting; null if it is shorter than MIN_STALL_SECONDS.
 */
function whileWaiting(committedOffset: CommittedOffset, offset: number, since: number, to: number): Span | null {
  const end = committedOffset.log?.highWatermark;
  if (
    end === undefined ||
    to - since < MIN_STALL_SECONDS ||
    recordsWaiting(committedOffset, offset, { from: since, to }) <= MAX_UNSEEN_MARKERS
  )
    return null;
  const from = waitingSince(end, offset, since, MAX_UNSEEN_MARKERS) ?? Math.max(since, knownSince(committedOffset) ?? to);
  return to - from >= MIN_STALL_SECONDS ? { from, to } : null;
}

/** The records beyond `offset` at the end of a span in which it was committed. A lower bound where points of the log end were dropped. */
function recordsWaiting({ log, pauses }: CommittedOffset, offset: number, { from, to }: Span): number {
  const estimate = log?.highWatermark.at(to) ?? offset;
  const [interval] = log?.highWatermark.intervals(to, to) ?? [];
  if (!interval?.dropped) return estimate - offset;
  const writes = Math.floor((to - Math.max(from, interval.from.time)) / interval.dropped.longestSeconds);
  const committed = pauses.find(({ endedBy }) => secondsOf(endedBy.answeredAt) === to)?.nextOffset ?? offset;
  const written = Math.min(interval.to.value, Math.max(offset, interval.from.value) + writes);
  return Math.max(committed, written, Math.ceil(estimate - errorIn(interval))) - offset;
}

function stateOfGroup(model: Model, committedOffsets: NonEmpty<CommittedOffset>): GroupState {
  const { members = [], rebalances } = memberships(model).get(committedOffsets[0].group) ?? {};
  const topics = new Set(committedOffsets.filter(({ commits }) => commits > 0).map(({ topic }) => topic));
  const isEmpty = members.every((member) => isGone(model, member));
  const hasUnknownAssignment = members.some(
    ({ isNew, assignment, request, lastRequest }) =>
      !isNew && assignment === null && secondsOf(lastRequest.answeredAt) - secondsOf(request.sentAt) >= MIN_STALL_SECONDS,
  );
  return {
    isEmpty,
    isCertainlyEmpty: isEmpty && wouldShowAllMembers(model, committedOffsets),
    rebalancedAt: secondsAt(rebalances?.last),
    mayRead: (topic) => hasUnknownAssignment && (topics.size === 0 || topics.has(topic)),
  };
}

function progressOf(committedOffsets: readonly CommittedOffset[]): Pick<ConsumerState, 'advancedAt' | 'newestWrittenAt'> {
  const moved = committedOffsets.filter(({ committed }) => committed.first?.value !== committed.value);
  const writtenAt = ({ log, committed }: CommittedOffset) => log?.highWatermark.roseAboveAt((committed.value ?? 0) - 1) ?? 0;
  return { advancedAt: maxOf(moved, movedAt), newestWrittenAt: maxOf(moved, writtenAt) };
}

/** The stall of an offset that did not move again before the capture ended, and that passes {@link mayStillBeStalled}. */
function currentStall(model: Model, committedOffset: CommittedOffset, consumer: ConsumerState): PartitionStall | null {
  const { group, owner } = consumer;
  if (owner === null && committedOffset.commits <= MIN_INTERVALS && !group.mayRead(committedOffset.topic)) return null;

  const offset = firstUncommittedOffset(committedOffset);
  const confirmed = confirmedUntil(model, committedOffset, owner);
  const idleSince = Math.max(movedAt(committedOffset), consumer.advancedAt);
  const lastRequestAt = secondsAt((owner?.lastRequest ?? committedOffset.committer)?.answeredAt);
  const logSeen = secondsAt(committedOffset.log?.highWatermark.seen);
  const hasLeft = owner?.end?.how === 'left';
  const isAbsent = (hasLeft || logSeen - lastRequestAt >= MIN_STALL_SECONDS) && wouldShowRequests(model, committedOffset, owner);
  const hasRebalanced = !group.isEmpty && group.rebalancedAt > lastRequestAt;

  const absence = isAbsent && !hasRebalanced ? whileWaiting(committedOffset, offset, idleSince, logSeen) : null;
  if (absence !== null && ceasedFetching(model, committedOffset, absence, hasLeft)) {
    const isUnconfirmed = confirmed < middleOf(absence) && !group.isCertainlyEmpty;
    return { ...absence, committedOffset, offset, state: hasLeft ? 'left' : 'silent', isUnconfirmed };
  }

  const ofPartition = whileWaiting(committedOffset, offset, movedAt(committedOffset), confirmed);
  if (ofPartition !== null && !hasLeft && consumer.newestWrittenAt > middleOf(ofPartition))
    return { ...ofPartition, committedOffset, offset, state: 'overtaken' };

  // With a backlog a consumer works through one partition at a time, so only the time without any progress counts.
  const ofConsumer = whileWaiting(committedOffset, offset, idleSince, confirmed);
  const stateOfMember = isAbsent && owner !== null ? 'silent' : 'present';
  return ofConsumer && { ...ofConsumer, committedOffset, offset, state: hasLeft ? 'left' : stateOfMember };
}

/**
 * Whether the group stopped fetching the partition. Unless its member left, the log must have grown at a broker that the group used to
 * fetch from; otherwise the group may just be fetching elsewhere.
 */
function ceasedFetching(model: Model, committedOffset: CommittedOffset, span: Span, hasLeft: boolean): boolean {
  // A Fetch names no group, so a consumer of an unknown group that started after the last commit may have replaced the member.
  const isReplaced = startsIn(model, committedOffset.partition).latestWithoutGroup > movedAt(committedOffset);
  const hasGrown = positionsOfGroup(model, committedOffset).some((position) => grewAt(position, span.from, span.to));
  return (hasLeft || hasGrown) && !isReplaced && !isFetching(model, committedOffset, span);
}

function isFetching(model: Model, committedOffset: CommittedOffset, span: Span): boolean {
  const logEnd = committedOffset.log?.highWatermark.value;
  return positionsOfGroup(model, committedOffset).some(
    ({ behind, offset }) => secondsAt(behind?.seen) > middleOf(span) || offset === logEnd,
  );
}

/** The pauses in which records were waiting, the longest first. `whole` includes the time in which the capture would not show a commit. */
function pastWaits(model: Model, committedOffset: CommittedOffset): (Span & { pause: Pause; whole: Span })[] {
  const waits = committedOffset.pauses.flatMap((pause) => {
    const { offset, from, confirmed, endedBy, isOneMember } = pause;
    const whole = whileWaiting(committedOffset, offset, from, secondsOf(endedBy.answeredAt));
    if (whole === null) return [];
    const until = isOneMember ? completeUntil(model, [endedBy], confirmed, endedBy.answeredAt) : secondsOf(confirmed);
    const span = whileWaiting(committedOffset, offset, from, until);
    return span === null ? [] : { ...span, pause, whole };
  });
  return waits.sort((one, other) => lengthOf(other) - lengthOf(one));
}

/** The longest stall after which the offset moved again. */
function pastStall(model: Model, committedOffset: CommittedOffset): PartitionStall | null {
  const [longest] = pastWaits(model, committedOffset);
  if (longest === undefined) return null;
  const { from, to, pause, whole } = longest;
  if (lengthOf(whole) <= STALL_FACTOR * longestUsualWait(committedOffset, whole)) return null;
  return { from, to, committedOffset, offset: pause.offset, state: 'resumed', pause };
}

/** Keeps the stalls that are much longer than their consumer's usual commit interval. `siblings` are all its offsets in the topic. */
function unusuallyLong(
  model: Model,
  all: NonEmpty<PartitionStall>,
  owner: Member | null,
  siblings: readonly CommittedOffset[],
): CommitStall[] {
  const longest = all.reduce((one, other) => (lengthOf(other) > lengthOf(one) ? other : one));
  const isOver = longest.state === 'resumed';
  const fetching = !isOver && isFetching(model, longest.committedOffset, longest);
  // A sink that commits a partition whenever a file is full has a different interval for each partition.
  const peers = fetching ? all.map(({ committedOffset }) => committedOffset) : siblings;
  const usual = maxOf(peers, (committedOffset) => longestUsualWait(committedOffset, isOver ? longest : null));
  const isKnown = peers.some((committedOffset) => showsUsualInterval(committedOffset));
  const stalled = all.filter((each) => lengthOf(each) > STALL_FACTOR * usual);
  const records = sumOf(stalled, (each) => recordsWaiting(each.committedOffset, each.offset, each));
  if (records < MIN_RECORDS || (isOver && (!isKnown || workedOnBacklog(siblings, longest)))) return [];
  const { group } = longest.committedOffset;
  const committedOffsets = stalled.map(({ committedOffset }) => committedOffset);
  const hasShorter = stalled.some((each) => isMuchShorter(each, longest));
  const otherStalls = (isOver ? pastWaits(model, longest.committedOffset) : []).filter(
    (wait) => wait.pause !== longest.pause && lengthOf(wait) > STALL_FACTOR * usual && !workedOnBacklog(siblings, wait),
  ).length;
  const usualSeconds = isKnown ? usual : null;
  return [{ ...longest, group, committedOffsets, owner, records, usualSeconds, isFetching: fetching, hasShorter, otherStalls }];
}
