import { maxOf } from '../../../../base/collections.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { isStreamsClient } from '../../../inference/groups/streams.ts';
import { exceedsInterpolationError, heightOf, MIN_RISE_SECONDS, type Rise, riseOf, risesIn } from '../../../inference/statistics/trend.ts';
import type { ProducingConnection } from '../../../model/producers/producers.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import { secondsAt } from '../../../model/statistics/series.ts';

// The age of a record is the time from its timestamp to its Produce request. In a point of the series of ages, `time` is in seconds and
// `value` in milliseconds.

/** A lower rise is not reported. The value is a heuristic. */
const MIN_GROWTH_MILLIS = 3000;
/** The growth between two consecutive points that {@link riseInSteps} counts as a large step. */
const MIN_STEP_MILLIS = 2000;
/** Older records would have expired in the producer (`message.timeout.ms` of librdkafka), so their timestamps must be event times. */
const MAX_QUEUED_MILLIS = 300_000;

/** A rise of the age: from a low point to a peak, and perhaps back. */
export interface Backlog extends Rise {
  readonly request: RequestInfo;
  readonly growthMillis: number;
  /** The first point at which the growth was large enough to count. */
  readonly onset: Point;
}

/**
 * Detects that records are older and older when they are sent. Only the growth of the age counts, because the age itself includes any
 * offset between the producer's clock and the capture's clock.
 */
export function backlogOf(connection: ProducingConnection): Backlog | null {
  const { request, age } = connection;
  // Kafka Streams gives its output the timestamps of its input, so their age is not the time in the producer's queue.
  if (isStreamsClient(request.client)) return null;

  const ages = age.samples();
  const rises = risesIn(ages, (points) => riseOf(points) ?? riseInSteps(points));
  const rise = rises.find((candidate) => showsQueue(connection, candidate));
  if (rise === undefined) return null;

  const onset = ages.find(({ time, value }) => time > rise.from.time && value - rise.from.value >= MIN_GROWTH_MILLIS) ?? rise.peak;
  return { ...rise, request, growthMillis: heightOf(rise), onset };
}

/** A throttled producer sends too rarely to show a gradual rise. One large step may be a mere pause, but two in a row count as a rise. */
function riseInSteps(points: readonly Point[]): Rise | null {
  const highestAge = maxOf(points, ({ value }) => value);
  const peakIndex = points.findIndex(({ value }) => value === highestAge);
  const from = points[peakIndex - 2];
  const middle = points[peakIndex - 1];
  const peak = points[peakIndex];
  if (from === undefined || middle === undefined || peak === undefined) return null;

  const smallerStepMillis = Math.min(middle.value - from.value, peak.value - middle.value);
  if (peak.time - from.time < MIN_RISE_SECONDS || smallerStepMillis < MIN_STEP_MILLIS) return null;

  const end = points.slice(peakIndex).find(({ value }) => value <= from.value) ?? null;
  return { from, peak, end, latest: points.at(-1) ?? peak };
}

function showsQueue(connection: ProducingConnection, rise: Rise): boolean {
  // The age is negative if the producer's clock is ahead of the capture's clock.
  const isPlausible = heightOf(rise) >= MIN_GROWTH_MILLIS && Math.abs(rise.from.value) <= MAX_QUEUED_MILLIS;
  if (!isPlausible) return false;

  // The series keeps only some of its points, so a small rise may be an artefact of the points that were left out.
  const samplingError = connection.age.maxInterpolationError(rise.from.time, rise.peak.time);
  return exceedsInterpolationError(rise, samplingError) && waitedForBroker(connection, rise);
}

/**
 * Whether the producer waited for the broker for at least half as long as the rise took. One that hardly waits has no queue; the age of its
 * records grows because it copies timestamps from its input.
 */
function waitedForBroker(connection: ProducingConnection, rise: Rise): boolean {
  const { from, peak } = rise;
  const riseSeconds = peak.time - from.time;
  // Records stay in the queue for as long as the age grew, so waits that much before or after the rise count too.
  const queuedSeconds = heightOf(rise) / 1000;
  const totalMillisBefore = totalWaitMillisAt(connection, from.time - queuedSeconds);
  const totalMillisAfter = totalWaitMillisAt(connection, peak.time + queuedSeconds);
  const waitedSeconds = (totalMillisAfter - totalMillisBefore) / 1000;
  return waitedSeconds >= riseSeconds / 2;
}

/** How long the producer had waited for the broker in total, up to a time in seconds. */
function totalWaitMillisAt({ waitedOverTime, waitedMillis, lastRequest }: ProducingConnection, time: number): number {
  // The history of the total is coarse, while its final value is exact.
  const isAfterLastResponse = time >= secondsAt(lastRequest?.answeredAt);
  if (isAfterLastResponse) return waitedMillis;
  return waitedOverTime?.at(time) ?? 0;
}

/** Whether the age fell back, and was still below half the height of the rise when it was last measured. */
export function hasCleared({ from, peak, end, latest }: Rise): boolean {
  return end !== null && latest.value < (from.value + peak.value) / 2;
}
