import { hostOf, isLoopback } from '../../../../printed/address.ts';
import { indexed, lastWhere, maxOf, type NonEmpty, sumOf } from '../../../../printed/grouped.ts';
import { connectionOf, tcpConnections } from '../../../entities/connections.ts';
import { type CommittedOffset, firstWaiting, knownSince } from '../../../entities/traffic.ts';
import { wouldShow } from '../../../findings/coverage.ts';
import { elapsed } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { Member } from '../../../model/members.ts';
import { MIN_STALL_SECONDS } from '../../../model/offsets.ts';
import { instantAt, secondsAt, secondsOf } from '../../../model/series.ts';
import { IDLE_MILLIS } from '../../../timings.ts';
import { rebalancesOf } from '../../groups/shared/rebalances.ts';
import { isGone } from '../../groups/shared/rejoins.ts';
import { grewAt, lagsByGroup, MARKERS, ownerOf, positionsIn, positionsOfGroup } from './consumers.ts';

// Committed offsets that stood still while records waited. Times are those of series.

/** So many waits show a rhythm, and a stall is so many times as long as the longest. */
export const INTERVALS = 3;
export const MIN_RECORDS = 5;
/** A consumer that works through a backlog shows its rhythm in this time. */
const BACKLOG_SECONDS = 60;
/** A stall is known up to the first missing packet, which is searched for in so many steps. */
const STEPS = 32;

interface Span {
  readonly from: number;
  readonly to: number;
}

interface Standstill extends Span {
  readonly lag: CommittedOffset;
  readonly offset: number;
  /** What its consumer did meanwhile. `overtaken`: it committed younger records of other partitions. */
  readonly state: 'present' | 'overtaken' | 'left' | 'silent' | 'resumed';
  /** A member outside the capture may have taken over. */
  readonly isUnconfirmed?: boolean;
}

/** The partitions of a topic that stood still at one consumer, with the times of the longest. */
export interface CommitStall extends Standstill {
  readonly lags: readonly CommittedOffset[];
  readonly owner: Member | null;
  readonly records: number;
  /** The longest that records waited otherwise; null where the capture shows no rhythm. */
  readonly usual: number | null;
  readonly isFetching: boolean;
}

export function lengthOf({ from, to }: Span): number {
  return to - from;
}

export function* stallsOf(cluster: Cluster): Generator<CommitStall> {
  const end = secondsAt(cluster.capture.end);
  const mayStand = (lag: CommittedOffset) => {
    const span = lag.unsettledCommits === 0 ? waiting(lag, firstWaiting(lag), movedAt(lag), end) : null;
    return span !== null && lengthOf(span) > INTERVALS * longestWait(lag, null);
  };
  for (const lags of lagsByGroup(cluster).values()) {
    const candidates = new Set(lags.filter((lag) => mayStand(lag) || pastStandstill(cluster, lag)));
    if (candidates.size === 0) continue;
    const group = stateOfGroup(cluster, lags);
    for (const [consumer, own] of indexed(lags, (lag) => ownerOf(cluster, lag) ?? lag.committer?.endpoint)) {
      if (!own.some((lag) => candidates.has(lag))) continue;
      const owner = typeof consumer === 'object' ? consumer : null;
      const progress = progressOf(consumer === undefined ? lags : own);
      for (const ofTopic of indexed(own, ({ topic }) => topic).values()) {
        const standing = ofTopic.filter((lag) => candidates.has(lag));
        const present = standing.filter(mayStand).flatMap((lag) => standstill(cluster, lag, owner, group, progress) ?? []);
        const past = standing.flatMap((lag) => pastStandstill(cluster, lag) ?? []);
        for (const same of indexed([...present, ...past], ({ state }) => state).values()) yield* unusual(cluster, same, owner, ofTopic);
      }
    }
  }
}

function movedAt({ committed }: CommittedOffset): number {
  return committed.last?.time ?? 0;
}

/** The part of a time in which records from an offset on were waiting; null if it is short. */
function waiting(lag: CommittedOffset, offset: number, since: number, to: number): Span | null {
  const end = lag.log?.highWatermark;
  if (end === undefined || to - since < MIN_STALL_SECONDS || (end.at(to) ?? 0) - offset <= MARKERS) return null;
  const from = Math.max(since, end.passed(offset + MARKERS) ?? knownSince(lag) ?? to);
  return to - from >= MIN_STALL_SECONDS ? { from, to } : null;
}

function stateOfGroup(cluster: Cluster, lags: NonEmpty<CommittedOffset>) {
  const members = cluster.groups.membersOf(lags[0].group);
  const topics = new Set(lags.filter(({ commits }) => commits > 0).map(({ topic }) => topic));
  const isEmpty = members.every(isGone);
  const hasUnknownOwner = members.some(
    ({ isNew, assignment, origin, latest }) =>
      !isNew && assignment === null && secondsOf(latest.last) - secondsOf(origin.first) >= MIN_STALL_SECONDS,
  );
  return {
    isEmpty,
    /** The capture had all its members, and would show a new one. */
    isSeenEmpty: isEmpty && capturedBrokers(cluster).has(lags[0].server) && !lacksMembers(cluster, lags),
    rebalancedAt: secondsAt(members[0]?.group.rebalances?.last),
    /** Of a partition without commits or a known owner. Groups keep the offsets of topics that they no longer read. */
    mayRead: (topic: string) => hasUnknownOwner && (topics.size === 0 || topics.has(topic)),
  };
}

