import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import { type ClientTopicTraffic, type Topic, trafficOf } from '../../entities/topics/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { hasDroppedAtLimit } from '../../inference/capture/blind-spots.ts';
import { wouldShowTraffic } from '../../inference/capture/coverage.ts';
import { isConnectTask } from '../../inference/consumers/frameworks.ts';
import { replacementBehind } from '../../inference/groups/takeovers.ts';
import { isFatalToProducer } from '../../inference/requests/error-verdicts.ts';
import { reportedErrors } from '../../inference/requests/triage.ts';
import { usualSilenceSeconds } from '../../inference/statistics/rare-pauses.ts';
import type { Model } from '../../model/model.ts';
import { MIN_PAUSE_SECONDS } from '../../model/statistics/gauge-intervals.ts';
import * as say from '../../names/say.ts';
import { stoppedTaskAdvice } from '../../wording/consumers/connect-tasks.ts';

/** A producer that wrote for a shorter time may be a job that has finished. */
const MIN_STEADY_MILLIS = 10_000;
/** A producer has stopped once its silence lasts this multiple of its longest usual pause. */
const SILENCE_FACTOR = 5;

/** A producer wrote nothing more to a topic after an error. */
interface ProducerStop {
  readonly failure: Failure;
  readonly topic: Topic;
  /** From the error to the end of the capture. */
  readonly silentMillis: number;
  /** The longest pause between its writes before the error. */
  readonly longestPauseMillis: number;
}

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
    return groupByFields(producerStops(model), identityOf).map((stops) => findingOf(model, stops));
  },
};

function findingOf(model: Model, stops: NonEmpty<ProducerStop>): Finding {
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
    action: isConnectTask(failure.lastRequest.client)
      ? stoppedTaskAdvice(failure.lastRequest.client)
      : message`once the cause is removed, restart ${say.clientsInBrief(clients)} if writing should go on: some libraries fail every send after such an error`,
    about: { topics, errors: [failure.code] },
    first: failure.last,
    last: model.capture.end,
    course: [{ confirmedAt: model.capture.end, isOver: false }],
    resource: topic,
    harm: { kind: 'blocked', clients: clients.length, millis: silentMillis, effect },
    subjects: clients,
  });
}

function* producerStops(model: Model): Generator<ProducerStop> {
  // After a retriable error the producer may continue at a broker that isn't captured, so only other errors count.
  const failures = reportedErrors(model)
    .map(({ failure }) => failure)
    .filter((failure) => isFatalToProducer(model, failure))
    .filter((failure) => !replacementBehind(model, failure)?.isSameService);
  // If the analysis reached a limit and dropped writes, a producer may only seem to be silent.
  if (failures.length === 0 || hasDroppedAtLimit(model, 'writes')) return;

  const hosts = new Set(failures.map(({ request }) => request.client.host));
  const traffic = trafficOf(model).filter(({ role, request }) => role === 'producer' && hosts.has(request.client.host));
  const trafficByLastRequest = groupBy(traffic, ({ request: lastRequest }) => lastRequest);
  const trafficByHostAndTopic = groupBy(traffic, hostAndTopic);

  for (const failure of failures) {
    // The failed request must be the producer's last write to the topic.
    const failedTraffic = trafficByLastRequest.get(failure.lastRequest)?.find(({ topic }) => topic === failure.topic);
    if (failedTraffic === undefined) continue;

    // A restarted producer may have another client id, so all writers of the topic on its host are candidates for the restart.
    const newestTraffic = trafficByHostAndTopic.get(hostAndTopic(failedTraffic))?.at(-1) ?? failedTraffic;
    const hasRestarted = isAfter(newestTraffic.first, failure.last);
    if (hasRestarted) continue;

    const stop = stopOf(model, failure, failedTraffic);
    if (stop !== null) yield stop;
  }
}

function hostAndTopic({ request, topic }: ClientTopicTraffic): string {
  return `${request.client.host} ${topic.serial}`;
}

/** Null unless the silence after the error is too long for a pause, and the capture would have shown further writes. */
function stopOf(model: Model, failure: Failure, clientTraffic: ClientTopicTraffic): ProducerStop | null {
  const wroteOnlyBriefly = clientTraffic.volume.activePeriods().seconds * 1000 < MIN_STEADY_MILLIS;
  if (wroteOnlyBriefly) return null;

  const silentMillis = elapsed(failure.last, model.capture.end);
  const usualPauseMillis = usualPauseSeconds(clientTraffic) * 1000;
  const isUnusuallyLong = silentMillis >= Math.max(REQUEST_TIMEOUT_MILLIS, SILENCE_FACTOR * usualPauseMillis);
  if (!isUnusuallyLong || !wouldShowTraffic(model, { server: failure.lastRequest.server }, failure.last, model.capture.end)) return null;

  return { failure, topic: clientTraffic.topic, silentMillis, longestPauseMillis: longestPauseSeconds(clientTraffic) * 1000 };
}

function longestPauseSeconds(clientTraffic: ClientTopicTraffic): number {
  // Writes are stored as periods of activity, so a pause is either within a period or between two.
  const periods = clientTraffic.volume.activePeriods();
  return maxOf([periods.innerGapSeconds, ...periods.gaps()], (seconds) => seconds);
}

/** Like the longest pause, but without rare incidents, such as a single pause of 60 s in an hour. */
function usualPauseSeconds(clientTraffic: ClientTopicTraffic): number {
  const periods = clientTraffic.volume.activePeriods();
  const totalPausedSeconds = sumOf(periods.gaps(), (seconds) => (seconds >= MIN_PAUSE_SECONDS ? seconds : 0));
  const longestWithoutRarePauses = usualSilenceSeconds(longestPauseSeconds(clientTraffic), totalPausedSeconds, periods.seconds);
  // Pauses within a period of activity always count as usual.
  return Math.max(periods.innerGapSeconds, longestWithoutRarePauses);
}
