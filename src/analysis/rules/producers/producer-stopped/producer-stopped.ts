import { groupByFields, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { message } from '../../../../wording/message.ts';
import { type Finding, findingFromRequests, type Rule } from '../../../findings/rule.ts';
import { isConnectTask } from '../../../inference/consumers/frameworks.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { stoppedTaskAdvice } from '../../../wording/consumers/connect-tasks.ts';
import { type ProducerStop, producerStops } from './producer-stops.ts';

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
