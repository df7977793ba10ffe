import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { isAfter, laterRequest } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { recurrences } from '../../findings/repetitions.ts';
import { aboutServers, type Finding, findingFromRequests, type PartialNotice, type Rule } from '../../findings/rule.ts';
import { intermittentSuccesses, successesAfterWrongResponses } from '../../inference/requests/successes.ts';
import type { MalformedMessage } from '../../model/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientIdOrCount } from '../../wording/connections/per-server.ts';

export const messageMalformed: Rule = {
  code: 'message-malformed',
  docs: {
    title: 'Malformed request or response',
    what:
      "A message doesn't match the schema of its API version, or its size prefix. Its receiver can fail, wait or read wrong values, " +
      'and the analysis ignores it. Lost packets, a short snapshot length and unknown versions are not counted.',
    causes: [
      "A client's library, or a server that is not Apache Kafka, has a bug.",
      'A proxy between client and broker rewrites messages wrongly.',
    ],
    routineWhen:
      'Never. Zeros after the body of a response are not reported if the client goes on using the connection, or packets of it are missing.',
    action:
      'Find the field with --api all --status malformed. Then correct or upgrade the sender, or any proxy that rewrites its messages.',
  },
  find(model) {
    const messages = model.connections.malformed.all().filter((each) => !mayAnswerOtherRequest(each));
    const groups = groupByFields(messages, (each) => [each.side, senderOf(each), each.request.apiKey, each.apiVersion]);
    return groups.filter((group) => !isTolerated(group)).map((group) => findingOf(model, group));
  },
};

/** A response is read with the schema of its request. If ids repeat and a request is missing, that may have been the wrong one. */
function mayAnswerOtherRequest({ side, mayFollowLoss, connectionState }: MalformedMessage): boolean {
  return side === 'response' && mayFollowLoss && connectionState.connection.repeatsIds === true;
}

/** Java and librdkafka ignore bytes after a response's body, and librdkafka's mock cluster sends one. Other clients close the connection. */
function isTolerated(group: readonly MalformedMessage[]): boolean {
  if (!group.every(({ isPadded }) => isPadded)) return false;

  const mayLackLaterResponses = group.every(({ connectionState }) => connectionState.hasGap);
  return mayLackLaterResponses || group.some(isFollowedByResponse);
}

function isFollowedByResponse({ request, connectionState: { lastResponseAt } }: MalformedMessage): boolean {
  return lastResponseAt !== null && isAfter(lastResponseAt, request.answeredAt);
}

function senderOf({ side, request }: MalformedMessage) {
  return side === 'response' ? request.server : request.client.id;
}

function findingOf(model: Model, group: NonEmpty<MalformedMessage>): Finding {
  const [{ side, apiVersion, fault, request }] = group;
  const requests = group.map((each) => each.request);
  const servers = unique(requests, ({ server }) => server);
  const clients = unique(requests, ({ client }) => client);

  const version = message`${say.api(request.apiKey)} v${apiVersion}`;
  const messages = message`${group.length === 1 ? 'a' : say.number(group.length)} malformed ${version} ${say.plural(group.length, side)}`;
  const where = message`${group.length === 1 ? 'the' : 'the first'} ${side} ${literal(fault)}`;
  const describe = side === 'response' ? responseFields : requestFields;
  // Only messages with a certain content may be malformed, so well-formed ones must go on for a while.
  const successes =
    side === 'response' ? successesAfterWrongResponses(model, requests) : intermittentSuccesses(model, requests.reduce(laterRequest));

  return findingFromRequests(requests, {
    ...describe(model, requests, messages, where),
    followUp: message`check that the sender was corrected: only ${side}s with a certain content may have been malformed`,
    about: aboutServers(model, servers),
    variant: `${side} ${request.apiKey} ${apiVersion}`,
    subjects: side === 'request' ? clients : [],
    evidence: {
      view: 'lines',
      apis: [request.apiKey],
      withFaults: true,
      ...(side === 'response' ? { server: request.server } : { clients }),
    },
    course: recurrences(
      requests.map(({ sentAt }) => sentAt),
      successes,
    ),
    harm: { kind: 'failed', count: group.length },
  });
}

function responseFields(model: Model, requests: readonly RequestInfo[], messages: Message, where: Message): PartialNotice {
  const { server } = requests[0] as RequestInfo;
  const sender = say.listener(model, server, 'short');
  return {
    title: message`${sender} sent ${messages}`,
    seen: [message`${say.listener(model, server)} responded to ${say.clients(requests.map(({ client }) => client))}`, where],
    impact: message`a client can reject such a response, wait for more of it, or read wrong values. The request may still have taken effect`,
    action: message`correct or upgrade ${sender}, or any proxy that rewrites its responses`,
  };
}

function requestFields(model: Model, requests: readonly RequestInfo[], messages: Message, where: Message): PartialNotice {
  const clients = requests.map(({ client }) => client);
  const listeners = say.list(unique(requests, ({ server }) => server).map((server) => say.listener(model, server)));
  return {
    title: message`${clientIdOrCount(clients)} sent ${messages}`,
    seen: [message`${say.clients(clients)} sent the ${say.plural(requests.length, 'request')} to ${listeners}`, where],
    impact: message`Apache Kafka closes the connection if it can't parse a request`,
    action: message`correct or upgrade the client's library, or any proxy that rewrites its requests`,
  };
}
