import type { RequestInfo } from '../../../../request/request-info.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { knownSince } from '../../../entities/consumers/offsets.ts';
import { groupOfMember } from '../../../entities/groups/memberships.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { runOf } from '../../groups/runs.ts';
import { FEW_OFFSETS, MAX_UNSEEN_MARKERS, RESTART_SECONDS } from '../consumers.ts';
import { frameworkOf } from '../frameworks.ts';
import type { ConsumedPartition } from '../group-partitions.ts';
import { historyOf } from '../group-partitions.ts';
import { latePollsOf } from './late-polls.ts';

// Tells a batch job from a service. Records wait between the runs of a job, and that is no fault. Times are seconds since 1970.

// Heuristics for how long a job may stay after it has read its backlog, as when it waits for further records.
const FIRST_RUN_LINGER_SECONDS = 300;
const UNCLEAN_EXIT_LINGER_SECONDS = 30;

export type ConsumerKind = 'job' | 'service' | 'unknown';

/** A member, or else the last commit of a consumer that doesn't join its group. */
type Committer = Pick<CommittedOffset, 'member' | 'lastCommit'>;

/** How a consumer of any kind of group read one partition. */
interface Reading {
  /** The committed offset, or a share group's first offset that no member has acquired. */
  readonly position: Gauge;
  readonly logEnd: Gauge | undefined;
  /** The time from which both series describe this consumer. */
  readonly knownFrom: number;
  /** Null if the consumer doesn't join its group, or the capture lacks its coordinator. */
  readonly member: Member | null;
  /** Its last commit, or the last request of its share session. */
  readonly lastRequest: RequestInfo | null;
}

/** Whether a pause in the commits may be the time between two runs of a job. */
export function isBetweenRuns(model: Model, offset: CommittedOffset, { before, endedBy }: CommitPause): boolean {
  const run = before.member && runOf(model, before.member);
  // A consumer that is not a group member sends no LeaveGroup, so only its new connection shows that it had exited.
  const hasExited = run ? run.to < secondsOf(endedBy.sentAt) : before.lastCommit?.endpoint !== endedBy.endpoint;
  return hasExited && kindOfConsumer(model, offset, before) !== 'service';
}

/** When the run of `member` began, if an earlier run of a job advanced the offset; otherwise null. No commit was expected in between. */
export function nextRunStart(model: Model, consumed: ConsumedPartition, member: Member | null): number | null {
  const offset = historyOf(consumed);
  const run = member && runOf(model, member);
  if (!run || !offset?.advancingMember || run === runOf(model, offset.advancingMember)) return null;

  const previousRun = { member: offset.advancingMember, lastCommit: offset.advancingCommit };
  return kindOfConsumer(model, offset, previousRun) === 'service' ? null : run.from;
}

/** {@link kindOfReader} for a consumer that commits offsets. */
export function kindOfConsumer(model: Model, offset: CommittedOffset, { member, lastCommit }: Committer): ConsumerKind {
  const { committed: position, log } = offset;
  return kindOfReader(model, { position, logEnd: log?.highWatermark, knownFrom: knownSince(offset) ?? 0, member, lastRequest: lastCommit });
}

/**
 * What kind of consumer has stopped. A `job` read the records that it found at its start, and exited soon afterwards. The kind is
 * `unknown` if the consumer exited soon after the capture began, which shows neither its start nor a backlog. It is also
 * `unknown` for a consumer that calls `assign()` and has not closed its connection, since that one may hang.
 */
export function kindOfReader(model: Model, { position, logEnd, knownFrom, member, lastRequest }: Reading): ConsumerKind {
  // Connect tasks and Streams applications don't exit when they have read everything.
  if (member !== null && frameworkOf(member.lastRequest.client) !== null) return 'service';

  const run = member && runOf(model, member);
  const isStartCaptured = run?.firstMember.isNew ?? false;
  if (member !== null && !hasExitedLikeJob(model, member, isStartCaptured)) return 'service';

  const exitedAt = secondsAt((member?.lastRequest ?? lastRequest)?.answeredAt);
  const observedFrom = Math.max(knownFrom, run?.from ?? 0);
  const backlogEnd = logEnd?.at(observedFrom) ?? 0;
  const backlog = backlogEnd - (position.at(observedFrom) ?? 0);
  const lastOffset = position.at(Math.max(exitedAt, observedFrom)) ?? 0;
  const caughtUpAt = Math.max(observedFrom, position.roseAboveAt(Math.min(backlogEnd, lastOffset) - 1) ?? 0);

  // A job spends most of its run on its backlog, whereas a service keeps running long after it has caught up.
  const backlogSeconds = caughtUpAt - observedFrom;
  if (exitedAt - caughtUpAt >= Math.max(maxLingerSeconds(model, member), backlogSeconds)) return 'service';

  // A job need not read what is written during its run. But a consumer that stayed for long without reading that was hanging.
  const dueAt = Math.max(observedFrom, exitedAt - backlogSeconds - RESTART_SECONDS);
  const unreadCount = (logEnd?.at(Math.min(dueAt, exitedAt)) ?? 0) - lastOffset;
  const maxUnreadCount = exitedAt - dueAt < MIN_STALL_SECONDS ? FEW_OFFSETS : MAX_UNSEEN_MARKERS;
  if (unreadCount > maxUnreadCount) return 'service';

  if (member === null) return lastRequest !== null && connectionOf(model, lastRequest)?.endedBy === 'client' ? 'job' : 'unknown';
  return isStartCaptured || backlog > FEW_OFFSETS ? 'job' : 'unknown';
}

function hasExitedLikeJob(model: Model, member: Member, isStartCaptured: boolean): boolean {
  // A member that exceeds `max.poll.interval.ms` leaves too, but keeps running.
  if (member.end !== null)
    return member.end.how === 'left' && !latePollsOf(model, groupOfMember(model, member)).some((poll) => poll.member === member);

  // A script may exit without closing its consumer. That looks like a crash, so it counts only if the start of the run was captured.
  return isStartCaptured && connectionOf(model, member.lastRequest)?.endedBy === 'client';
}

function maxLingerSeconds(model: Model, member: Member | null): number {
  if (member === null) return RESTART_SECONDS;
  if (member.end === null) return UNCLEAN_EXIT_LINGER_SECONDS;

  // A group that first starts during the capture may also be a console consumer that somebody watches for a while.
  const run = runOf(model, member);
  return run?.isFirst && run.firstMember.isNew ? FIRST_RUN_LINGER_SECONDS : RESTART_SECONDS;
}
