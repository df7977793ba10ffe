import { indexed, maxOf, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { type Group, groupAt } from '../../../entities/groups.ts';
import { isGone, memberships } from '../../../entities/memberships.ts';
import { type CommittedOffset, firstWaiting, knownSince, logOf } from '../../../entities/traffic.ts';
import { wouldShow } from '../../../findings/coverage.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { Member } from '../../../model/members.ts';
import { MIN_STALL_SECONDS } from '../../../model/offsets.ts';
import { instantAt, secondsAt, secondsOf } from '../../../model/series.ts';
import { confirmedUntil, wouldShowAllMembers, wouldShowRequests } from './commit-coverage.ts';
import {
  lengthOf,
  longestWait,
  MIN_INTERVALS,
  middleOf,
  movedAt,
  type Span,
  STALL_FACTOR,
  showsUsualInterval,
  workedOnBacklog,
} from './commit-rhythm.ts';
import { grewAt, lagsByGroup, MARKERS, ownerOf } from './consumers.ts';
import { positionsOfGroup, startsIn } from './readers.ts';

// Finds committed offsets that stood still while records waited. Times are seconds since 1970, as in series.
//
// An offset is stalled if at least MIN_RECORDS waited, for at least MIN_STALL_SECONDS and more than STALL_FACTOR times as long as
// they did otherwise. Only time in which the capture would have shown a commit counts, except in the rows with a star.
// The first row that fits decides; test/analysis/rules/progress.test.ts has a capture for each.
//
//   signs                                                                                   verdict
//   --------------------------------------------------------------------------------------  ----------------------
//   The offset moved again later, and
//     the usual interval is unknown, or the consumer worked on a backlog meanwhile          no stall
//     otherwise                                                                             resumed
//   Nobody is known to own the partition, and it has few commits or none                    no stall: no longer read
//   The consumer left or sends nothing, the group no longer fetches the partition, and
//     the group rebalanced since, or a consumer of no known group began to fetch it         decided by the rows below
//   * nobody listed the offset since, and the group may have members outside the capture    left or silent, unconfirmed
//   * otherwise                                                                             left or silent
//   The consumer committed records of other partitions that were written much later         overtaken
//   The consumer committed only older records of other partitions                           no stall: it has a backlog
//   The consumer committed nothing new, and it
//     left the group                                                                        left
//     is a member that sends nothing                                                        silent
//     otherwise                                                                             present

export const MIN_RECORDS = 5;

/** A time in which the offset of one partition stood still. */
interface Standstill extends Span {
  readonly lag: CommittedOffset;
  readonly offset: number;
  /** The verdict of the table above. */
  readonly state: 'present' | 'overtaken' | 'left' | 'silent' | 'resumed';
  /** A member outside the capture may have taken over. */
  readonly isUnconfirmed?: boolean;
}

/** The partitions of a topic that stood still at one consumer, with the times of the longest standstill. */
export interface CommitStall extends Standstill {
  readonly group: Group;
  readonly lags: readonly CommittedOffset[];
  readonly owner: Member | null;
  readonly records: number;
  /** The longest that records waited otherwise; null where the capture has too few commits to tell. */
  readonly usualSeconds: number | null;
  readonly isFetching: boolean;
}

interface GroupState {
  readonly isEmpty: boolean;
  /** It is empty, and the capture would show any other member. */
  readonly isCertainlyEmpty: boolean;
  readonly rebalancedAt: number;
  /** Whether a member with an unknown assignment may read a topic. Groups keep the offsets of topics that they no longer read. */
  mayRead(topic: string): boolean;
}

interface ConsumerState {
  readonly group: GroupState;
  /** Null if it is no member, or the capture doesn't show which. */
  readonly owner: Member | null;
  /** When it last advanced in any partition. */
  readonly advancedAt: number;
  /** When the newest record that it committed was written. */
  readonly newestWrittenAt: number;
}

export function* stallsOf(cluster: Cluster): Generator<CommitStall> {
  for (const lags of lagsByGroup(cluster).values()) {
    const candidates = new Set(lags.filter((lag) => mayStillStand(cluster, lag) || pastStandstill(cluster, lag)));
    if (candidates.size === 0) continue;
    const group = stateOfGroup(cluster, lags);
    for (const [memberOrEndpoint, own] of indexed(lags, (lag) => ownerOf(cluster, lag) ?? lag.committer?.endpoint)) {
      if (!own.some((lag) => candidates.has(lag))) continue;
      const owner = typeof memberOrEndpoint === 'object' ? memberOrEndpoint : null;
      const consumer = { group, owner, ...progressOf(cluster, memberOrEndpoint === undefined ? lags : own) };
      for (const ofTopic of indexed(own, ({ topic }) => topic).values()) {
        const standing = ofTopic.filter((lag) => candidates.has(lag));
        const current = standing.flatMap((lag) => currentStandstill(cluster, lag, consumer) ?? []);
        const past = standing.flatMap((lag) => pastStandstill(cluster, lag) ?? []);
        for (const same of indexed([...current, ...past], ({ state }) => state).values()) yield* unusual(cluster, same, owner, ofTopic);
      }
    }
  }
}

/** A cheap first test: the offset has not moved for unusually long at the end of the capture. */
function mayStillStand(cluster: Cluster, lag: CommittedOffset): boolean {
  if (lag.unsettledCommits > 0) return false;
  const span = whileWaiting(cluster, lag, firstWaiting(cluster, lag), movedAt(lag), secondsAt(cluster.capture.end));
  return span !== null && lengthOf(span) > STALL_FACTOR * longestWait(cluster, lag, null);
}

/** The part of a time in which records from an offset on were waiting; null if it is short. */
function whileWaiting(cluster: Cluster, lag: CommittedOffset, offset: number, since: number, to: number): Span | null {
  const end = logOf(cluster, lag)?.highWatermark;
  if (end === undefined || to - since < MIN_STALL_SECONDS || (end.at(to) ?? 0) - offset <= MARKERS) return null;
  const from = Math.max(since, end.passed(offset + MARKERS) ?? knownSince(cluster, lag) ?? to);
  return to - from >= MIN_STALL_SECONDS ? { from, to } : null;
}

function stateOfGroup(cluster: Cluster, lags: NonEmpty<CommittedOffset>): GroupState {
  const { members = [], rebalances } = memberships(cluster).get(groupAt(cluster, lags[0].group, lags[0].server)) ?? {};
  const topics = new Set(lags.filter(({ commits }) => commits > 0).map(({ topic }) => topic));
  const isEmpty = members.every((member) => isGone(cluster, member));
  const hasUnknownAssignment = members.some(
    ({ isNew, assignment, origin, latest }) =>
      !isNew && assignment === null && secondsOf(latest.last) - secondsOf(origin.first) >= MIN_STALL_SECONDS,
  );
  return {
    isEmpty,
    isCertainlyEmpty: isEmpty && wouldShowAllMembers(cluster, lags),
    rebalancedAt: secondsAt(rebalances?.last),
    mayRead: (topic) => hasUnknownAssignment && (topics.size === 0 || topics.has(topic)),
  };
}

function progressOf(cluster: Cluster, lags: readonly CommittedOffset[]): Pick<ConsumerState, 'advancedAt' | 'newestWrittenAt'> {
  const moved = lags.filter(({ committed }) => committed.first?.value !== committed.value);
  const writtenAt = (lag: CommittedOffset) => logOf(cluster, lag)?.highWatermark.passed((lag.committed.value ?? 0) - 1) ?? 0;
  return { advancedAt: maxOf(moved, movedAt), newestWrittenAt: maxOf(moved, writtenAt) };
}

/** The standstill of an offset that did not move again. */
function currentStandstill(cluster: Cluster, lag: CommittedOffset, consumer: ConsumerState): Standstill | null {
  const { group, owner } = consumer;
  if (!mayStillStand(cluster, lag)) return null;
  if (owner === null && lag.commits <= MIN_INTERVALS && !group.mayRead(lag.topic)) return null;

  const offset = firstWaiting(cluster, lag);
  const confirmed = confirmedUntil(cluster, lag, owner);
  const idleSince = Math.max(movedAt(lag), consumer.advancedAt);
  const heardAt = secondsAt((owner?.latest ?? lag.committer)?.last);
  const logSeen = secondsAt(logOf(cluster, lag)?.highWatermark.seen);
  const hasLeft = owner?.end?.how === 'left';
  const isAbsent = (hasLeft || logSeen - heardAt >= MIN_STALL_SECONDS) && wouldShowRequests(cluster, lag, owner);
  const hasRebalanced = !group.isEmpty && group.rebalancedAt > heardAt;

  const absence = isAbsent && !hasRebalanced ? whileWaiting(cluster, lag, offset, idleSince, logSeen) : null;
  if (absence !== null && ceasedFetching(cluster, lag, absence, hasLeft)) {
    const isUnconfirmed = confirmed < middleOf(absence) && !group.isCertainlyEmpty;
    return { ...absence, lag, offset, state: hasLeft ? 'left' : 'silent', isUnconfirmed };
  }

  const ofPartition = whileWaiting(cluster, lag, offset, movedAt(lag), confirmed);
  if (ofPartition !== null && !hasLeft && consumer.newestWrittenAt > middleOf(ofPartition))
    return { ...ofPartition, lag, offset, state: 'overtaken' };

  // With a backlog a consumer works through one partition at a time, so only the time without any progress counts.
  const ofConsumer = whileWaiting(cluster, lag, offset, idleSince, confirmed);
  return ofConsumer && { ...ofConsumer, lag, offset, state: hasLeft ? 'left' : isAbsent && owner !== null ? 'silent' : 'present' };
}

/** The group fetched nothing. Unless its member left, the log must have grown at a broker that the group used to fetch from. */
function ceasedFetching(cluster: Cluster, lag: CommittedOffset, span: Span, hasLeft: boolean): boolean {
  // A Fetch names no group, so a consumer of no known group that began since may have replaced the member.
  const isReplaced = startsIn(cluster, lag).latestWithoutGroup > movedAt(lag);
  const hasGrown = positionsOfGroup(cluster, lag).some((position) => grewAt(cluster, position, span.from, span.to));
  return (hasLeft || hasGrown) && !isReplaced && !isFetching(cluster, lag, span);
}

function isFetching(cluster: Cluster, lag: CommittedOffset, span: Span): boolean {
  const logEnd = logOf(cluster, lag)?.highWatermark.value;
  return positionsOfGroup(cluster, lag).some(({ behind, offset }) => secondsAt(behind?.seen) > middleOf(span) || offset === logEnd);
}

/** The longest standstill after which the offset moved again. */
function pastStandstill(cluster: Cluster, lag: CommittedOffset): Standstill | null {
  if (lag.pause === null) return null;
  const { offset, from, confirmed, endedBy, isOneMember } = lag.pause;
  const whole = whileWaiting(cluster, lag, offset, from, secondsOf(endedBy.last));
  if (whole === null || lengthOf(whole) <= STALL_FACTOR * longestWait(cluster, lag, whole)) return null;
  const isCovered = isOneMember && wouldShow(cluster, endedBy, instantAt(from), endedBy.last);
  const span = isCovered ? whole : whileWaiting(cluster, lag, offset, from, secondsOf(confirmed));
  return span && { ...span, lag, offset, state: 'resumed' };
}

/** Compares standstills with the usual interval of their consumer, whose offsets in the topic are `siblings`. */
function unusual(cluster: Cluster, all: NonEmpty<Standstill>, owner: Member | null, siblings: readonly CommittedOffset[]): CommitStall[] {
  const longest = all.reduce((one, other) => (lengthOf(other) > lengthOf(one) ? other : one));
  const isOver = longest.state === 'resumed';
  const fetching = !isOver && isFetching(cluster, longest.lag, longest);
  // A sink that commits a partition whenever a file is full has another interval for each partition.
  const peers = fetching ? all.map(({ lag }) => lag) : siblings;
  const usual = maxOf(peers, (lag) => longestWait(cluster, lag, isOver ? longest : null));
  const isKnown = peers.some((lag) => showsUsualInterval(cluster, lag));
  const standing = all.filter((each) => lengthOf(each) > STALL_FACTOR * usual);
  const records = sumOf(standing, ({ lag, offset, to }) => (logOf(cluster, lag)?.highWatermark.at(to) ?? offset) - offset);
  if (records < MIN_RECORDS || (isOver && (!isKnown || workedOnBacklog(cluster, siblings, longest)))) return [];
  const group = groupAt(cluster, longest.lag.group, longest.lag.server);
  const lags = standing.map(({ lag }) => lag);
  return [{ ...longest, group, lags, owner, records, usualSeconds: isKnown ? usual : null, isFetching: fetching }];
}
