import { groupByFields, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { type Finding, findingFromRequests, type PartialFinding, type Rule } from '../../findings/rule.ts';
import { isStreamsClient } from '../../inference/groups/streams.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import { exceedsInterpolationError, heightOf, MIN_RISE_SECONDS, type Rise, riseOf, risesIn } from '../../inference/trend.ts';
import type { Model } from '../../model/model.ts';
import type { ProducingConnection } from '../../model/producers.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import type { Point } from '../../model/thinning.ts';
import * as say from '../../wording/say.ts';
import { byService } from '../../wording/services.ts';

// The age of a record is the time from its timestamp to its Produce request. In a point of the series of ages, `time` is in seconds and
// `value` in milliseconds. A rise goes `from` a low point to a `peak`, and has an `end` if the age fell back. Its height is the
// growth of the age up to the peak, and `latest` is the last point of the whole series.

/** A lower rise is not reported. The value is a heuristic. */
const MIN_GROWTH_MILLIS = 3000;
/** The growth between two consecutive points that {@link riseInSteps} counts as a large step. */
const MIN_STEP_MILLIS = 2000;
/** Older records would have expired in the producer (`message.timeout.ms` of librdkafka), so their timestamps must be event times. */
const MAX_QUEUED_MILLIS = 300_000;
const MAX_NAMED_SERVICES = 5;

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
  causedBy: ['change-broke-requests', 'throttled', 'broker-unresponsive', 'broker-stopped', ...networkCauses, 'answers-slow'],
  isUnspecific: true,
  *find(model) {
    const backlogs = [...model.producers.senders.values()]
      .flatMap((sender) => backlogOf(sender) ?? [])
      .sort((one, other) => other.growthMillis - one.growthMillis);
    for (const backlogsOfClientId of groupByFields(backlogs, ({ request }) => [clusterIdOf(model, request.server), request.client.id]))
      yield describe(backlogsOfClientId);
  },
  sumUp: describeTogether,
};

interface Backlog extends Rise {
  readonly request: RequestInfo;
  readonly growthMillis: number;
  /** The first point at which the growth was large enough to count. */
  readonly onset: Point;
}

/** The figures are those of the first backlog, which is the largest. */
function describe(backlogs: NonEmpty<Backlog>): Finding {
  const [{ request, growthMillis, from, onset, peak, end, latest }] = backlogs;
  const requests = backlogs.map((backlog) => backlog.request);
  const clients = unique(requests, ({ client }) => client);
  const haveAllCleared = end !== null && backlogs.every(hasCleared);
  // A backlog is only a notice if it fell back, or if it grew by less than the shortest timeout in common use.
  const isHarmless = end !== null || growthMillis < TIMEOUT_MILLIS;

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
    proof: request.sentAt,
    evidence: { view: 'lines', apis: [PRODUCE], clients, since: instantAt(onset.time) },
    harm: isHarmless ? null : { kind: 'blocked', clients: backlogs.length, millis: growthMillis, effect },
    subjects: [...clients, ...unique(requests, ({ server }) => server)],
  });
}

function timeBetween(from: Point, to: Point): Message {
  return say.duration((to.time - from.time) * 1000);
}

/** One entry for the findings of several producers. */
function describeTogether(findings: readonly Finding[], model: Model): PartialFinding {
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

/** Whether the age fell back, and was still below half the height of the rise when it was last measured. */
function hasCleared({ from, peak, end, latest }: Rise): boolean {
  return end !== null && latest.value < (from.value + peak.value) / 2;
}

/**
 * Detects that records are older and older when they are sent. Only the growth of the age counts, because the age itself includes any
 * offset between the producer's clock and the capture's clock.
 */
function backlogOf(sender: ProducingConnection): Backlog | null {
  const { request, age } = sender;
  // Kafka Streams gives its output the timestamps of its input, so their age is not the time in the producer's queue.
  if (isStreamsClient(request.client)) return null;

  const ages = age.samples();
  const rises = risesIn(ages, (points) => riseOf(points) ?? riseInSteps(points));
  const rise = rises.find((candidate) => showsQueue(sender, candidate));
  if (rise === undefined) return null;

  const onset = ages.find(({ time, value }) => time > rise.from.time && value - rise.from.value >= MIN_GROWTH_MILLIS) ?? rise.peak;
  return { ...rise, request, growthMillis: heightOf(rise), onset };
}

function showsQueue(sender: ProducingConnection, rise: Rise): boolean {
  // The age is negative if the producer's clock is ahead of the capture's clock.
  const isPlausible = heightOf(rise) >= MIN_GROWTH_MILLIS && Math.abs(rise.from.value) <= MAX_QUEUED_MILLIS;
  if (!isPlausible) return false;

  // The series keeps only some of its points, so a small rise may be an artefact of the points that were left out.
  const samplingError = sender.age.maxInterpolationError(rise.from.time, rise.peak.time);
  return exceedsInterpolationError(rise, samplingError) && waitedForBroker(sender, rise);
}

/**
 * Whether the producer waited for the broker for at least half as long as the rise took. One that hardly waits has no queue; the age of its
 * records grows because it copies timestamps from its input.
 */
function waitedForBroker(sender: ProducingConnection, rise: Rise): boolean {
  const { from, peak } = rise;
  // The records of the rise may have been queued before or after it, for as long as the age grew. So if the age grew by 4 s between the
  // times 10 s and 30 s, the waits from 6 s to 34 s count. They must add up to 10 s, which is half of the rise's 20 s.
  const marginSeconds = heightOf(rise) / 1000;
  const waitedMillis = totalWaitMillisAt(sender, peak.time + marginSeconds) - totalWaitMillisAt(sender, from.time - marginSeconds);
  return waitedMillis / 1000 >= (peak.time - from.time) / 2;
}

/** How long the producer had waited for the broker in total, up to a time in seconds. */
function totalWaitMillisAt({ waited, waitedMillis, lastRequest }: ProducingConnection, time: number): number {
  // `waitedMillis` is the exact final sum of response and throttle times. `waited` is a coarse history of that sum.
  if (time >= secondsAt(lastRequest?.answeredAt)) return waitedMillis;
  return waited?.at(time) ?? 0;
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
