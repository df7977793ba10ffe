import { groupByFields } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { recurrences } from '../../findings/repetitions.ts';
import { aboutServers, type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { successesAfterWrongResponses } from '../../inference/requests/successes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../../wording/sentences.ts';

export const responsesOutOfOrder: Rule = {
  code: 'responses-out-of-order',
  docs: {
    title: 'Responses out of order, or with a wrong correlation id',
    what:
      'A server responded out of order, skipped a response, or sent one with a wrong correlation id. The protocol forbids all three, ' +
      'and Java clients fail when it happens.',
    causes: ['A proxy between client and broker reorders, drops or rewrites responses.', 'A server that is not Apache Kafka has a bug.'],
    routineWhen: 'Never.',
    action:
      'Connect without the proxy, if there is one, to see whether it is at fault. Then upgrade the proxy or server, or report the ' +
      'bug: it must respond in the order of the requests, and with their correlation ids.',
  },
  find: (model) => [...reorderedResponses(model), ...skippedResponses(model), ...wrongIds(model)],
};

function reorderedResponses(model: Model): Finding[] {
  return groupByFields(model.connections.overtaken.values(), ({ request }) => request.server).map((exchanges) => {
    const [first] = exchanges;
    const { server } = first.request;
    const requests = exchanges.map(({ request }) => request);

    return findingFromRequests(requests, {
      title: message`${say.listener(model, server, 'short')} sent ${say.pluralize(requests.length, 'response')} out of order`,
      text: [
        message`${say.listener(model, server)} responded out of order ${say.times(requests.length)}`,
        affectedSentence(requests),
        message`the response with correlation id ${first.correlationId} came after the response to a later request`,
      ],
      about: aboutServers(model, [server]),
      ...courseFields(model, requests),
      harm: { kind: 'failed', count: requests.length },
    });
  });
}

function skippedResponses(model: Model): Finding[] {
  // A request counts as unanswered if its connection closed, or if a later request got a response. Only the latter is a skipped response.
  const skippedRequests = model.connections.unanswered
    .all()
    .filter(({ request, isEndedByClose }) => request.responseState === 'unanswered' && !isEndedByClose)
    .map(({ request }) => request);

  return groupByFields(skippedRequests, ({ server }) => server).map((requests) => {
    const [{ server }] = requests;
    return findingFromRequests(requests, {
      title: message`${say.listener(model, server, 'short')} skipped ${say.pluralize(requests.length, 'response')}`,
      text: [
        message`${say.listener(model, server)} responded to later requests on a connection, but the capture has no response to ${say.pluralize(requests.length, 'earlier request')}`,
        affectedSentence(requests),
      ],
      about: aboutServers(model, [server]),
      ...courseFields(model, requests),
      harm: { kind: 'failed', count: requests.length },
    });
  });
}

function wrongIds(model: Model): Finding[] {
  return groupByFields(model.connections.wrongIds.values(), ({ request }) => request.server).map((exchanges) => {
    const [{ request: first, correlationId, responseId }] = exchanges;
    const requests = exchanges.map(({ request }) => request);
    const server = say.listener(model, first.server, 'short');

    return findingFromRequests(requests, {
      title: message`${server} sent ${say.pluralize(requests.length, 'response')} with a wrong correlation id`,
      seen: [
        message`the response to ${say.api(first.apiKey)} had correlation id ${responseId} instead of ${correlationId}`,
        message`the connection was captured from its start, and no bytes were missing`,
      ],
      impact: joinSentences(
        message`a client can't match such a response to its request, so it fails or times out`,
        affectedSentence(requests),
      ),
      action: message`correct ${server}, or any proxy in front of it: a response must have the correlation id of its request. The request may still have taken effect`,
      about: aboutServers(model, [first.server]),
      ...courseFields(model, requests),
      harm: { kind: 'failed', count: requests.length },
    });
  });
}

function courseFields(model: Model, requests: readonly RequestInfo[]) {
  const times = requests.map(({ sentAt }) => sentAt);
  return {
    course: recurrences(times, successesAfterWrongResponses(model, requests)),
    followUp: message`check that the server, or a proxy in front of it, was corrected: the fault may return under other load`,
  };
}

function affectedSentence(requests: readonly RequestInfo[]): Message {
  const apis = say.list(requests.map(({ apiKey }) => say.api(apiKey)));
  return message`this affected ${apis} from ${say.clients(requests.map(({ client }) => client))}`;
}
