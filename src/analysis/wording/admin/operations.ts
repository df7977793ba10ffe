import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { type About, type Finding, findingFromRequests, type Sentences } from '../../findings/rule.ts';
import { addedPartitionsInUse } from '../../inference/producers/added-partitions.ts';
import type { OffsetMove } from '../../model/consumers/non-member-client.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { accessOutcomeSentence } from '../access/access-outcome.ts';
import { namesInQuotas } from '../access/quota-sentences.ts';
import { describeResources } from '../resources.ts';
import { newPartitionsSentence } from '../topics/partition-increases.ts';
import { operationTitle, phrasesOf, resourceOfOperation } from './operation-phrases.ts';

/** At most this many different actions of one client and API get a sentence of their own. */
const MAX_DESCRIBED = 4;

/** One finding for the operations of each combination of client, principal, API and cluster. */
export function operationFindings(model: Model, operations: readonly AdminOperation[]): Finding[] {
  const senderOf = ({ client, principal, apiKey, server }: RequestInfo) => [client.serial, principal, apiKey, clusterIdOf(model, server)];
  return groupByFields(operations, ({ request }) => senderOf(request)).map((operationsOfSender) =>
    operationFinding(model, operationsOfSender),
  );
}

/** The finding for operations of one client in one cluster. */
export function operationFinding(model: Model, operations: NonEmpty<AdminOperation>): Finding {
  const requests = operations.map(({ request }) => request);
  return findingFromRequests(requests, {
    title: operationTitle(operations),
    text: [
      ...operationSentences(operations),
      newPartitionsSentence(operations.flatMap((each) => addedPartitionsInUse(model, each))),
      accessOutcomeSentence(model, operations),
    ],
    about: aboutOperations(operations),
    ...spanOf(requests.map(({ sentAt }) => sentAt)),
    resource: resourceOfOperation(operations[0]),
    // If an operation is on one topic, other findings can be linked to it through the operation, its request's first packet or that topic.
    subjects: operations.flatMap((each) => ('topic' in each ? [each, each.request.sentAt, each.topic] : [])),
  });
}

export function aboutOperations(operations: NonEmpty<AdminOperation>): About {
  const [{ request }] = operations;
  const topics = operations.flatMap((each) => ('topics' in each ? each.topics : []));
  const quotas = operations.filter((each) => each.kind === 'quota');
  return {
    ...describeResources([...operations.map(resourceOfOperation), ...topics]).about,
    clients: [request.client],
    clientIds: namesInQuotas(quotas, 'client-id'),
    hosts: namesInQuotas(quotas, 'ip'),
  };
}

function operationSentences(operations: NonEmpty<AdminOperation>): Sentences {
  const [{ request }] = operations;
  // Operations that differ only in their request, topic or group are one action, such as "deleted topics a and b".
  const actions = groupByFields(operations, (operation) => ({ ...operation, request: null, topic: null, group: null }));
  // If there are too many actions, the last sentence is used to count the rest.
  const describedActions = actions.length > MAX_DESCRIBED ? actions.slice(0, MAX_DESCRIBED - 1) : actions;

  const sentences: Message[] = [];
  for (const [index, action] of describedActions.entries()) {
    const [operation] = action;
    sentences.push(message`${index === 0 ? say.actor(request) : 'the client also'} ${phrasesOf(action).predicate}`);
    if ('topics' in operation && operation.moved) sentences.push(moveSentence(operation.moved));
  }

  const otherCount = actions.slice(describedActions.length).flat().length;
  if (otherCount > 0) sentences.push(message`the client made ${say.number(otherCount)} more such changes`);
  return sentences;
}

/** Offsets also count transaction markers and compacted records, so the numbers of records are upper bounds. */
function moveSentence({ partitions, from, to, forward, back }: OffsetMove): Message {
  const moved = partitions === 1 ? message`the offset moved from ${from} to ${to}` : message`that applied to ${partitions} partitions`;
  const effect = say.joined(
    ' and ',
    forward > 0 && message`skips up to ${say.pluralize(forward, 'record')}`,
    back > 0 && message`reads up to ${say.pluralize(back, 'record')} again`,
  );
  if (effect.length > 0) return message`${moved}, so the group ${effect}`;
  return partitions === 1 ? message`the offset stayed at ${to}` : message`the offsets of ${partitions} partitions stayed as they were`;
}
