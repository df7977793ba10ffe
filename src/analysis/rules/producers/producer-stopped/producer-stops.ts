import { groupBy, maxOf, sumOf } from '../../../../base/collections.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import type { Failure } from '../../../entities/failures.ts';
import { type ClientTopicTraffic, type Topic, trafficOf } from '../../../entities/topics/topics.ts';
import { hasDroppedAtLimit } from '../../../inference/capture/blind-spots.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { isFatalToProducer } from '../../../inference/requests/error-verdicts.ts';
import { reportedErrors } from '../../../inference/requests/triage.ts';
import { usualSilenceSeconds } from '../../../inference/statistics/rare-pauses.ts';
import type { Model } from '../../../model/model.ts';
import { MIN_PAUSE_SECONDS } from '../../../model/statistics/gauge-intervals.ts';

/** A producer that wrote for a shorter time may be a job that has finished. */
const MIN_STEADY_MILLIS = 10_000;
/** A producer has stopped once its silence lasts this multiple of its longest usual pause. */
const SILENCE_FACTOR = 5;

/** A producer wrote nothing more to a topic after an error. */
export interface ProducerStop {
  readonly failure: Failure;
  readonly topic: Topic;
  /** From the error to the end of the capture. */
  readonly silentMillis: number;
  /** The longest pause between its writes before the error. */
  readonly longestPauseMillis: number;
}

export function* producerStops(model: Model): Generator<ProducerStop> {
  // After a retriable error the producer may continue at a broker that isn't captured, so only other errors count.
  const failures = reportedErrors(model)
    .map(({ failure }) => failure)
    .filter((failure) => isFatalToProducer(model, failure));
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
