// A response to a write with acks=1 shows where the leader's log ends, but not whether consumers may read up to there: that takes the
// followers. Where no response showed the high watermark, it is assumed to have followed such writes, unless it was last seen to stand still.
//
// This is decided for each query, because a producer may name the topic that a consumer knows only by its id, and because a later
// response may refute the assumption. Times are seconds since 1970.

import { countWhile, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { overlaps, type Period } from '../../../base/period.ts';
import type { Model } from '../../model/model.ts';
import type { Gauge } from '../../model/statistics/gauge.ts';
import type { Point } from '../../model/statistics/gauge-intervals.ts';
import { secondsAt } from '../../model/statistics/series.ts';
import { REPLICATION_SECONDS } from '../../model/traffic/reported-offsets.ts';
import type { StoredPartitionLog } from '../../model/traffic/traffic-entries.ts';
import { lastResponsesOfSessions, lastResponseThatMayOmit } from './session-confirmations.ts';

type Log = Pick<StoredPartitionLog, 'nameOrId' | 'index' | 'server' | 'highWatermark' | 'writtenEnd' | 'unobservedPeriods'>;

/** The time from one reported value of a high watermark to the next. */
interface Step extends Period {
  /** Null before the first report, and `nextValue` after the last. */
  readonly value: number | null;
  readonly nextValue: number | null;
}

/** The high watermark of a partition. `entries` are its logs as they were stored: by server, and by the topic's name or id. */
export function highWatermarkWithWrites(model: Model, { highWatermark, writtenEnd }: Log, entries: NonEmpty<Log>): Gauge {
  if (writtenEnd === null) return highWatermark;
  return highWatermark.withPointsOf(writtenEnd, replicatedEnds(model, highWatermark, writtenEnd, entries));
}

/** The high watermark under a filter. That lacks the fetch sessions, so it follows the same writes as in the whole capture. */
export function highWatermarkWithSameWrites({ highWatermark, writtenEnd }: Log, unfiltered: Gauge | undefined): Gauge {
  if (writtenEnd === null || unfiltered === undefined) return highWatermark;

  const isCounted = ({ time, value }: Point) => value > (highWatermark.at(time) ?? -1) && value <= (unfiltered.at(time) ?? -1);
  return highWatermark.withPointsOf(writtenEnd, writtenEnd.points().filter(isCounted));
}

/** The points of `writtenEnd` that the high watermark is assumed to have followed. */
function replicatedEnds(model: Model, highWatermark: Gauge, writtenEnd: Gauge, entries: NonEmpty<Log>): Point[] {
  const writes = writtenEnd.points();
  const countUntil = (end: number) => countWhile(writes, ({ time }) => time < end);

  return stepsOf(highWatermark).flatMap((step) => {
    const writesInStep = writesThatFit(writes.slice(countUntil(step.from), countUntil(step.to)), step);
    const [firstWrite] = writesInStep;
    const shortlyBeforeEnd = Math.min(step.to, secondsAt(model.capture.end)) - REPLICATION_SECONDS;
    if (firstWrite === undefined) return [];

    // If a response shows the high watermark right after these writes, they add nothing. Before the first such response they are kept,
    // so that the new records aren't taken for an old backlog.
    const endsWithFirstReport = step.value === null && step.nextValue !== null;
    if (firstWrite.time > shortlyBeforeEnd) return endsWithFirstReport ? writesInStep : [];

    const observedUntil = lastObservedAt(model, entries, step);
    const wasObservedThroughout = observedUntil > shortlyBeforeEnd;
    return wasObservedThroughout || stoodStill(writtenEnd, step, observedUntil) ? [] : writesInStep;
  });
}

function stepsOf(highWatermark: Gauge): Step[] {
  const points = highWatermark.points();
  return [null, ...points].map((point, index) => ({
    from: point?.time ?? Number.NEGATIVE_INFINITY,
    to: points[index]?.time ?? Number.POSITIVE_INFINITY,
    value: point?.value ?? null,
    nextValue: points[index]?.value ?? null,
  }));
}

/** Leaves out the writes that end beyond a later report or write: the followers lacked them, or a new leader truncated them. */
function writesThatFit(writes: readonly Point[], { value, nextValue }: Step): Point[] {
  const fitting: Point[] = [];
  let maxEnd = nextValue ?? Number.POSITIVE_INFINITY;
  for (const write of writes.toReversed()) {
    if (write.value > maxEnd) continue;

    maxEnd = write.value;
    if (value === null || write.value > value) fitting.push(write);
  }
  return fitting.reverse();
}

/** Whether the high watermark was seen not to follow a write, as when a follower is down or the ISR is too small (KIP-966). */
function stoodStill(writtenEnd: Gauge, { from, value }: Step, observedUntil: number): boolean {
  const dueAt = observedUntil - REPLICATION_SECONDS;
  const dueEnd = writtenEnd.at(dueAt);
  return dueAt >= from && dueEnd !== null && dueEnd > (value ?? -1);
}

/** Until when responses showed that the high watermark had not left the value of a step. */
function lastObservedAt(model: Model, entries: NonEmpty<Log>, step: Step): number {
  const isBeforeFirstReport = step.value === null;
  if (isBeforeFirstReport) return maxOf(entries, (entry) => lastResponseThatMayOmit(model, entry));

  const sessionResponses = lastResponsesOfSessions(model, entries[0]).filter((time) => time < step.to);
  const times = [step.from, ...sessionResponses, ...entries.map((entry) => lastObservedIn(entry, step))];
  return maxOf(times, (time) => time);
}

function lastObservedIn({ highWatermark, unobservedPeriods }: Log, step: Step): number {
  const beginsLater = (highWatermark.first?.time ?? step.to) >= step.to;
  if (beginsLater) return step.from;

  const lastSeenAt = secondsAt(highWatermark.lastSeenAt);
  if (lastSeenAt < step.to) return lastSeenAt;
  return unobservedPeriods?.periods().find((period) => overlaps(period, step))?.from ?? step.to;
}
