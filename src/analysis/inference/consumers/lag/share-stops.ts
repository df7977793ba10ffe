// Decides whether a share group has stopped reading a partition. Records also wait for a healthy group: while a member works on a long
// batch, during a restart, between the runs of a job, and behind an open transaction. Times are seconds since 1970.

import { groupBy, maxOf } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { type SharePartition, sharePartitionsOf } from '../../../entities/consumers/shares.ts';
import { type Membership, memberships } from '../../../entities/groups/memberships.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { ShareSession } from '../../../model/consumers/share-groups/share-locks.ts';
import type { Member } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { isCapturedAtServer, showsAllWrites } from '../../capture/capture-point.ts';
import { lastResumedAt } from '../../capture/interruptions.ts';
import { runOf } from '../../groups/runs.ts';
import { STALL_FACTOR } from '../commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS, RESTART_SECONDS } from '../consumers.ts';
import { kindOfReader } from '../stalls/batch-jobs.ts';

/** The default of `group.share.record.lock.duration.ms`. */
export const DEFAULT_LOCK_MILLIS = 30_000;

export interface ShareStop {
  readonly lastAcquiredAt: number;
  /** The member that has sent nothing since before its lock ran out; null if the members are gone instead. */
  readonly silentClient: Client | null;
  /** The members left, and may be a job. */
  readonly mayRunAgain: boolean;
}

/** The time in which no member of a share group has read a partition. */
interface Silence {
  readonly share: SharePartition;
  readonly logEnd: Gauge;
  /** The session of the member that read the partition last. */
  readonly session: ShareSession;
  readonly since: number;
  readonly until: number;
}

/**
 * Null unless the group had stopped by `end`, and never resumed. It can stop in three ways:
 *
 * - A member went silent while it held records, and their locks ran out.
 * - The members vanished without finishing, as when they are killed.
 * - The members finished and left. That is no stop while a job takes its usual pause.
 */
export function shareStopOf(model: Model, share: SharePartition, logEnd: Gauge, end: number): ShareStop | null {
  const { latestSession: session, nextOffset } = share;
  if (session === null || !showsAllMembers(model, session.lastRequest.server)) return null;

  const lastAcquiredAt = secondsAt(nextOffset.lastSeenAt);
  const since = Math.max(lastAcquiredAt, secondsOf(session.lastRequest.answeredAt), lastResumedAt(model, end));
  const silence = { share, logEnd, session, since, until: end };
  const locksExpireAt = lockExpiryOf(silence);

  const keptRecordsLocked = locksExpireAt !== null && !hasClosedBefore(session, locksExpireAt);
  if (keptRecordsLocked) {
    // A member that is still working acknowledges its records or renews their lock in time.
    const isMemberSilent = locksExpireAt <= end && haveRecordsWaited(silence, MIN_STALL_SECONDS);
    return isMemberSilent ? { lastAcquiredAt, silentClient: session.lastRequest.client, mayRunAgain: false } : null;
  }

  if (!isGroupGone(model, silence)) return null;

  const hasFinished = session.isClosed && locksExpireAt === null;
  if (!hasFinished) return { lastAcquiredAt, silentClient: null, mayRunAgain: false };

  const { kind, pauseSeconds } = lastRunOf(model, share, logEnd, session);
  const isUsualPause = kind === 'job' && end - since <= STALL_FACTOR * pauseSeconds;
  return isUsualPause ? null : { lastAcquiredAt, silentClient: null, mayRunAgain: kind !== 'service' };
}

/** The latest time at which the locks on the member's unacknowledged records run out; null if it has no such records. */
function lockExpiryOf({ share, session, since }: Silence): number | null {
  const heldRecords = share.acquisitions.filter((each) => each.session === session && each.state === 'acquired');
  if (heldRecords.length === 0) return null;
  return since + maxOf(heldRecords, ({ lockMillis }) => lockMillis || DEFAULT_LOCK_MILLIS) / 1000;
}

function hasClosedBefore({ isClosed, knownUntil }: ShareSession, time: number): boolean {
  return isClosed && knownUntil < time;
}

/** Whether the whole group has left records waiting for longer than a restart takes. */
function isGroupGone(model: Model, silence: Silence): boolean {
  // If the group still fetches elsewhere, it may just have unsubscribed from the topic.
  const lastRequestAt = lastRequestTimes(model).get(silence.share.group) ?? 0;
  return lastRequestAt <= silence.until - RESTART_SECONDS && haveRecordsWaited(silence, RESTART_SECONDS);
}

/** Whether the silence has lasted for `seconds`, and records have been waiting for that long. */
function haveRecordsWaited({ share, logEnd, since, until }: Silence, seconds: number): boolean {
  const time = until - seconds;
  return since <= time && (logEnd.minus(share.nextOffset, time) ?? 0) > MAX_UNSEEN_MARKERS;
}

/** Whether a share group has stopped reading some of these partitions, but only as a job does between its runs. */
export function mayBeBetweenRuns(partitions: readonly { readonly shareStop?: ShareStop | null }[]): boolean {
  const stops = partitions.flatMap(({ shareStop }) => shareStop ?? []);
  return stops.length > 0 && stops.every(({ mayRunAgain }) => mayRunAgain);
}

/** Whether the capture would show the requests of every member to a broker. One on a member's host lacks those of the others. */
export function showsAllMembers(model: Model, server: Server): boolean {
  return isCapturedAtServer(model, server) || showsAllWrites(model);
}

/** Whether the members ran as a job or a service, and how long the group had paused before that run; 0 if that is unknown. */
function lastRunOf(model: Model, { group, nextOffset }: SharePartition, logEnd: Gauge, { memberId, lastRequest }: ShareSession) {
  const member = membersById(model).get(group)?.get(memberId) ?? null;
  // Without the coordinator's traffic, only the member's connection shows when it started.
  const startedAt = (member && runOf(model, member)?.from) ?? secondsAt(connectionOf(model, lastRequest)?.first);
  const knownFrom = Math.max(startedAt, nextOffset.first?.time ?? 0, logEnd.first?.time ?? 0);
  const kind = kindOfReader(model, { position: nextOffset, logEnd, knownFrom, member, lastRequest });

  const earlierAcquisition = nextOffset.samples().findLast(({ time }) => time < startedAt);
  return { kind, pauseSeconds: startedAt - (earlierAcquisition?.time ?? startedAt) };
}

const membersById = memoized((model) => {
  const byId = ({ members }: Membership) => new Map<string | null, Member>(members.map((member) => [member.id, member]));
  return new Map(Array.from(memberships(model), ([group, membership]) => [group, byId(membership)]));
});

/** When each share group last fetched or acknowledged, in any partition. */
const lastRequestTimes = memoized((model) => {
  const lastRequestAt = ({ latestSession }: SharePartition) => secondsAt(latestSession?.lastRequest.answeredAt);
  const byGroup = groupBy(sharePartitionsOf(model), ({ group }) => group);
  return new Map(Array.from(byGroup, ([group, shares]) => [group, maxOf(shares, lastRequestAt)]));
});
