import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, type Span, spanOf } from '../../../request/instants.ts';
import type { Group } from '../../entities/groups.ts';
import { memberships } from '../../entities/memberships.ts';
import { type CommittedOffset, committedOffsetsOf } from '../../entities/offsets.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import type { Reread } from '../../model/fetch-position.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';
import { nextRecord } from '../../model/skipped-offsets.ts';
import { movedAt } from './commit-rhythm.ts';
import { consumerKey } from './consumers.ts';
import { committedOffsetsOfConsumer, positionsOfConsumer } from './partition-consumers.ts';

// Finds consumers that read the same offset again and again, because they seek back to it or keep restarting there. A `FetchPosition`
// describes the reads of one partition on one connection.
//
// A `Reread` says that one `offset` was read `count` times, from `first` to `last`. A position keeps its latest one (`reread`), and the
// most often repeated one before that (`longestReread`).

/** Rebalances and ordinary retries read the same offset fewer times than this, or for a shorter time. */
const MIN_READS = 5;
const MIN_MILLIS = 5000;
/** Fewer restarts at the same offset are enough if the group's other partitions advance meanwhile. */
const MIN_STARTS = 3;

export interface RereadLoop extends Reread {
  /** The latest connection that read the offset. */
  readonly position: FetchPosition;
  readonly group: Group | null;
  /** Each read was the first of a new connection. */
  readonly isRestart: boolean;
  /** The consumer got past the offset in the end. */
  readonly isOver: boolean;
}

interface ConnectionReread extends Reread {
  readonly position: FetchPosition;
}

export function rereadLoopsOf(model: Model): RereadLoop[] {
  return [...seekLoops(model), ...restartLoops(model)].filter(({ first, last }) => elapsed(first, last) >= MIN_MILLIS);
}

function seekLoops(model: Model): RereadLoop[] {
  const rereads: ConnectionReread[] = [];
  for (const position of positionsOf(model)) {
    if (position.reread === null) continue;
    if (position.longestReread !== null) rereads.push({ ...position.longestReread, position });
    rereads.push({ ...position.reread, position });
  }

  return groupByFields(rereads, ({ position, offset }) => [consumerKey(position), offset])
    .flatMap(splitByProcess)
    .flatMap((processRereads) => seekLoopOf(model, processRereads) ?? []);
}

/**
 * Sorts the rereads by time, in place, and returns one list for each process. Consecutive connections are assumed to be one process. If any
 * overlap, several processes share a client id, and each reread counts as a process of its own.
 */
function splitByProcess(rereads: NonEmpty<ConnectionReread>): NonEmpty<ConnectionReread>[] {
  rereads.sort((one, other) => compareTimes(one.first, other.first));

  const hasOverlap = rereads.some(({ last }, index) => {
    const next = rereads[index + 1];
    return next !== undefined && isAfter(last, next.first);
  });
  return hasOverlap ? rereads.map((reread) => [reread]) : [rereads];
}

/** `rereads` are those of one process at one offset. */
function seekLoopOf(model: Model, rereads: NonEmpty<ConnectionReread>): RereadLoop | null {
  const count = sumOf(rereads, (reread) => reread.count);
  if (count < MIN_READS) return null;

  const { position, offset } = rereads.at(-1) ?? rereads[0];
  const loop = { offset, count, ...spanOf(rereads), position };

  // If the client id is used in several groups, the committed offset tells which one this is.
  const candidates = committedOffsetsOfConsumer(model, position);
  const committedOffset = candidates.length === 1 ? candidates[0] : soleOffsetWithValue(candidates, offset, loop.last);
  const group = committedOffset?.group ?? position.group;

  // A consumer that keeps asking for the log start, as `seekToBeginning` does, reloads the topic on purpose, unless rebalances cause that.
  // As a heuristic, ListOffsets must have returned this offset as the log start at least once for every three reads.
  const logStartLookups = model.fetchers.timesListed(position.request.client, position.partition.index, offset);
  const isReload = logStartLookups >= count / 3;
  if (isReload && !isExplainedByRebalances(model, group, count)) return null;

  return { ...loop, group, isRestart: false, isOver: hasMovedOn(model, loop, committedOffset) };
}

/** The committed offset that had this value at a time; undefined if none or several had it. */
function soleOffsetWithValue(offsets: readonly CommittedOffset[], value: number, time: PacketPosition): CommittedOffset | undefined {
  const matches = offsets.filter(({ committed }) => committed.at(secondsOf(time)) === value);
  return matches.length === 1 ? matches[0] : undefined;
}

/** Each rebalance sends a consumer back to its committed offset. Rebalances explain the reads if there were at least half as many. */
export function isExplainedByRebalances(model: Model, group: Group | null, readCount: number): boolean {
  if (group === null) return false;

  const rebalanceCount = memberships(model).get(group)?.rebalances?.count ?? 0;
  return rebalanceCount >= readCount / 2;
}