/** A rebalance names a member whose requests are missing, or none of those seen commits some partition of their topics. */
function lacksMembers(cluster: Cluster, lags: NonEmpty<CommittedOffset>): boolean {
  const committed = indexed(
    lags.filter(({ commits }) => commits > 0),
    ({ topic }) => topic,
  );
  const isPartial = ([topic, same]: [string, NonEmpty<CommittedOffset>]) =>
    same.length < (cluster.topics.partitionCount(topic, same[0].server) ?? 0);
  return partlySeenGroups(cluster).has(lags[0].group) || [...committed].some(isPartial);
}

const partlySeenGroups = derived((cluster) => {
  const partial = rebalancesOf(cluster).filter(
    ({ isClassic, leader, participants }) => isClassic && !(leader && participants.every(({ member }) => member)),
  );
  return new Set(partial.map(({ group }) => group.id));
});

/** When a consumer last advanced in any partition, and when the youngest record that it committed was written. */
function progressOf(lags: readonly CommittedOffset[]) {
  const moved = lags.filter(({ committed }) => committed.first?.value !== committed.value);
  const writtenAt = ({ log, committed }: CommittedOffset) => log?.highWatermark.passed((committed.value ?? 0) - 1) ?? 0;
  return { at: maxOf(moved, movedAt), reached: maxOf(moved, writtenAt) };
}

function standstill(
  cluster: Cluster,
  lag: CommittedOffset,
  owner: Member | null,
  group: ReturnType<typeof stateOfGroup>,
  progress: ReturnType<typeof progressOf>,
): Standstill | null {
  if (owner === null && lag.commits <= INTERVALS && !group.mayRead(lag.topic)) return null;
  const offset = firstWaiting(lag);
  const confirmed = confirmedUntil(cluster, lag, owner);
  const heardAt = secondsAt((owner?.latest ?? lag.committer)?.last);
  const logSeen = secondsAt(lag.log?.highWatermark.seen);
  const hasLeft = owner?.end?.how === 'left';
  const isSilent = (hasLeft || logSeen - heardAt >= MIN_STALL_SECONDS) && wouldShowRequests(cluster, lag, owner);
  const mayBeReplaced = !group.isEmpty && group.rebalancedAt > heardAt;
  const absence = isSilent && !mayBeReplaced ? waiting(lag, offset, Math.max(movedAt(lag), progress.at), logSeen) : null;
  if (absence !== null && ceasedFetching(cluster, lag, absence, hasLeft)) {
    const isUnconfirmed = confirmed < absence.to - lengthOf(absence) / 2 && !group.isSeenEmpty;
    return { ...absence, lag, offset, state: hasLeft ? 'left' : 'silent', isUnconfirmed };
  }
  const own = waiting(lag, offset, movedAt(lag), confirmed);
  if (own !== null && !hasLeft && progress.reached > own.to - lengthOf(own) / 2) return { ...own, lag, offset, state: 'overtaken' };
  // With a backlog a consumer works through one partition at a time.
  const all = waiting(lag, offset, Math.max(movedAt(lag), progress.at), confirmed);
  return all && { ...all, lag, offset, state: hasLeft ? 'left' : isSilent && owner !== null ? 'silent' : 'present' };
}

/** Until when the offset is known to be unchanged: it was listed or repeated, or the member that has the partition sent no commit. */
function confirmedUntil(cluster: Cluster, lag: CommittedOffset, owner: Member | null): number {
  const { seen } = lag.committed;
  if (owner === null || seen === null || secondsOf(owner.steadySince) > secondsOf(seen)) return secondsAt(seen);
  // In a transaction the producer commits, on a connection of its own.
  const places = [owner.latest, ...(lag.member === owner && lag.committer ? [lag.committer] : [])];
  const [from, to] = [secondsOf(seen), Math.max(secondsOf(seen), secondsOf(owner.latest.last))];
  const times = Array.from({ length: STEPS }, (_, step) => to - ((to - from) * (STEPS - 1 - step)) / STEPS);
  return lastWhere(times, (time) => places.every((place) => wouldShow(cluster, place, seen, instantAt(time)))) ?? from;
}

/** Requests also vanish from a capture when the coordinator moves or stops. */
function wouldShowRequests(cluster: Cluster, lag: CommittedOffset, owner: Member | null): boolean {
  const latest = owner?.latest ?? lag.committer;
  if (latest === null) return false;
  const connection = connectionOf(cluster, latest);
  if (connection?.endedBy === 'server' && elapsed(latest.last, connection.ended) < IDLE_MILLIS) return false;
  return !owner?.hasLostCoordinator && wouldShow(cluster, latest, lag.committed.seen ?? latest.last, null);
}

