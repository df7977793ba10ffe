import { groupByFields, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Rule } from '../../findings/rule.ts';
import { isStreamsClient } from '../../inference/groups/streams.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import { exceedsInterpolationError, heightOf, MIN_RISE_SECONDS, type Rise, riseOf, risesIn } from '../../inference/statistics/trend.ts';
import type { Model } from '../../model/model.ts';
import type { ProducingConnection } from '../../model/producers/producers.ts';
import type { Point } from '../../model/statistics/gauge-intervals.ts';
import { instantAt, secondsAt } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { byService } from '../../names/services.ts';

// The age of a record is the time from its timestamp to its Produce request. In a point of the series of ages, `time` is in seconds and
// `value` in milliseconds.

const MAX_NAMED_SERVICES = 5;

/** A lower rise is not reported. The value is a heuristic. */
const MIN_GROWTH_MILLIS = 3000;
/** The growth between two consecutive points that {@link riseInSteps} counts as a large step. */
const MIN_STEP_MILLIS = 2000;
/** Older records would have expired in the producer (`message.timeout.ms` of librdkafka), so their timestamps must be event times. */
const MAX_QUEUED_MILLIS = 300_000;

/** A rise of the age: from a low point to a peak, and perhaps back. */
interface Backlog extends Rise {
  readonly request: RequestInfo;
  readonly growthMillis: number;
  /** The first point at which the growth was large enough to count. */
  readonly onset: Point;
}

export const producerBacklog: Rule = {
  code: 'producer-backlog',
  docs: {
    title: 'Producer backlog',
    what: 'A producer creates records faster than it can send them. The time from the timestamp of a record to its request keeps growing.',
    causes: [
      'A quota throttles the producer.',
      'The brokers or the network are slow.',
      'The batches are too small for the rate of records.',
    ],
    routineWhen: 'A bulk load writes as fast as it can.',
    action:
      'Check quotas and Produce latency. Raise batch.size and linger.ms, or enable compression, before records expire at ' +
      "delivery.timeout.ms. Keep batch.size below the topic's max.message.bytes. The Java producer will not start if its " +
      'delivery.timeout.ms is set lower than linger.ms plus request.timeout.ms.',
  },
  causedBy: ['change-broke-requests', 'throttled', 'broker-unresponsive', 'broker-stopped', ...networkFindingCodes, 'answers-slow'],
  isUnspecific: true,
  *find(model) {
    const backlogs = [...model.producers.connections.values()]
      .flatMap((connection) => backlogOf(connection) ?? [])
      .sort((one, other) => other.growthMillis - one.growthMillis);
    for (const backlogsOfClientId of groupByFields(backlogs, ({ request }) => [clusterIdOf(model, request.server), request.client.id]))
      yield findingOf(backlogsOfClientId);
  },
  sumUp: findingOfTogether,
};

/** The figures are those of the first backlog, which is the largest. */
function findingOf(backlogs: NonEmpty<Backlog>): Finding {
  // The age of the sent records starts to rise at `from`, is high enough to report at `onset`, and is back down at `end`, if ever.
  const [{ request, growthMillis, from, onset, peak, end, latest }] = backlogs;
  const requests = backlogs.map((backlog) => backlog.request);
  const clients = unique(requests, ({ client }) => client);
  // A backlog has cleared only if the age came down and was still low at the last measurement.
  const haveAllCleared = end !== null && backlogs.every(hasCleared);
  const isBelowCommonTimeouts = growthMillis < TIMEOUT_MILLIS;

  const effect = message`${say.clients(clients)} built up a backlog`;
  return findingFromRequests(requests, {
    title: titleFor(say.client(request.client)),
    text: [
      effect,
      message`the age of the records when they were sent grew by ${say.duration(growthMillis)} within ${timeBetween(from, peak)}`,
      haveAllCleared && message`the backlog cleared ${timeBetween(peak, end)} after its peak`,
    ],
    action: message`send larger batches (batch.size and linger.ms, or your library's equivalents) or compress them, before records expire in the producer. Keep batches below the topic's max.message.bytes`,
    peak: growthMillis,
    first: instantAt(from.time),
    beganBy: instantAt(onset.time),
    last: instantAt((end ?? latest).time),
    course: backlogs.map((each) => ({ confirmedAt: each.end === null ? instantAt(each.peak.time) : null, isOver: hasCleared(each) })),
    proof: request.sentAt,
    evidence: { view: 'lines', apis: [PRODUCE], clients, since: instantAt(onset.time) },
    harm: isBelowCommonTimeouts ? null : { kind: 'blocked', clients: backlogs.length, millis: growthMillis, effect },
    subjects: [...clients, ...unique(requests, ({ server }) => server)],
  });
}

function timeBetween(from: Point, to: Point): Message {
  return say.duration((to.time - from.time) * 1000);
}

/** One entry for the findings of several producers. */
function findingOfTogether(findings: readonly Finding[], model: Model): PartialFinding {
  const clients = findings.flatMap(({ about }) => about.clients ?? []).map(({ id, host }) => model.clients.ensure(id, host));
  const services = byService(model, clients, (client) => client);
  const soleService = services.length === 1 ? services[0] : undefined;

  const clientsByService = services.map((service) => service.clients);
  const serviceNames = say.clientList(clientsByService, (_, index) => services[index]?.name ?? [], MAX_NAMED_SERVICES);
  const growth = say.duration(maxOf(findings, ({ peak }) => peak ?? 0));
  return {
    title: titleFor(soleService ? soleService.id : say.pluralize(new Set(clients).size, 'producer')),
    text: [message`the age of the records when they were sent grew by up to ${growth}`, message`this affected ${serviceNames}`],
  };
}

function titleFor(producers: Message): Message {
  return message`${producers} fell behind: records waited longer and longer to be sent`;
}

/**
 * Detects that records are older and older when they are sent. Only the growth of the age counts, because the age itself includes any
 * offset between the producer's clock and the capture's clock.
 */
function backlogOf(connection: ProducingConnection): Backlog | null {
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
function hasCleared({ from, peak, end, latest }: Rise): boolean {
  return end !== null && latest.value < (from.value + peak.value) / 2;
}
