import { groupBy, groupByFields, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import { type Flow, flowsOf } from '../../entities/topics.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { hasDropped } from '../../inference/blind-spots.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { usualSilenceSeconds } from '../../inference/rare-pauses.ts';
import { isFatalToProducer, reportedErrors } from '../../inference/requests/triage.ts';
import type { Model } from '../../model/model.ts';
import { MIN_PAUSE_SECONDS } from '../../model/thinning.ts';
import * as say from '../../wording/say.ts';

/** A producer that wrote for a shorter time may be a job that has finished. */
const MIN_STEADY_MILLIS = 10_000;
/** A producer has stopped once its silence lasts this multiple of its longest usual pause. */
const FACTOR = 5;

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
  *find(model) {
    for (const group of groupByFields(silencesAfterErrors(model), ({ failure, topic }) => [
      topic.clusterId,
      failure.request.client.id,
      failure.code,
    ])) {
      const [{ failure, topic }] = group;
      const millis = group.reduce((shortest, each) => Math.min(shortest, each.millis), Number.POSITIVE_INFINITY);
      const pause = maxOf(group, (each) => each.pause);
      const requests = group.map((each) => each.failure.lastRequest);
      const clients = unique(requests, ({ client }) => client);
      const topics = unique(group, (each) => each.topic);
      const effect = message`${say.clients(clients)} did not resume writing to ${say.topics(topics)}`;
      yield findingFrom(requests, {
        title: message`${say.client(failure.lastRequest.client)} stopped producing after ${say.error(failure.code)}`,
        text: [
          message`${effect} after ${say.error(failure.code)}`,
          message`the last ${say.duration(millis)} of the capture show no further write`,
          message`before the error, the longest pause between writes was about ${say.duration(pause)}`,
        ],
        action: message`once the cause is removed, restart ${say.clientsInBrief(clients)} if writing should go on: some libraries fail every send after such an error`,
        about: { topics, errors: [failure.code] },
        first: failure.last,
        last: model.capture.end,
        resource: topic,
        harm: { kind: 'blocked', clients: clients.length, millis, effect },
        subjects: clients,
      });
    }
  },
};

function* silencesAfterErrors(model: Model) {
  // After a retriable error the producer may continue at a broker that isn't captured, so only other errors count.
  const failures = reportedErrors(model)
    .map(({ failure }) => failure)
    .filter((failure) => isFatalToProducer(model, failure));
  if (failures.length === 0 || hasDropped(model, 'writes')) return;
  const hosts = new Set(failures.map(({ request }) => request.client.host));
  const flows = flowsOf(model).filter(({ role, request }) => role === 'producer' && hosts.has(request.client.host));
  const byRequest = groupBy(flows, ({ request }) => request);
  // A restarted producer may have another client id.
  const newest = new Map<string, Flow>();
  for (const flow of flows) newest.set(`${flow.request.client.host} ${flow.topic.serial}`, flow);
  for (const failure of failures) {
    const { lastRequest, last, topic } = failure;
    if (topic === null) continue;
    const flow = byRequest.get(lastRequest)?.find((each) => each.topic === topic);
    if (flow === undefined || isAfter((newest.get(`${lastRequest.client.host} ${topic.serial}`) ?? flow).first, last)) continue;
    const millis = elapsed(last, model.capture.end);
    const pauses = pausesOf(flow);
    const isSilent = pauses !== null && millis >= Math.max(REQUEST_TIMEOUT_MILLIS, FACTOR * pauses.usualMillis);
    if (isSilent && wouldShow(model, { server: lastRequest.server }, last, null))
      yield { failure, topic, millis, pause: pauses.longestMillis };
  }
}

/** The longest pause between writes, and the longest usual one; null for a producer that did not write steadily. */
function pausesOf({ volume }: Flow): { longestMillis: number; usualMillis: number } | null {
  const periods = volume.activePeriods();
  const { seconds, innerGapSeconds } = periods;
  if (seconds * 1000 < MIN_STEADY_MILLIS) return null;
  const gaps = periods.gaps();
  const longest = maxOf([innerGapSeconds, ...gaps], (gap) => gap);
  const paused = sumOf(gaps, (gap) => (gap >= MIN_PAUSE_SECONDS ? gap : 0));
  return { longestMillis: longest * 1000, usualMillis: Math.max(innerGapSeconds, usualSilenceSeconds(longest, paused, seconds)) * 1000 };
}