/** The group fetched nothing. Unless its member left, the log must have grown at a broker that it used to fetch from. */
function ceasedFetching(cluster: Cluster, lag: CommittedOffset, span: Span, hasLeft: boolean): boolean {
  // A consumer of no known group that began since may have replaced a member.
  const isReplaced = positionsIn(cluster, lag).some(
    ({ origin, topic, since }) => secondsOf(since) > movedAt(lag) && cluster.groups.groupOf(origin.client, topic) === null,
  );
  const hasGrown = positionsOfGroup(cluster, lag).some((position) => grewAt(cluster, position, span.from, span.to));
  return (hasLeft || hasGrown) && !isReplaced && !isFetching(cluster, lag, span);
}

function isFetching(cluster: Cluster, lag: CommittedOffset, span: Span): boolean {
  return positionsOfGroup(cluster, lag).some(
    ({ behind, offset }) => secondsAt(behind?.seen) > span.to - lengthOf(span) / 2 || offset === lag.log?.highWatermark.value,
  );
}

/** The servers at which the capture was taken, rather than at one of their clients. */
const capturedBrokers = derived((cluster) => {
  const byServer = [...indexed(tcpConnections(cluster), ({ server }) => server).values()];
  const own = byServer.filter((all) => all.some(({ client }) => isLoopback(hostOf(client)) || hostOf(client) !== hostOf(all[0].client)));
  return new Set(own.map(([{ server }]) => server));
});

function pastStandstill(cluster: Cluster, lag: CommittedOffset): Standstill | null {
  if (lag.pause === null) return null;
  const { offset, from, confirmed, endedBy, isOneMember } = lag.pause;
  const whole = waiting(lag, offset, from, secondsOf(endedBy.last));
  if (whole === null || lengthOf(whole) <= INTERVALS * longestWait(lag, whole)) return null;
  const isCovered = isOneMember && wouldShow(cluster, endedBy, instantAt(from), endedBy.last);
  const span = isCovered ? whole : waiting(lag, offset, from, secondsOf(confirmed));
  return span && { ...span, lag, offset, state: 'resumed' };
}

/** Compares standstills with the rhythm of their consumer, which has `siblings` in the topic. */
function unusual(cluster: Cluster, all: NonEmpty<Standstill>, owner: Member | null, siblings: readonly CommittedOffset[]): CommitStall[] {
  const longest = all.reduce((one, other) => (lengthOf(other) > lengthOf(one) ? other : one));
  const isOver = longest.state === 'resumed';
  const fetching = !isOver && isFetching(cluster, longest.lag, longest);
  // A sink that commits a partition whenever a file is full has a rhythm for each.
  const peers = fetching ? all.map(({ lag }) => lag) : siblings;
  const usual = maxOf(peers, (lag) => longestWait(lag, isOver ? longest : null));
  const isKnown = peers.some(showsRhythm);
  const standing = all.filter((each) => lengthOf(each) > INTERVALS * usual);
  const records = sumOf(standing, ({ lag, offset, to }) => (lag.log?.highWatermark.at(to) ?? offset) - offset);
  if (records < MIN_RECORDS || (isOver && (!isKnown || wasBusy(siblings, longest)))) return [];
  return [{ ...longest, lags: standing.map(({ lag }) => lag), owner, records, usual: isKnown ? usual : null, isFetching: fetching }];
}

/** In the middle of a time the consumer committed records that were older than it. */
function wasBusy(lags: readonly CommittedOffset[], span: Span): boolean {
  const [from, to] = [span.from + lengthOf(span) / 3, span.to - lengthOf(span) / 3];
  const hasBacklog = ({ committed, log }: CommittedOffset) =>
    (committed.at(to) ?? 0) < (log?.highWatermark.at(from) ?? Number.POSITIVE_INFINITY);
  return lags.some((lag) => lag.committed.at(from) !== lag.committed.at(to) && hasBacklog(lag));
}

/** The longest time that the offset stood before it moved, not counting the time without records. */
function longestWait({ committed, log }: CommittedOffset, except: Span | null): number {
  let longest = 0;
  let before = committed.first;
  for (const move of committed.points()) {
    const { time, value } = before ?? move;
    const isExcepted = except !== null && time < except.to && move.time > except.from;
    if (move.time - time > longest && !isExcepted)
      longest = Math.max(longest, move.time - Math.max(time, log?.highWatermark.passed(value) ?? 0));
    before = move;
  }
  return longest;
}

/** A few quick commits of a backlog don't show how often a consumer comes back for more. */
function showsRhythm(lag: CommittedOffset): boolean {
  const [first, ...moves] = lag.committed.points();
  if (first === undefined || moves.length < INTERVALS) return false;
  const backlogEnd = lag.log?.highWatermark.at(knownSince(lag) ?? 0) ?? Number.POSITIVE_INFINITY;
  return moves.filter(({ value }) => value > backlogEnd).length >= INTERVALS || movedAt(lag) - (moves[0] ?? first).time >= BACKLOG_SECONDS;
}
