import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { middleOf, type Period } from '../../../base/period.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { isAfter } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import { type FetchPosition, positionsOf } from '../../entities/consumers/positions.ts';
import { memberships } from '../../entities/groups/memberships.ts';
import { trafficByClient } from '../../entities/topics/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { wouldShowTraffic } from '../../inference/capture/coverage.ts';
import { MIN_INTERVALS, STALL_FACTOR } from '../../inference/consumers/commit-rhythm.ts';
import { hasLogGrownAtBroker, lastRecordsTime, MIN_RECORDS, RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { committedOffsetsOfConsumer, startsIn } from '../../inference/consumers/partition-consumers.ts';
import { waitingSince } from '../../inference/consumers/stalls/waiting-records.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import { usualSilenceSeconds } from '../../inference/statistics/rare-pauses.ts';
import { MIN_STALL_SECONDS } from '../../model/consumers/group-offset.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Gauge } from '../../model/statistics/gauge.ts';
import { instantAt, secondsAt } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { aboutConsumers, countedPartitions, fullNames } from '../../wording/consumers/consumer-names.ts';

/** The time, in seconds since 1970, in which records arrived in a partition and a connection did not fetch them. */
interface FetchStop extends Period {
  readonly position: FetchPosition;
  readonly records: number;
}

export const fetchingStopped: Rule = {
  code: 'fetching-stopped',
  docs: {
    title: 'Consumer stopped fetching',
    what: 'A consumer stayed connected, but stopped fetching a partition that kept growing. The capture has no commits of this consumer.',
    causes: [
      'The application hangs.',
      'The application has fallen behind, and is still processing records that it fetched earlier, as with a rate limit in Spark.',
      'The application paused the partition, and did not resume it.',
    ],
    routineWhen:
      'The consumer paused the partition on purpose, has read all that it wanted, or lost the partition to a consumer outside the capture.',
    action:
      "Read the application's log, and take a thread dump if that shows nothing. " +
      'If the consumer still fetches other partitions, look for a pause() without a resume().',
  },
  causedBy: ['change-broke-requests', 'throttled', 'right-missing', 'broker-unresponsive', ...networkFindingCodes],
  *find(model) {
    const stops = positionsOf(model).flatMap((position) => fetchStopOf(model, position) ?? []);
    for (const topicStops of groupByFields(stops, ({ position }) => [position.request.client.serial, position.topic])) {
      if (countUnreadRecords(topicStops) < MIN_RECORDS) continue;

      const isIntended = isOwnChangelog(topicStops[0].position) || skipsOwnRecords(model, topicStops);
      if (!isIntended) yield findingOf(topicStops);
    }
  },
};

function countUnreadRecords(stops: readonly FetchStop[]): number {
  return sumOf(stops, ({ records }) => records);
}

/** Whether the consumer read its own application's changelog. A stream processor does that only to restore its state, and then stops. */
function isOwnChangelog({ request: { client }, topic }: FetchPosition): boolean {
  // Faust and Kafka Streams both use this suffix (`ProcessorStateManager.storeChangelogTopic`).
  const hasChangelogName = topic.name.endsWith('-changelog');
  const isRestoreConsumer = client.id?.endsWith('-restore-consumer');
  if (!hasChangelogName && !isRestoreConsumer) return false;

  // Match the producer by host, because Streams restores with a separate client (`ClientUtils`).
  return topic.traffic.some(({ role, request }) => role === 'producer' && request.client.host === client.host);
}

/**
 * Whether the client wrote the unread records itself, and still fetched other topics in the second half of the stop. That recognizes a
 * changelog of any name. The writes alone would not be enough, since a working producer and a hung consumer may share a client id.
 */
function skipsOwnRecords(model: Model, stops: NonEmpty<FetchStop>): boolean {
  const { request, topic } = stops[0].position;
  const traffic = trafficByClient(model).get(request.client) ?? [];
  const writes = traffic.filter((each) => each.role === 'producer' && each.topic === topic);
  if (sumOf(writes, ({ records }) => records) < countUnreadRecords(stops)) return false;

  const otherReads = traffic.filter((each) => each.role === 'consumer' && each.topic !== topic);
  const middleOfStopSeconds = maxOf(stops, ({ from, to }) => (from + to) / 2);
  return otherReads.some(({ request: lastFetch }) => secondsAt(lastFetch.answeredAt) > middleOfStopSeconds);
}

function findingOf(stops: NonEmpty<FetchStop>): Finding {
  const [{ position }] = stops;
  const startSeconds = stops.reduce((earliest, stop) => Math.min(earliest, stop.from), Infinity);
  const endSeconds = maxOf(stops, (stop) => stop.to);
  const duration = say.duration((endSeconds - startSeconds) * 1000);
  const { client } = position.request;
  const { topic } = position;
  const partitions = stops.map((stop) => stop.position.partition);

  const records = countUnreadRecords(stops);
  const isEstimate = stops.some(isLogEndInterpolated);

  return findingFromRequests([position.request], {
    title: message`${say.client(client)} stopped fetching ${countedPartitions(partitions)}`,
    text: [
      message`${fullNames([position])} stayed connected, but stopped fetching ${say.partitions(partitions)}`,
      message`in the following ${duration}, ${isEstimate ? 'about ' : ''}${say.pluralize(records, 'record')} arrived that it did not read`,
    ],
    doubt: stops.every((stop) => wasKeepingUp(stop.position))
      ? message`the capture cannot tell a hang from a pause or a reassignment`
      : message`without commits, the capture cannot tell whether it is still processing the records that it fetched earlier`,
    actionInDoubt: message`check in the log of ${say.client(client)} whether it still processes records. If it commits offsets, check with ${KAFKA_COMMANDS.describeGroup} whether they advance`,
    about: { ...aboutConsumers([position]), topics: [topic] },
    count: records,
    first: lastResponseWithRecords(position),
    last: instantAt(endSeconds),
    resource: topic,
    subjects: [client, topic],
  });
}

/** In a long capture, the model keeps only some samples of the log end. */
function isLogEndInterpolated({ position, to }: FetchStop): boolean {
  const logEnd = position.partition.log?.highWatermark;
  return logEnd !== undefined && logEnd.maxInterpolationError(to) > 0;
}

function fetchStopOf(model: Model, position: FetchPosition): FetchStop | null {
  const { request, partition, deliveredTo } = position;
  const lastRecordsAt = lastResponseWithRecords(position);
  const logEnd = partition.log?.highWatermark;
  if (!lastRecordsAt || logEnd === undefined) return null;

  const waitsForTransaction = position.transactionWait !== null;
  if (waitsForTransaction || position.errorCode !== 0) return null;

  const span = longUnreadSpan(model, position, logEnd);
  if (span === null) return null;

  // The consumer may have gone on in packets that the capture lacks, or at another broker.
  const wouldShowFetches = wouldShowTraffic(model, request, lastRecordsAt, connectionOf(model, request)?.ended ?? model.capture.end);
  if (!wouldShowFetches || !hasLogGrownAtBroker(position, span)) return null;

  // If the consumer waited for a response during most of the stop, it is the broker or the network that stopped.
  const middleOfStop = middleOf(span);
  if (hasUnansweredFetchBefore(model, position, middleOfStop)) return null;

  // If the capture has the consumer's commits, the rule `consumer-stopped` reports it instead.
  if (committedOffsetsOfConsumer(model, position).length > 0) return null;
  if (mayBeReassigned(model, position, secondsAt(lastRecordsAt))) return null;

  return { position, ...span, records: (logEnd.at(span.to) ?? 0) - deliveredTo };
}

/** When the connection last got records. The lag is sampled only at responses with records, so its last sample has that time. */
function lastResponseWithRecords({ fetchLag }: FetchPosition) {
  return fetchLag?.lastSeenAt ?? null;
}

/** The time in which unread records were waiting and the connection was open; null unless it is unusually long. */
function longUnreadSpan(model: Model, position: FetchPosition, logEnd: Gauge): Period | null {
  const lastRecordsAt = lastRecordsTime(position);
  const logEndSeenAt = secondsAt(logEnd.lastSeenAt);
  const minSeconds = minStopSeconds(position);

  const secondsWithoutRecords = Math.min(secondsAt(model.capture.end), logEndSeenAt) - lastRecordsAt;
  if (secondsWithoutRecords < minSeconds) return null;

  const firstUnreadOffset = Math.max(position.deliveredTo, position.offset);
  const from = waitingSince(logEnd, firstUnreadOffset, lastRecordsAt);
  if (from === null) return null;

  const closedAt = connectionOf(model, position.request)?.ended;
  const to = closedAt ? Math.min(logEndSeenAt, secondsAt(closedAt)) : logEndSeenAt;
  return to - from < minSeconds ? null : { from, to };
}

/** How long a stop must last to be unusual, given the earlier pauses in which this consumer got no records. */
function minStopSeconds(position: FetchPosition): number {
  const { request: firstFetch, longestPauseMillis, pausedMillis } = position;
  const activeSeconds = lastRecordsTime(position) - secondsAt(firstFetch.sentAt);
  const usualPauseSeconds = usualSilenceSeconds(longestPauseMillis / 1000, pausedMillis / 1000, activeSeconds);

  // A consumer that was not keeping up stops fetching whenever its buffer is full, so only a long stop counts.
  const minSeconds = wasKeepingUp(position) ? MIN_STALL_SECONDS : RESTART_SECONDS;
  return Math.max(minSeconds, STALL_FACTOR * usualPauseSeconds);
}

/** Whether several responses took the consumer to the log end. */
function wasKeepingUp({ catchUps }: FetchPosition): boolean {
  const intervalsBetweenCatchUps = catchUps - 1;
  return intervalsBetweenCatchUps >= MIN_INTERVALS;
}

const unansweredByEndpoint = memoized(({ connections }) => groupBy(connections.unanswered.values(), ({ request }) => request.endpoint));

function hasUnansweredFetchBefore(model: Model, { request: firstFetch }: FetchPosition, time: number): boolean {
  const unanswered = unansweredByEndpoint(model).get(firstFetch.endpoint) ?? [];
  return unanswered
    .filter(({ request }) => request.apiKey === FETCH && request.server === firstFetch.server)
    .some(({ request }) => isAfter(request.sentAt, firstFetch.sentAt) && secondsAt(request.sentAt) < time);
}

/** Whether, after `since`, another connection began to read the partition or the consumer's group rebalanced. */
function mayBeReassigned(model: Model, { group, partition }: FetchPosition, since: number): boolean {
  if (startsIn(model, partition).latest > since) return true;
  if (group === null) return false;

  const lastRebalanceAt = memberships(model).get(group)?.rebalances?.last;
  return secondsAt(lastRebalanceAt) > since;
}
