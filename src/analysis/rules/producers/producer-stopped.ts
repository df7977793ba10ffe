import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Flow, flowsOf, type Topic } from '../../entities/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { hasDroppedAtLimit } from '../../inference/blind-spots.ts';
import { wouldShowTraffic } from '../../inference/coverage.ts';
import { usualSilenceSeconds } from '../../inference/rare-pauses.ts';
import { isFatalToProducer } from '../../inference/requests/error-verdicts.ts';
import { reportedErrors } from '../../inference/requests/triage.ts';
import type { Model } from '../../model/model.ts';
import { MIN_PAUSE_SECONDS } from '../../model/thinning.ts';
import * as say from '../../wording/say.ts';

/** A producer that wrote for a shorter time may be a job that has finished. */
const MIN_STEADY_MILLIS = 10_000;
/** A producer has stopped once its silence lasts this multiple of its longest usual pause. */
const SILENCE_FACTOR = 5;

export const producerStopped: Rule = {
  code: 'producer-stopped',
  docs: {
    title: 'Producer stopped after an error',
    what: 'A producer that had been writing steadily got an error that is not retriable, or that some libraries treat as fatal. After that it sent nothing more to the topic.',
    routineWhen: 'The producer was shut down, or another instance took over.',
    action:
      'Remove the cause of the error, and then restart the producer: after one fatal error, some libraries fail every send. Look in ' +
      'its log for the records that were not sent.',
  },
  outlastsCause: true,
  causedBy: ['clients-fenced', 'change-broke-requests', 'records-refused', 'right-missing'],
  find(model) {
    const identityOf = ({ failure, topic }: ProducerStop) => [topic.clusterId, failure.request.client.id, failure.code];
    return groupByFields(producerStops(model), identityOf).map((stops) => describe(model, stops));
  },
};

/** A producer wrote nothing more to a topic after an error. */
interface ProducerStop {
  readonly failure: Failure;
  readonly topic: Topic;
  /** From the error to the end of the capture. */
  readonly silentMillis: number;
  /** The longest pause between its writes before the error. */
  readonly longestPauseMillis: number;
}

function* producerStops(model: Model): Generator<ProducerStop> {
  // After a retriable error the producer may continue at a broker that isn't captured, so only other errors count.
  const failures = reportedErrors(model)
    .map(({ failure }) => failure)
    .filter((failure) => isFatalToProducer(model, failure));
  // If the analysis reached a limit and dropped writes, a producer may only seem to be silent.
  if (failures.length === 0 || hasDroppedAtLimit(model, 'writes')) return;

  // A flow is the traffic of one client to one topic. Its `request` is the latest request, and `first` is when the flow began.
  const hosts = new Set(failures.map(({ request }) => request.client.host));
  const flows = flowsOf(model).filter(({ role, request }) => role === 'producer' && hosts.has(request.client.host));
  const flowsByLastRequest = groupBy(flows, ({ request }) => request);
  // Of several flows with the same host and topic, the map keeps the last.
  const newestFlows = new Map(flows.map((flow) => [hostAndTopic(flow), flow]));

  for (const failure of failures) {
    // A flow ended with the error if its latest request is the one that failed.
    const endedFlow = flowsByLastRequest.get(failure.lastRequest)?.find(({ topic }) => topic === failure.topic);
    if (endedFlow === undefined) continue;

    // A restarted producer may have another client id, so any later flow from its host counts as a restart.
    const newestFlow = newestFlows.get(hostAndTopic(endedFlow)) ?? endedFlow;
    if (isAfter(newestFlow.first, failure.last)) continue;

    const stop = stopOf(model, failure, endedFlow);
    if (stop !== null) yield stop;
  }
}

function hostAndTopic({ request, topic }: Flow): string {
  return `${request.client.host} ${topic.serial}`;
}

/** Null unless the silence after the error is too long for a pause, and the capture would have shown further writes. */
function stopOf(model: Model, failure: Failure, flow: Flow): ProducerStop | null {
  const pauses = pausesOf(flow);
  if (pauses === null) return null;

  const silentMillis = elapsed(failure.last, model.capture.end);
  const isUnusuallyLong = silentMillis >= Math.max(REQUEST_TIMEOUT_MILLIS, SILENCE_FACTOR * pauses.usualMillis);
  if (!isUnusuallyLong || !wouldShowTraffic(model, { server: failure.lastRequest.server }, failure.last, model.capture.end)) return null;

  return { failure, topic: flow.topic, silentMillis, longestPauseMillis: pauses.longestMillis };
}

/**
 * The longest pause between writes, and the longest pause that is usual for this producer; null if it did not write steadily. The two
 * differ if long pauses are rare: a single pause of 60 s in an hour is an incident, and only `MIN_PAUSE_SECONDS` then count as usual.
 */
function pausesOf({ volume }: Flow): { longestMillis: number; usualMillis: number } | null {
  const periods = volume.activePeriods();
  if (periods.seconds * 1000 < MIN_STEADY_MILLIS) return null;

  // Writes are stored as periods of activity, not one by one. `gaps` are the seconds between those periods, and `innerGapSeconds` is the
  // longest pause that may be hidden within a period.
  const gaps = periods.gaps();
  const longestSeconds = maxOf([periods.innerGapSeconds, ...gaps], (gap) => gap);
  const pausedSeconds = sumOf(gaps, (gap) => (gap >= MIN_PAUSE_SECONDS ? gap : 0));
  const usualSeconds = Math.max(periods.innerGapSeconds, usualSilenceSeconds(longestSeconds, pausedSeconds, periods.seconds));
  return { longestMillis: longestSeconds * 1000, usualMillis: usualSeconds * 1000 };
}

function describe(model: Model, stops: NonEmpty<ProducerStop>): Finding {
  const [{ failure, topic }] = stops;
  const silentMillis = stops.reduce((shortest, stop) => Math.min(shortest, stop.silentMillis), Number.POSITIVE_INFINITY);
  const longestPauseMillis = maxOf(stops, (stop) => stop.longestPauseMillis);
  const requests = stops.map((stop) => stop.failure.lastRequest);
  const clients = unique(requests, ({ client }) => client);
  const topics = unique(stops, (stop) => stop.topic);

  const effect = message`${say.clients(clients)} did not resume writing to ${say.topics(topics)}`;
  return findingFromRequests(requests, {
    title: message`${say.client(failure.lastRequest.client)} stopped producing after ${say.error(failure.code)}`,
    text: [
      message`${effect} after ${say.error(failure.code)}`,
      message`the last ${say.duration(silentMillis)} of the capture show no further write`,
      message`before the error, the longest pause between writes was about ${say.duration(longestPauseMillis)}`,
    ],
    action: message`once the cause is removed, restart ${say.clientsInBrief(clients)} if writing should go on: some libraries fail every send after such an error`,
    about: { topics, errors: [failure.code] },
    first: failure.last,
    last: model.capture.end,
    resource: topic,
    harm: { kind: 'blocked', clients: clients.length, millis: silentMillis, effect },
    subjects: clients,
  });
}
