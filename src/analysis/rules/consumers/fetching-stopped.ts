import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { isAfter } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { memberships } from '../../entities/memberships.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import { flowsByClient } from '../../entities/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { MIN_INTERVALS, type SecondsSpan, STALL_FACTOR } from '../../inference/consumers/commit-rhythm.ts';
import { MIN_RECORDS } from '../../inference/consumers/commit-stalls.ts';
import { hasLogGrownAtBroker, lastRecordsTime, RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { committedOffsetsOfConsumer, startsIn } from '../../inference/consumers/partition-consumers.ts';
import { waitingSince } from '../../inference/consumers/waiting-records.ts';
import { wouldShowTraffic } from '../../inference/coverage.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { usualSilenceSeconds } from '../../inference/rare-pauses.ts';
import type { Gauge } from '../../model/gauge.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { aboutConsumers, countedPartitions, fullNames } from './shared/wording.ts';

// A `FetchPosition` describes how one connection read one partition. Its `request` is the first Fetch, and `deliveredTo` is the offset
// after the latest batch that it got. Its `fetchLag` is sampled at each response with records, so `lastSeenAt` is the last such response.

/** The time, in seconds since 1970, in which records arrived in a partition and a connection did not fetch them. */
interface Stop extends SecondsSpan {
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
    action: 'Take a thread dump of the application. If the consumer still fetches other partitions, look for a pause() without a resume().',
  },
  causedBy: ['change-broke-requests', 'throttled', 'right-missing', 'broker-unresponsive', ...networkCauses],
  *find(model) {
    const stops = positionsOf(model).flatMap((position) => stopOf(model, position) ?? []);
    for (const topicStops of groupByFields(stops, ({ position }) => [position.request.client.serial, position.topic])) {
      if (countUnreadRecords(topicStops) < MIN_RECORDS) continue;

      const isIntended = isOwnChangelog(topicStops[0].position) || skipsOwnRecords(model, topicStops);
      if (!isIntended) yield describe(topicStops);
    }
  },
};

function stopOf(model: Model, position: FetchPosition): Stop | null {
  const { request, partition, deliveredTo } = position;
  const lastRecordsAt = position.fetchLag?.lastSeenAt;
  const logEnd = partition.log?.highWatermark;
  if (!lastRecordsAt || logEnd === undefined) return null;

  const waitsForTransaction = position.wait !== null;
  if (waitsForTransaction || position.errorCode !== 0) return null;

  const span = longUnreadSpan(model, position, logEnd);
  if (span === null) return null;

  // The consumer may have gone on in packets that the capture lacks, or at another broker.
  const wouldShowFetches = wouldShowTraffic(model, request, lastRecordsAt, connectionOf(model, request)?.ended ?? model.capture.end);
  if (!wouldShowFetches || !hasLogGrownAtBroker(position, span)) return null;

  // A Fetch that has been unanswered since the first half of the stop explains most of the stop.
  const middleOfStop = (span.from + span.to) / 2;
  if (awaitsResponse(model, position, middleOfStop)) return null;

  // If the capture has the consumer's commits, the rule `consumer-stopped` reports it instead.
  if (committedOffsetsOfConsumer(model, position).length > 0) return null;
  if (mayBeReassigned(model, position, secondsAt(lastRecordsAt))) return null;

  return { position, ...span, records: (logEnd.at(span.to) ?? 0) - deliveredTo };
}

/** The time in which unread records were waiting and the connection was open; null unless it is unusually long. */
function longUnreadSpan(model: Model, position: FetchPosition, logEnd: Gauge): SecondsSpan | null {
  const lastReadAt = lastRecordsTime(position);
  const minSeconds = minStopSeconds(position);
  const logEndSeenAt = secondsAt(logEnd.lastSeenAt);
  // This cheap check rules out most consumers.
  if (Math.min(secondsAt(model.capture.end), logEndSeenAt) - lastReadAt < minSeconds) return null;

  const closedAt = connectionOf(model, position.request)?.ended;
  const to = closedAt ? Math.min(logEndSeenAt, secondsAt(closedAt)) : logEndSeenAt;
  const firstUnreadOffset = Math.max(position.deliveredTo, position.offset);
  const from = waitingSince(logEnd, firstUnreadOffset, lastReadAt);
  return from === null || to - from < minSeconds ? null : { from, to };
}

/**
 * How long a stop must last to be unusual for this consumer. A pause is an earlier period in which the consumer got no records. With usual
 * pauses of 10 s, a stop must last 30 s (STALL_FACTOR is 3), or 60 s (RESTART_SECONDS) if the consumer was not keeping up.
 */
