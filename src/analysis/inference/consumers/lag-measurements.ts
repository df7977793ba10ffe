import { groupByFields, groupByFieldsWithin, isNonEmpty, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Group } from '../../entities/groups.ts';
import { type CommittedOffset, commitTimes, committedOffsetsOf, knownSince, lagAt } from '../../entities/offsets.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import type { PartitionLog, Topic } from '../../entities/topics.ts';
import type { Gauge } from '../../model/gauge.ts';
import type { Model } from '../../model/model.ts';
import { byTime, secondsAt, secondsOf } from '../../model/series.ts';
import type { Point } from '../../model/thinning.ts';
import { replacementsOf } from '../requests/replacements.ts';
import { MIN_RISE_SECONDS, risesIn } from '../trend.ts';
import { lastRecordsTime } from './consumers.ts';
import { isLogEndOld } from './lag-coverage.ts';
import { committedOffsetsOfConsumer } from './partition-consumers.ts';

// Measures the lag of groups and consumers over time. Times are seconds since 1970.

/** The lag of one group, or of one consumer, in one topic. */
export interface TopicLag {
  /** Requests that identify the consumers: the last commit of each partition, or a Fetch. */
  readonly requests: NonEmpty<RequestInfo>;
  readonly group: Group | null;
  readonly topic: Topic;
  readonly partitions: readonly PartitionLag[];
}

export interface PartitionLag {
  readonly log: PartitionLog | undefined;
  /** The lag at each commit or Fetch response. Each partition is measured at its own times. */
  readonly measurements: readonly Point[];
  /** The series that the measurements come from. */
  readonly sources: readonly (Gauge | null | undefined)[];
  /** The time from which {@link at} is known; 0 if it gives a value for any time. */
  readonly since: number;
  /** The lag at any time, also between two measurements. */
  at(time: number): number;
}

export function* topicLagsOf(model: Model): Generator<TopicLag> {
  for (const topicLag of lagsFromCommits(model)) yield* splitAtReplacements(model, topicLag);
  for (const topicLag of lagsFromFetches(model)) yield* splitAtReplacements(model, topicLag);
}

/** Measures lag at each commit. The lag of any group rises between two commits, so only the lag that remains after a commit counts. */
function* lagsFromCommits(model: Model): Generator<TopicLag> {
  // A rise needs two measurements of a partition. Grouping the other topics too would take much memory in a large cluster.
  const wasSeenTwice = ({ commits, committed }: CommittedOffset) =>
    commits > 1 || committed.first?.time !== secondsAt(committed.lastSeenAt);
  const topics = new Set(
    committedOffsetsOf(model)
      .filter(wasSeenTwice)
      .map(({ topic }) => topic),
  );
  const offsets = committedOffsetsOf(model).filter(
    (offset) => topics.has(offset.topic) && offset.commits > 0 && knownSince(offset) !== null,
  );

  const offsetsPerTopicAndGroup = groupByFieldsWithin(
    offsets,
    ({ topic }) => topic,
    ({ group }) => group.serial,
  );
  for (const groupOffsets of offsetsPerTopicAndGroup) {
    const [{ group, topic }] = groupOffsets;
    const requests = groupOffsets.flatMap(({ lastCommit }) => lastCommit ?? []);
    if (isNonEmpty(requests)) yield { requests, group, topic, partitions: groupOffsets.map((offset) => lagOfOffset(model, offset)) };
  }
}

function lagOfOffset(model: Model, offset: CommittedOffset): PartitionLag {
  const { log, committed } = offset;
  const since = knownSince(offset) ?? 0;
  const at = (time: number) => lagAt(offset, time);

  const isLagKnownAt = (time: number) => time >= since && log !== undefined && !isLogEndOld(model, log, time, committed);
  const measurements = commitTimes(offset)
    .filter(isLagKnownAt)
    .map((time) => ({ time, value: at(time) }));
  return { log, measurements, sources: [committed, log?.highWatermark], since, at };
}

/**
 * Measures lag at each Fetch, for consumers without captured commits. A capture at one broker has the commits of only those groups that the
 * broker coordinates. A position describes one partition on one connection, and its `fetchLag` is the lag at each response with records.
 */
function* lagsFromFetches(model: Model): Generator<TopicLag> {
  const withChangingLag = positionsOf(model).filter(({ fetchLag }) => fetchLag?.first?.time !== fetchLag?.last?.time);
  const positionsPerTopicAndClient = groupByFieldsWithin(
    withChangingLag,
    ({ topic }) => topic,
    ({ request }) => request.client.serial,
  );
  const hasCommits = (position: FetchPosition) => committedOffsetsOfConsumer(model, position).some(({ commits }) => commits > 0);

  for (const positions of [...positionsPerTopicAndClient].flatMap(splitByProcess)) {
    if (readingMillisOf(positions) < MIN_RISE_SECONDS * 1000 || positions.some(hasCommits)) continue;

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

/** Whether a connection still got records after the next one had begun to fetch. */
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

  const at = (time: number) => {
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
  return { log, measurements, sources: positions.map(({ fetchLag }) => fetchLag), since: 0, at };
}

/** The lag at each response with records. If the first response was empty, the lag was 0 at that time. */
function lagAtFetches({ request, fetchLag }: FetchPosition): Point[] {
  const points = fetchLag?.samples() ?? [];
  const firstResponseAt = secondsOf(request.answeredAt);
  const wasFirstResponseEmpty = isNonEmpty(points) && firstResponseAt < points[0].time;
  return wasFirstResponseEmpty ? [{ time: firstResponseAt, value: 0 }, ...points] : points;
}

export function recordsWrittenBetween(log: PartitionLog | undefined, from: number, to: number): number {
  return logEndAt(log, to) - logEndAt(log, from);
}

function logEndAt(log: PartitionLog | undefined, time: number): number {
  return log?.highWatermark.at(time) ?? log?.highWatermark.first?.value ?? 0;
}

/**
 * Splits the measurements wherever the topic was replaced, that is, deleted and created again. The new topic's offsets have nothing to do
 * with the old one's.
 */
function splitAtReplacements(model: Model, topicLag: TopicLag): TopicLag[] {
  const replacements = replacementsOf(model, topicLag.topic);
  if (replacements.length === 0) return [topicLag];

  // A replacement happened at some time between its `first` and `last`. One from second 40 to 45 gives the periods 0 to 40, and 45 onward.
  const starts = [0, ...replacements.map(({ last }) => secondsOf(last))].sort((one, other) => one - other);
  const ends = replacements.map(({ first }) => secondsOf(first)).sort((one, other) => one - other);

  return starts.map((start, index) => {
    const end = ends[index] ?? Number.POSITIVE_INFINITY;
    return { ...topicLag, partitions: topicLag.partitions.flatMap((lag) => lagBetween(lag, start, end) ?? []) };
  });
}

function lagBetween(lag: PartitionLag, start: number, end: number): PartitionLag | null {
  const measurements = lag.measurements.filter(({ time }) => time >= start && time <= end);
  return isNonEmpty(measurements) ? { ...lag, measurements, since: Math.max(lag.since, measurements[0].time) } : null;
}
