import { groupByFields, groupByFieldsWithin, isNonEmpty, maxOf, type NonEmpty } from '../../../../base/collections.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import { type FetchPosition, positionsOf } from '../../../entities/consumers/positions.ts';
import type { Model } from '../../../model/model.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import { byTime, secondsOf } from '../../../model/statistics/series.ts';
import { MIN_RISE_SECONDS, risesIn } from '../../statistics/trend.ts';
import { lastRecordsTime } from '../consumers.ts';
import { committedOffsetsOfConsumer } from '../partition-consumers.ts';
import { logEndAt, type PartitionLag, recordsWrittenBetween, type TopicLag } from './topic-lag.ts';

// Times are seconds since 1970.

/**
 * Measures lag at each Fetch, for consumers without captured commits. A capture at one broker has the commits of only those groups that the
 * broker coordinates. A position describes one partition on one connection, and its `fetchLag` is the lag at each response with records.
 */
export function* lagsFromFetches(model: Model): Generator<TopicLag> {
  const measuredRepeatedly = positionsOf(model).filter(({ fetchLag }) => fetchLag?.first?.time !== fetchLag?.last?.time);
  const positionsPerTopicAndClient = groupByFieldsWithin(
    measuredRepeatedly,
    ({ topic }) => topic,
    ({ request }) => request.client.serial,
  );
  const hasCommits = (position: FetchPosition) => committedOffsetsOfConsumer(model, position).some(({ commits }) => commits > 0);

  const positionsPerConsumer = [...positionsPerTopicAndClient].flatMap(splitByProcess);
  for (const positions of positionsPerConsumer) {
    const isTooShortForTrend = readingMillisOf(positions) < MIN_RISE_SECONDS * 1000;
    if (isTooShortForTrend || positions.some(hasCommits)) continue;

    // A consumer has another position in a partition after each change of its leader.
    const partitions = groupByFields(positions, ({ partition }) => partition).map(lagOfConsumer);

    // Each partition may return its backlog in one response, as after a broker's outage. Such jumps at different times would look like a
    // steady rise of the total, so at least one partition must have a rise of its own.
    const hasRisingPartition = partitions.some(({ measurements }) => risesIn(measurements).length > 0);
    if (hasRisingPartition) yield { requests: [positions[0].request], group: null, topic: positions[0].topic, partitions };
  }
}

/**
 * Splits the positions of one client id and host into processes. If two connections read a partition at the same time, several processes
 * share the client id, and each connection (`endpoint`) counts as one.
 */
function splitByProcess(positions: NonEmpty<FetchPosition>): NonEmpty<FetchPosition>[] {
  const hasSeveralProcesses = groupByFields(positions, ({ partition }) => partition).some(overlapInTime);
  return hasSeveralProcesses ? groupByFields(positions, ({ request }) => request.endpoint) : [positions];
}

/** Whether the next connection began to fetch before the previous one got its last records. */
function overlapInTime(positions: readonly FetchPosition[]): boolean {
  return positions.some(({ fetchLag }, index) => {
    const next = positions[index + 1];
    return next !== undefined && fetchLag !== null && isKnownBefore(next.request.sentAt, fetchLag.lastSeenAt);
  });
}

/** The time from the first Fetch to the last response with records. */
function readingMillisOf(positions: readonly FetchPosition[]): number {
  const spans = positions.map(({ request, fetchLag }) => ({
    first: request.sentAt,
    last: fetchLag?.lastSeenAt ?? request.answeredAt,
  }));
  const { first, last } = spanOf(spans);
  return elapsed(first, last);
}

/** `positions` are those of one consumer in one partition. */
function lagOfConsumer(positions: NonEmpty<FetchPosition>): PartitionLag {
  const { log } = positions[0].partition;
  const measurements = positions.flatMap(lagAtFetches).sort(byTime);
  const lastResponseAt = maxOf(positions, lastRecordsTime);

  const estimateLagAt = (time: number) => {
    // Work back from the next measurement: if it found a lag of 100, and 30 records were written between `time` and then, the lag was 70.
    const next = measurements.find((point) => point.time >= time);
    if (next !== undefined) return Math.max(0, next.value - recordsWrittenBetween(log, time, next.time));

    const lastLag = measurements.at(-1)?.value ?? 0;
    if (time <= lastResponseAt) return lastLag;

    // After the consumer's last response with records, the partition may have gone to another consumer. So the lag is the number of records
    // that were not delivered to this consumer, but never more than the last measured lag.
    const unreadRecords = Math.max(0, logEndAt(log, time) - maxOf(positions, ({ deliveredTo }) => deliveredTo));
    return Math.min(lastLag, unreadRecords);
  };
  return { log, measurements, sources: positions.map(({ fetchLag }) => fetchLag), knownFrom: 0, at: estimateLagAt, skips: [] };
}

/** The lag at each response with records. If the first response was empty and not throttled, the lag was 0 at that time. */
function lagAtFetches({ request, wasFirstFetchThrottled, fetchLag }: FetchPosition): Point[] {
  const points = fetchLag?.samples() ?? [];
  if (wasFirstFetchThrottled) return points;

  const firstResponseAt = secondsOf(request.answeredAt);
  const wasFirstResponseEmpty = isNonEmpty(points) && firstResponseAt < points[0].time;
  return wasFirstResponseEmpty ? [{ time: firstResponseAt, value: 0 }, ...points] : points;
}
