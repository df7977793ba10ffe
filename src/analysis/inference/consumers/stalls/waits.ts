import { maxOf } from '../../../../base/collections.ts';
import { lengthOf, middleOf, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { firstUncommittedOffset, hasKnownValue } from '../../../entities/consumers/offsets.ts';
import { groupAt } from '../../../entities/groups/groups.ts';
import type { CommitPause } from '../../../model/consumers/group-offset.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { hasUnreadTraffic } from '../../capture/blind-spots.ts';
import { coverageOf } from '../../capture/capture-point.ts';
import { absenceOf } from '../../groups/presence.ts';
import { wouldShowRequests } from '../commit-coverage.ts';
import { movedAt } from '../commit-rhythm.ts';
import type { ConsumedPartition } from '../group-partitions.ts';
import { historyOf, isWithoutCommit } from '../group-partitions.ts';
import { commitsHiddenSince, interruptionSince } from '../lag/lag-coverage.ts';
import { isLogEndOld } from '../lag/log-end-age.ts';
import { nextRunStart } from './batch-jobs.ts';
import type { Consumer } from './consumer.ts';
import { fetchActivityOf, isGroupFetching, stoppedFetchingAt } from './fetch-activity.ts';
import { pauseConfirmedUntil } from './unchanged-offsets.ts';
import { spanWithWaitingRecords } from './waiting-records.ts';

// Finds the periods in which a committed offset did not advance although there were records to commit. Times are seconds since 1970, and
// `end` is the end of the examined time window.

/** Records may wait this long while their consumer reads newer ones of other partitions. This is a heuristic. */
export const MIN_OVERTAKEN_SECONDS = 2 * MIN_STALL_SECONDS;

/** The span decides whether the wait is a stall. It leaves out time that the consumer may have spent on the backlog of other partitions. */
export interface Wait extends Period {
  /** Since when the records have waited, including that time. This is the start that is reported. */
  readonly waitingFrom: number;
  readonly consumed: ConsumedPartition;
  /** The oldest record that is known to be uncommitted. */
  readonly offset: number;
  /**
   * - `present`: the consumer is still there, but commits nothing new.
   * - `overtaken`: it committed records of other partitions that were written much later.
   * - `stuck`: it doesn't get past the record at `offset`.
   * - `left`: it left the group.
   * - `silent`: it no longer sends requests.
   * - `resumed`: the offset advanced again later.
   */
  readonly state: 'present' | 'overtaken' | 'stuck' | 'left' | 'silent' | 'resumed';
  /** Set if the state is `resumed`. */
  readonly pause: CommitPause | null;
  /** The time after which the capture would miss a commit; null if it would show one up to `end`. */
  readonly hiddenSince: number | null;
}

/** What a consumer did last, in any of its partitions. */
interface Activity {
  readonly member: Member | null;
  readonly lastRequestAt: number;
  readonly advancedAt: number;
  /** When the newest record that it has committed was produced. */
  readonly newestWrittenAt: number;
  readonly hasNeverFetched: boolean;
  /** Null unless the capture was taken on its host, where only its fetches show new records. */
  readonly stoppedFetchingAt: number | null;
}

/** The waits that a commit has ended. Each covers only the time in which the capture would have shown a commit. */
export function pastWaits(model: Model, consumed: CommittedOffset): Wait[] {
  return consumed.pauses.flatMap((pause) => {
    const { offset, from, server } = pause;
    // What seemed to be an earlier coordinator may have turned out to be in another cluster.
    if (groupAt(model, consumed.groupId, server) !== consumed.group) return [];

    const span = spanWithWaitingRecords(consumed, offset, { from, to: pauseConfirmedUntil(model, consumed, pause) });
    return span === null ? [] : { ...span, waitingFrom: span.from, consumed, offset, state: 'resumed', pause, hiddenSince: null };
  });
}

/** The waits that no commit had ended by `end`. */
export function unresolvedWaits(model: Model, { member, partitions, offsets, advancedOffsets }: Consumer, end: number): Wait[] {
  const showsOwnFetches = member !== null && coverageOf(model).atClient !== 'no' && !hasUnreadTraffic(model);
  const activity = {
    member,
    lastRequestAt: member
      ? secondsOf(member.lastRequest.answeredAt)
      : maxOf(offsets, ({ lastCommit }) => secondsAt(lastCommit?.answeredAt)),
    advancedAt: maxOf(advancedOffsets, movedAt),
    // A committed offset names the next record to read. A record was written when the high watermark rose above its offset.
    newestWrittenAt: maxOf(advancedOffsets, ({ log, committed }) => log?.highWatermark.roseAboveAt((committed.value ?? 0) - 1) ?? 0),
    hasNeverFetched: member !== null && fetchActivityOf(model, member.lastRequest.client, { from: 0, to: end }) === 'none',
    stoppedFetchingAt: showsOwnFetches ? stoppedFetchingAt(model, member.lastRequest.client, end) : null,
  };

  const knownPartitions = partitions.filter((consumed) => isWithoutCommit(consumed) || hasKnownValue(consumed));
  return knownPartitions.flatMap((consumed) => waitAtLastOffset(model, consumed, activity, end) ?? []);
}

/** Whether the offset was committed again, well after a time. */
export function repeatsCommit(consumed: ConsumedPartition, time: number): boolean {
  return secondsAt(historyOf(consumed)?.lastCommit?.answeredAt) >= time + MIN_STALL_SECONDS;
}

function waitAtLastOffset(model: Model, consumed: ConsumedPartition, activity: Activity, end: number): Wait | null {
  const { time: reachedAt, value: offset } = lastOffsetOf(consumed);
  if (end - reachedAt < MIN_STALL_SECONDS) return null;

  const hiddenSince = isWithoutCommit(consumed) ? null : commitsHiddenSince(model, consumed, end);
  const dueFrom = Math.max(reachedAt, nextRunStart(model, consumed, activity.member) ?? reachedAt);
  const waitingFrom = spanWithWaitingRecords(consumed, offset, { from: dueFrom, to: end })?.from ?? end;
  const waitOf = (state: Wait['state'], span: Period | null) =>
    span && { ...span, waitingFrom: Math.min(waitingFrom, span.from), consumed, offset, state, pause: null, hiddenSince };

  // A consumer with a backlog works through one partition at a time, so it is idle only while none of its offsets advances. But a backlog
  // doesn't explain the wait of a partition that was overtaken.
  const activeSpan = { from: waitingFrom, to: activity.advancedAt };
  const wasOvertaken = lengthOf(activeSpan) >= MIN_OVERTAKEN_SECONDS && activity.newestWrittenAt > middleOf(activeSpan);
  const idleSince = wasOvertaken ? dueFrom : Math.max(reachedAt, activity.advancedAt);

  // Case 1: the consumer has stopped. The wait counts up to the end, although an unseen consumer may commit after `hiddenSince`.
  const spanToEnd = spanWithWaitingRecords(consumed, offset, { from: idleSince, to: end });
  const stop = spanToEnd && howConsumerStopped(model, consumed, activity, spanToEnd);
  if (stop !== null) return waitOf(stop, spanToEnd);

  // Case 2: this partition waits while the consumer commits much newer records of other partitions, so a backlog is not the reason.
  const visibleSpan = { from: dueFrom, to: hiddenSince ?? end };
  const partitionSpan = spanWithWaitingRecords(consumed, offset, visibleSpan);
  if (partitionSpan !== null && activity.newestWrittenAt > middleOf(partitionSpan)) return waitOf('overtaken', partitionSpan);

  // Case 3: the consumer advances none of its partitions.
  const idleSpan = { from: Math.max(visibleSpan.from, idleSince), to: visibleSpan.to };
  if (partitionSpan !== null) return waitOf('present', spanWithWaitingRecords(consumed, offset, idleSpan));

  // Case 4: the log end is unknown, because the consumer doesn't fetch.
  const isLogEndUnknown = consumed.log === undefined || isLogEndOld(model, consumed.log, end);
  return isLogEndUnknown ? waitOf('present', spanWithoutFetches(consumed, activity, idleSpan)) : null;
}

/** The part of `idleSpan` in which the consumer certainly was not just waiting for records; null if there is none. */
function spanWithoutFetches(consumed: ConsumedPartition, activity: Activity, idleSpan: Period): Period | null {
  // A consumer that repeats its commit without ever fetching must hold unprocessed records.
  if (activity.hasNeverFetched) return repeatsCommit(consumed, idleSpan.from) ? idleSpan : null;
  if (activity.stoppedFetchingAt === null) return null;

  const span = { from: Math.max(idleSpan.from, activity.stoppedFetchingAt), to: idleSpan.to };
  return lengthOf(span) >= MIN_STALL_SECONDS ? span : null;
}

function lastOffsetOf(consumed: ConsumedPartition): Point {
  return isWithoutCommit(consumed) ? consumed.uncommittedFrom : { time: movedAt(consumed), value: firstUncommittedOffset(consumed) };
}

/** Null if the consumer is still there at the end of the wait, or if the capture would miss its requests. */
function howConsumerStopped(
  model: Model,
  consumed: ConsumedPartition,
  { member, lastRequestAt }: Activity,
  wait: Period,
): 'left' | 'silent' | null {
  if (member !== null && absenceOf(model, member, wait.to)?.kind === 'left') return 'left';
  if (isWithoutCommit(consumed)) return null;

  const capturedUntil = interruptionSince(model, consumed, wait.to) ?? wait.to;
  if (capturedUntil - lastRequestAt < MIN_STALL_SECONDS) return null;

  // A consumer that doesn't join its group sends no heartbeats, so only its fetches show that it is there.
  if (member === null && isGroupFetching(model, consumed, wait)) return null;
  return wouldShowRequests(model, consumed, member, capturedUntil) ? 'silent' : null;
}
