import { groupByFields, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { compareTimes, elapsed, isAfter, isBefore, spanOf } from '../../../../request/instants.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { type FetchPosition, positionsOf } from '../../../entities/consumers/positions.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import { MIN_READS, type Reread, type SeekReread } from '../../../model/consumers/fetch-position.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { showsAllRequests } from '../../capture/capture-point.ts';
import { consumerKey } from '../consumers.ts';
import { committedOffsetsOfConsumer, positionsOfConsumer } from '../partition-consumers.ts';
import { latePollsOf } from './late-polls.ts';
import { MIN_LOOP_MILLIS, type RereadLoop, soleOffsetWithValue } from './loop-criteria.ts';

// Finds consumers that keep seeking back. A `Reread` says that one `offset` was read `count` times, from `first` to `last`.
// A `FetchPosition` describes the reads of one partition on one connection.

/** Quicker rereads are not due to a timeout. This is the broker's default `group.min.session.timeout.ms`. */
const MIN_SLOW_POLL_MILLIS = 6000;

export type LoopCause = 'record' | 'rebalances' | 'record-or-slowness';

interface ConnectionReread extends SeekReread {
  readonly position: FetchPosition;
}

export const seekLoops = memoized((model): RereadLoop[] => {
  const rereads: ConnectionReread[] = [];
  for (const position of positionsOf(model)) {
    const { pastLoops, mostRepeatedReread, latestReread } = position;
    if (latestReread === null) continue;

    // If there are past loops, the most repeated reread is one of them.
    const earlierRereads = pastLoops?.kept ?? [mostRepeatedReread];
    for (const reread of [...earlierRereads, latestReread]) {
      if (reread !== null) rereads.push({ ...reread, position });
    }
  }

  return groupByFields(rereads, ({ position, offset }) => [consumerKey(position), offset])
    .flatMap(splitByProcess)
    .flatMap((processRereads) => seekLoopOf(model, processRereads) ?? []);
});

/**
 * Sorts the rereads by time, in place, and returns one list for each process. Consecutive connections are assumed to be one process. If any
 * overlap, several processes share a client id, and each reread counts as a process of its own.
 */
function splitByProcess(rereads: NonEmpty<ConnectionReread>): NonEmpty<ConnectionReread>[] {
  rereads.sort((one, other) => compareTimes(one.first, other.first));

  const hasOverlap = rereads.some(({ last }, index) => {
    const next = rereads[index + 1];
    return next !== undefined && isBefore(next.first, last);
  });
  return hasOverlap ? rereads.map((reread) => [reread]) : [rereads];
}

/** `rereads` are those of one process at one offset. */
function seekLoopOf(model: Model, rereads: NonEmpty<ConnectionReread>): RereadLoop | null {
  const count = sumOf(rereads, (reread) => reread.count);
  if (count < MIN_READS) return null;

  const { position, offset, lastGapMillis } = rereads.at(-1) ?? rereads[0];
  const loop = { offset, count, ...spanOf(rereads), lastGapMillis, position };

  // If the client id is used in several groups, the committed offset tells which one this is.
  const candidates = committedOffsetsOfConsumer(model, position);
  const committedOffset = candidates.length === 1 ? candidates[0] : soleOffsetWithValue(candidates, offset, loop.last);
  const group = committedOffset?.group ?? position.group;

  const reloadsOnPurpose = keepsSeekingToBeginning(model, loop) && !isExplainedByRebalances(model, group, count);
  if (reloadsOnPurpose) return null;

  return { ...loop, group, isRestart: false, isOver: hasMovedOn(model, loop, committedOffset) };
}

/** Whether ListOffsets requests for the log start, as `seekToBeginning` sends them, account for at least a third of the reads. */
function keepsSeekingToBeginning(model: Model, { position, offset, count }: ConnectionReread): boolean {
  const logStartLookups = model.fetchers.countLogStartLookups(position.request.client, position.partition.index, offset);
  return logStartLookups >= count / 3;
}

/**
 * Why a consumer reads an offset again. A member that is too slow is removed from its group, joins again, and goes back to its committed
 * offset, or it crashes on the failed commit. Its fetches are then those of a consumer that fails on a record.
 */
export function causeOfLoop(model: Model, { group, count, first, last, isRestart }: RereadLoop): LoopCause {
  if (!isRestart && isExplainedByRebalances(model, group, count)) return 'rebalances';
  if (elapsed(first, last) / (count - 1) < MIN_SLOW_POLL_MILLIS) return 'record';

  const mayBeSlow = group === null ? !showsAllRequests(model) : pollsTooLate(model, group);
  return mayBeSlow ? 'record-or-slowness' : 'record';
}

export function pollsTooLate(model: Model, group: Group | null): boolean {
  return group !== null && latePollsOf(model, group).some(({ isCertain }) => isCertain);
}

/** Each rebalance sends a consumer back to its committed offset. Rebalances explain the reads if there were at least half as many. */
function isExplainedByRebalances(model: Model, group: Group | null, readCount: number): boolean {
  if (group === null) return false;

  const rebalanceCount = memberships(model).get(group)?.rebalances?.count ?? 0;
  return rebalanceCount >= readCount / 2;
}

function hasMovedOn(model: Model, loop: ConnectionReread, committedOffset: CommittedOffset | undefined): boolean {
  const rereadsAnotherOffset = loop.position.latestReread?.offset !== loop.offset;
  const lastCommit = committedOffset?.committed.last;
  const committedPastLoop = lastCommit && lastCommit.value > loop.offset && lastCommit.time > secondsOf(loop.last);
  return rereadsAnotherOffset || committedPastLoop || gotRecordsLongAfter(model, loop);
}

/** Whether the consumer still got records when its next retry was overdue, so that it must have stopped retrying. */
function gotRecordsLongAfter(model: Model, loop: ConnectionReread): boolean {
  const isSameOrLaterConnection = (position: FetchPosition) => position === loop.position || isAfter(position.request.sentAt, loop.last);
  const lastRecordsTimes = positionsOfConsumer(model, loop.position)
    .filter(isSameOrLaterConnection)
    .map(({ fetchLag }) => fetchLag?.lastSeenAt ?? null);
  return lastRecordsTimes.some((lastRecordsAt) => elapsed(loop.last, lastRecordsAt) > maxRetryGapMillis(loop));
}

/** How long the next reread may take to come: ten times the mean gap, since retries may back off exponentially. */
export function maxRetryGapMillis({ first, last, count }: Reread): number {
  return Math.max(MIN_LOOP_MILLIS, (10 * elapsed(first, last)) / count);
}