function minStopSeconds(position: FetchPosition): number {
  const { request, longestPauseMillis, pausedMillis } = position;
  const activeSeconds = lastRecordsTime(position) - secondsAt(request.sentAt);
  const usualPauseSeconds = usualSilenceSeconds(longestPauseMillis / 1000, pausedMillis / 1000, activeSeconds);

  // A consumer that was not keeping up stops fetching whenever its buffer is full, so only a long stop counts.
  const minSeconds = wasKeepingUp(position) ? MIN_STALL_SECONDS : RESTART_SECONDS;
  return Math.max(minSeconds, STALL_FACTOR * usualPauseSeconds);
}

/** Whether several responses took the consumer to the log end. */
function wasKeepingUp({ catchUps }: FetchPosition): boolean {
  return catchUps > MIN_INTERVALS;
}

function countUnreadRecords(stops: readonly Stop[]): number {
  return sumOf(stops, ({ records }) => records);
}

/**
 * Whether the topic is a changelog to which the consumer's host writes. A stream processor reads its changelog only to restore its state,
 * and then stops. Faust and Kafka Streams both end the topic's name in `-changelog` (`ProcessorStateManager.storeChangelogTopic`). Streams
 * restores with a separate client (`ClientUtils`), so the writer is matched by host and not by client.
 */
function isOwnChangelog({ request: { client }, topic }: FetchPosition): boolean {
  const isChangelog = topic.name.endsWith('-changelog') || Boolean(client.id?.endsWith('-restore-consumer'));
  return isChangelog && topic.flows.some(({ role, request }) => role === 'producer' && request.client.host === client.host);
}

/**
 * Whether the client wrote the unread records itself, and still fetched other topics in the second half of the stop. That recognizes a
 * changelog of any name. The writes alone would not be enough, since a working producer and a hung consumer may share a client id.
 */
function skipsOwnRecords(model: Model, stops: NonEmpty<Stop>): boolean {
  const { request, topic } = stops[0].position;
  // A flow is what one client wrote to one topic, or read from it.
  const flows = flowsByClient(model).get(request.client) ?? [];
  const writes = flows.filter((flow) => flow.role === 'producer' && flow.topic === topic);
  if (sumOf(writes, ({ records }) => records) < countUnreadRecords(stops)) return false;

  const otherReads = flows.filter((flow) => flow.role === 'consumer' && flow.topic !== topic);
  const middleOfStop = maxOf(stops, ({ from, to }) => (from + to) / 2);
  return otherReads.some((flow) => secondsAt(flow.request.answeredAt) > middleOfStop);
}

const unansweredByEndpoint = memoized(({ connections }) => groupBy(connections.unanswered.values(), ({ request }) => request.endpoint));

/** Whether the connection sent a Fetch before `time` that got no response. Then it is the broker or the network that stopped. */
function awaitsResponse(model: Model, { request: firstFetch }: FetchPosition, time: number): boolean {
  const unanswered = unansweredByEndpoint(model).get(firstFetch.endpoint) ?? [];
  return unanswered
    .filter(({ request }) => request.apiKey === FETCH && request.server === firstFetch.server)
    .some(({ request }) => isAfter(request.sentAt, firstFetch.sentAt) && secondsAt(request.sentAt) < time);
}

/** Whether, after `since`, another connection began to read the partition or the consumer's group rebalanced. */
function mayBeReassigned(model: Model, { group, partition }: FetchPosition, since: number): boolean {
  if (startsIn(model, partition).latest > since) return true;
  return group !== null && secondsAt(memberships(model).get(group)?.rebalances?.last) > since;
}

function describe(stops: NonEmpty<Stop>): Finding {
  const [{ position }] = stops;
  const from = stops.reduce((earliest, stop) => Math.min(earliest, stop.from), Infinity);
  const to = maxOf(stops, (stop) => stop.to);
  const { client } = position.request;
  const { topic } = position;
  const partitions = stops.map((stop) => stop.position.partition);

  const records = countUnreadRecords(stops);
  // In a long capture, the log end may be interpolated.
  const isEstimate = stops.some((stop) => stop.position.partition.log?.highWatermark.maxInterpolationError(stop.to));

  return findingFromRequests([position.request], {
    title: message`${say.client(client)} stopped fetching ${countedPartitions(partitions)}`,
    text: [
      message`${fullNames([position])} stayed connected, but stopped fetching ${say.partitions(partitions)}`,
      message`in the following ${say.duration((to - from) * 1000)}, ${isEstimate ? 'about ' : ''}${say.pluralize(records, 'record')} arrived that it did not read`,
    ],
    doubt: stops.every((stop) => wasKeepingUp(stop.position))
      ? message`the capture cannot tell a hang from a pause or a reassignment`
      : message`without commits, the capture cannot tell whether it is still processing the records that it fetched earlier`,
    actionInDoubt: message`check in the log of ${say.client(client)} whether it still processes records, or capture at its host for more than ${say.duration(POLL_INTERVAL_MILLIS)}`,
    about: { ...aboutConsumers([position]), topics: [topic] },
    count: records,
    first: position.fetchLag?.lastSeenAt ?? null,
    last: instantAt(to),
    resource: topic,
    subjects: [client, topic],
  });
}