/** Whether the consumer later reread another offset, committed a higher one, or got further records when the next retry was overdue. */
function hasMovedOn(model: Model, loop: ConnectionReread, committedOffset: CommittedOffset | undefined): boolean {
  const { position, offset, last } = loop;
  if (position.reread?.offset !== offset) return true;

  const lastCommit = committedOffset?.committed.last;
  if (lastCommit && lastCommit.value > offset && lastCommit.time > secondsOf(last)) return true;

  return positionsOfConsumer(model, position).some((other) => {
    const isSameOrLaterConnection = other === position || isAfter(other.request.sentAt, last);
    const lastRecordsAt = other.fetchLag?.lastSeenAt ?? null;
    return isSameOrLaterConnection && elapsed(last, lastRecordsAt) > maxRetryGapMillis(loop);
  });
}

/** How long the next reread may take to come: ten times the mean gap, since retries may back off exponentially. */
export function maxRetryGapMillis({ first, last, count }: Reread): number {
  return Math.max(MIN_MILLIS, (10 * elapsed(first, last)) / count);
}

/** A consumer that crashes on a record starts at its group's committed offset on each new connection, whatever its client id. */
function* restartLoops(model: Model): Generator<RereadLoop> {
  const committedOffsetAtStart = (position: FetchPosition) =>
    soleOffsetWithValue(committedOffsetsOfConsumer(model, position), position.firstOffset, position.request.answeredAt);

  for (const starts of repeatedStarts(model)) {
    for (const [committedOffset, groupStarts] of groupBy(starts, committedOffsetAtStart)) {
      if (committedOffset === undefined) continue;
      const loop = restartLoopOf(model, committedOffset, groupStarts);
      if (loop !== null) yield loop;
    }
  }
}

/** Each list has the connections that began at the same offset of one partition, and got records. */
function repeatedStarts(model: Model): NonEmpty<FetchPosition>[] {
  // `fetchLag` is null until a response has records. `firstOffset` is -1 if the capture lacks the request for the first offset.
  const positionsWithRecords = positionsOf(model).filter(({ fetchLag, firstOffset }) => fetchLag !== null && firstOffset >= 0);
  const hasEnoughStarts = (positions: readonly FetchPosition[]) => positions.length >= MIN_STARTS;

  return [...groupBy(positionsWithRecords, ({ topic }) => topic).values()]
    .filter(hasEnoughStarts)
    .flatMap((positions) => groupByFields(positions, ({ partition, firstOffset }) => [partition, firstOffset]))
    .filter(hasEnoughStarts);
}

function restartLoopOf(model: Model, committedOffset: CommittedOffset, starts: NonEmpty<FetchPosition>): RereadLoop | null {
  const count = starts.length;
  const span = spanOf(starts.map(({ request }) => request.answeredAt));
  if (count < MIN_STARTS) return null;
  if (count < MIN_READS && !advancedOnlyElsewhere(model, committedOffset, span)) return null;

  const { group, committed, lastCommit, log } = committedOffset;
  const position = starts.at(-1) ?? starts[0];
  const offset = position.firstOffset;
  const isOver = committed.value !== offset;
  // `nextRecord` skips offsets that an application never sees, such as transaction markers. A consumer can't crash on those.
  const deliveredCount = position.deliveredTo - nextRecord(log?.skipped, offset);
  if (deliveredCount <= 0) return null;

  // A consumer that commits the offset of its last record, instead of the next offset, gets that one record again at each start. If it
  // repeats the commit after a restart, it has processed the record and is not stuck.
  const secondStart = starts[1] ?? position;
  const isCommittedAgain = !isOver && lastCommit !== null && isAfter(lastCommit.sentAt, secondStart.request.answeredAt);
  if (deliveredCount === 1 && isCommittedAgain) return null;

  return { offset, count, ...span, position, group, isRestart: true, isOver };
}

/** Whether a group is still at one offset, although it advanced in another partition during a span. */
function advancedOnlyElsewhere(model: Model, offset: CommittedOffset, { first, last }: Span): boolean {
  if (movedAt(offset) > secondsOf(first)) return false;

  const movedOffsets = movedOffsetsByGroup(model).get(offset.group) ?? [];
  return movedOffsets.some(({ committed }) => {
    const valueBefore = committed.at(secondsOf(first));
    const valueAfter = committed.at(secondsOf(last)) ?? 0;
    return valueBefore !== null && valueAfter > valueBefore;
  });
}

const movedOffsetsByGroup = memoized((model) => {
  const movedOffsets = committedOffsetsOf(model).filter(({ committed }) => committed.first?.value !== committed.value);
  return groupBy(movedOffsets, ({ group }) => group);
});
