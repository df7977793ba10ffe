import { grouped, lastWhere } from '../../../../base/collections.ts';
import { isGone, type Membership, memberships } from '../../../entities/memberships.ts';
import { type CommittedOffset, knownSince, logOf } from '../../../entities/traffic.ts';
import { wouldShow } from '../../../findings/coverage.ts';
import { compareTimes, elapsed, isAfter, type Span, spanOf } from '../../../instants.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { Member } from '../../../model/members.ts';
import { secondsOf } from '../../../model/series.ts';
import { lagsByGroup, MARKERS } from '../../consumers/shared/consumers.ts';

/** Joins further apart are separate events: three times the default `max.poll.interval.ms`. */
const CYCLE_MILLIS = 900_000;
/** Two stays in a row are one restart. */
const MIN_STAYS = 3;
/** Keeps the search for a member's predecessor linear. */
const MOST_ENDED = 256;
/** A supervisor restarts a process within this time. */
const RESPAWN_MILLIS = 10_000;

/** A member that took the place of an earlier one on the same host. Its client id may be new: Java numbers them. */
export interface Rejoin {
  readonly before: Member;
  readonly after: Member;
  /** On the connection of the earlier member: its process kept running. */
  readonly isSameProcess: boolean;
}

/** One consumer that came and went again and again. */
export interface Loop {
  readonly rejoins: readonly Rejoin[];
  /** In its last whole stay it had the group to itself, and committed what there was; null where the offsets aren't known. */
  readonly drains: boolean | null;
  /** It does its work and stays away, as on a schedule. */
  readonly isJob: boolean;
}

/** For each group that rebalanced more than once, the longest first. */
export const rejoinLoops = derived((cluster) => {
  const unstable = [...memberships(cluster).values()].filter(({ rebalances }) => (rebalances?.count ?? 0) > 1);
  return new Map(unstable.map((membership) => [membership, loopsOf(cluster, membership)]));
});

export function mostly(rejoins: readonly Rejoin[], holds: (rejoin: Rejoin) => boolean): boolean {
  return rejoins.filter(holds).length * 2 >= rejoins.length;
}

function loopOf(rejoins: readonly Rejoin[], drains: boolean | null): Loop {
  const isRun = ({ before, after, isSameProcess }: Rejoin) => {
    const [present, away] = [elapsed(before.origin.first, endOf(before).last), elapsed(endOf(before).last, after.origin.first)];
    if (isSameProcess) return false;
    return drains === null ? before.end?.how === 'left' && away > Math.max(present, RESPAWN_MILLIS) : drains && away > RESPAWN_MILLIS;
  };
  return { rejoins, drains, isJob: mostly(rejoins, isRun) };
}

function loopsOf(cluster: Cluster, { group, members }: Membership): Loop[] {
  const runs = grouped(members, ({ origin }) => origin.client.host)
    .flatMap((ofHost) => runsOf(cluster, ofHost))
    .filter((run) => run.length + (run[0]?.before.isNew || run[0]?.isSameProcess ? 1 : 0) >= MIN_STAYS)
    .sort((one, other) => other.length - one.length);
  if (runs.length === 0) return [];
  const lastOf = (run: readonly Rejoin[]) => run.at(-1) as Rejoin;
  const lags = (lagsByGroup(cluster).get(group) ?? []).filter((lag) => knownSince(cluster, lag) !== null);
  // Members that stay do the work of one that fails, and each of its visits interrupts them.
  const hasStayingMember = stayingMemberTest(members);
  const alone = runs.map(lastOf).filter((rejoin) => !hasStayingMember(rejoin));
  const verdicts = new Map<Rejoin, boolean | null>();
  // Consumers of the same generations share the partitions, so they are judged together.
  for (const together of grouped(alone, ({ before, after }) => `${before.generation} ${after.generation}`)) {
    const verdict = hasDrained(cluster, lags, together);
    for (const rejoin of together) verdicts.set(rejoin, verdict);
  }
  return runs.map((run) => {
    const verdict = verdicts.get(lastOf(run));
    return loopOf(run, verdict === undefined ? false : verdict);
  });
}

/** Tells by binary search whether some member was there before a rejoin's first stay began, and still after its second began. */
function stayingMemberTest(members: readonly Member[]): (rejoin: Rejoin) => boolean {
  const byJoin = members.toSorted((one, other) => compareTimes(one.origin.first, other.origin.first));
  /** Each join, with the last packet of any member that had joined by then. */
  const joins: Span[] = [];
  for (const { origin, latest } of byJoin) {
    const heard = joins.at(-1)?.last ?? latest.last;
    joins.push({ first: origin.first, last: isAfter(heard, latest.last) ? heard : latest.last });
  }
  return ({ before, after }) => {
    const earlier = lastWhere(joins, ({ first }) => isAfter(before.origin.first, first));
    return earlier !== undefined && isAfter(earlier.last, after.origin.first);
  };
}

/** The next member's OffsetFetch shows a commit that the capture lost. */
function hasDrained(cluster: Cluster, lags: readonly CommittedOffset[], rejoins: readonly Rejoin[]): boolean | null {
  const { first, last } = spanOf(rejoins.map(({ before, after }) => ({ first: before.origin.first, last: after.latest.last })));
  const isDrained = (lag: CommittedOffset) => {
    const end = logOf(cluster, lag)?.highWatermark.at(secondsOf(first)) ?? 0;
    return (lag.committed.at(secondsOf(last)) ?? end) >= end - MARKERS;
  };
  return lags.length === 0 ? null : lags.every(isDrained);
}

/** Its last request as a member. */
export function endOf({ end, latest }: Member): Origin {
  return end?.origin ?? latest;
}

/** A join continues the stay that ended last, if it can of its own client id, so that a rolling restart gives runs of one. */
function runsOf(cluster: Cluster, members: readonly Member[]): Rejoin[][] {
  const isSeenGone = (member: Member) =>
    member.end !== null || (isGone(cluster, member) && wouldShow(cluster, member.latest, member.latest.last, null));
  const stays = members.filter(({ generation, isNew }) => generation > 0 || !isNew);
  const events = [
    ...stays.filter(({ isNew }) => isNew).map((member) => ({ member, isJoin: true, at: member.origin.first })),
    ...stays.filter(isSeenGone).map((member) => ({ member, isJoin: false, at: endOf(member).first })),
  ].sort((one, other) => compareTimes(one.at, other.at));
  const ended: Member[] = [];
  const runs = new Map<Member, Rejoin[]>();
  for (const { member, isJoin, at } of events) {
    if (!isJoin && ended.push(member) > MOST_ENDED) ended.shift();
    const isOwn = ({ origin }: Member) => origin.client === member.origin.client;
    // At -1 this takes the last.
    const [before] = isJoin ? ended.splice(ended.findLastIndex(isOwn), 1) : [];
    if (before === undefined || elapsed(before.origin.first, at) > CYCLE_MILLIS) continue;
    const run = runs.get(before) ?? [];
    run.push({ before, after: member, isSameProcess: endOf(before).endpoint === member.origin.endpoint });
    runs.delete(before);
    runs.set(member, run);
  }
  return [...runs.values()];
}
