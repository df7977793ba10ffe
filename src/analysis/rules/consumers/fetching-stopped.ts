import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import { isAfter } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { memberships } from '../../entities/memberships.ts';
import { type FetchPosition, positionsOf } from '../../entities/positions.ts';
import { flowsByClient } from '../../entities/topics.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import { MIN_INTERVALS, type Span, STALL_FACTOR, waitingSince } from '../../inference/consumers/commit-rhythm.ts';
import { MIN_RECORDS } from '../../inference/consumers/commit-stalls.ts';
import { grewAt, RESTART_SECONDS } from '../../inference/consumers/consumers.ts';
import { lagsOfConsumer, startsIn } from '../../inference/consumers/partition-consumers.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { usualSilenceSeconds } from '../../inference/rare-pauses.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { aboutConsumers, countedPartitions, fullNames } from './shared/wording.ts';

/** The time in which records arrived in a partition and a connection did not fetch them. */
interface Stop extends Span {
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
    for (const same of groupByFields(stops, ({ position }) => [position.request.client.serial, position.topic])) {
      if (sumOf(same, ({ records }) => records) >= MIN_RECORDS && !isOwnChangelog(same[0].position) && !skipsOwnRecords(model, same))
        yield describe(same);
    }
  },
};

/** A consumer that was not keeping up stops fetching whenever its buffer is full, so only a long stop counts. */
function wasKeepingUp({ catchUps }: FetchPosition): boolean {
  return catchUps > MIN_INTERVALS;
}

function stopOf(model: Model, position: FetchPosition): Stop | null {
  const { request, partition, deliveredTo, longestPauseMillis, pausedMillis } = position;
  const lastRead = position.behind?.seen;
  const usual = usualSilenceSeconds(longestPauseMillis / 1000, pausedMillis / 1000, secondsAt(lastRead) - secondsAt(request.sentAt));
  const allowedSeconds = Math.max(wasKeepingUp(position) ? MIN_STALL_SECONDS : RESTART_SECONDS, STALL_FACTOR * usual);
  if (!lastRead || secondsAt(model.capture.end) - secondsAt(lastRead) < allowedSeconds) return null;
  if (position.wait !== null || position.errorCode !== 0) return null;

  const end = partition.log?.highWatermark;
  if (end === undefined || secondsAt(end.seen) - secondsAt(lastRead) < allowedSeconds) return null;
  const closed = connectionOf(model, request)?.ended ?? null;
  const to = Math.min(secondsAt(end.seen), secondsAt(closed ?? end.seen));
  const from = waitingSince(end, Math.max(deliveredTo, position.offset), secondsAt(lastRead)) ?? to;
  if (to - from < allowedSeconds || !wouldShow(model, request, lastRead, closed) || !grewAt(position, from, to)) return null;
  if (awaitsResponse(model, position, (from + to) / 2)) return null;

  // If the capture has the consumer's commits, the rule `consumer-stopped` reports it instead.
  if (lagsOfConsumer(model, position).length > 0 || mayBeReassigned(model, position, secondsAt(lastRead))) return null;
  return { position, from, to, records: (end.at(to) ?? 0) - deliveredTo };
}

/**
 * Whether the topic is a changelog to which the consumer's host writes. A stream processor reads it only to restore its state. Faust and
 * Kafka Streams end its name alike, and Streams restores with a client of its own (`ProcessorStateManager.storeChangelogTopic`,
 * `ClientUtils`).
 */
function isOwnChangelog({ request: { client }, topic }: FetchPosition): boolean {
  const isChangelog = topic.name.endsWith('-changelog') || Boolean(client.id?.endsWith('-restore-consumer'));
  return isChangelog && topic.flows.some(({ role, request }) => role === 'producer' && request.client.host === client.host);
}

/**
 * Whether the client wrote the unread records itself, and went on fetching other topics, as with a changelog of any name. The client id
 * alone would not show this, since separate processes may share it.
 */
function skipsOwnRecords(model: Model, stops: NonEmpty<Stop>): boolean {
  const { request, topic } = stops[0].position;
  const flows = flowsByClient(model).get(request.client) ?? [];
  const written = sumOf(flows, (flow) => (flow.role === 'producer' && flow.topic === topic ? flow.records : 0));
  const middle = maxOf(stops, ({ from, to }) => (from + to) / 2);
  return (
    written >= sumOf(stops, ({ records }) => records) &&
    flows.some((flow) => flow.role === 'consumer' && flow.topic !== topic && secondsAt(flow.request.answeredAt) > middle)
  );
}

const unansweredByEndpoint = memoized(({ connections }) => groupBy(connections.unanswered.values(), ({ request }) => request.endpoint));

/** Whether the connection sent a Fetch before `time` that got no response. Then it is the broker or the network that stopped. */
function awaitsResponse(model: Model, { request: { endpoint, server, sentAt } }: FetchPosition, time: number): boolean {
  return (unansweredByEndpoint(model).get(endpoint) ?? []).some(
    ({ request }) =>
      request.apiKey === FETCH && request.server === server && isAfter(request.sentAt, sentAt) && secondsAt(request.sentAt) < time,
  );
}

/** Whether, after `since`, another connection began to read the partition or the consumer's group rebalanced. */
function mayBeReassigned(model: Model, { group, partition }: FetchPosition, since: number): boolean {
  const rebalancedAt = secondsAt(group && memberships(model).get(group)?.rebalances?.last);
  return startsIn(model, partition).latest > since || rebalancedAt > since;
}

function describe(stops: NonEmpty<Stop>): Finding {
  const [{ position }] = stops;
  const from = stops.reduce((earliest, stop) => Math.min(earliest, stop.from), Infinity);
  const to = maxOf(stops, (stop) => stop.to);
  const { client } = position.request;
  const { topic } = position;
  const partitions = stops.map((stop) => stop.position.partition);
  const records = sumOf(stops, (stop) => stop.records);
  const isEstimate = stops.some((stop) => stop.position.partition.log?.highWatermark.error(stop.to));
  return findingFrom([position.request], {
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
    first: position.behind?.seen ?? null,
    last: instantAt(to),
    resource: topic,
    subjects: [client, topic],
  });
}
