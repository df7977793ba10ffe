import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { aclMembers, grantMessage, patternMessage, quotaEntityMessage, quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { AnyResource } from '../../entities/resources.ts';
import { addedPartitionsInUse } from '../../inference/producers/added-partitions.ts';
import { accessOutcome } from '../../inference/requests/access-outcomes.ts';
import type { Model } from '../../model/model.ts';
import type { OffsetMove } from '../../model/offsets.ts';
import * as say from '../../wording/say.ts';
import { type About, type Finding, findingFromRequests, type Sentences } from '../rule.ts';
import { noFurtherChange } from './config-outcomes.ts';
import { newPartitionsSentence } from './partition-increases.ts';
import { namesInQuotas } from './quota-sentences.ts';
import { describeResources } from './resources.ts';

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
    // Other findings can be linked to this one through the operation, its packet or its topic.
    subjects: operations.flatMap((each) => ('topic' in each ? [each, each.request.sentAt, each.topic] : [])),
  });
}

export function resourceOfOperation(operation: AdminOperation): AnyResource {
  if ('topic' in operation) return operation.topic;
  if ('group' in operation) return operation.group;
  if ('user' in operation) return { typeName: 'USER', name: operation.user };
  if ('acl' in operation) return operation.target;
  return { typeName: 'QUOTA', name: operation.entity.map(({ name }) => name ?? '').join(' ') };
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

/** What happened, without who did it: `topic "orders" was deleted`. If the operations are of several kinds, it describes the first kind. */
export function operationTitle(operations: NonEmpty<AdminOperation>): Message {
  return phrasesOf(operations.filter(({ kind }) => kind === operations[0].kind) as NonEmpty<AdminOperation>).title;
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

/** Whether changes of ACLs or quotas still held at the end of the capture. Null for other operations. */
export function accessOutcomeSentence(model: Model, operations: NonEmpty<AdminOperation>): Message | null {
  const outcomes = operations.flatMap((each) => accessOutcome(model, each) ?? []);
  const [operation] = operations;
  const [first] = outcomes;
  if (first === undefined) return null;

  const replacedCount = outcomes.filter(({ stillHolds }) => !stillHolds).length;
  // For a single change, look up the next different state of the ACL or quota, so that the sentence can say how long the change lasted.
  const replacement = operations.length === 1 ? first.replacement() : undefined;
  if (replacedCount === 0 && replacement === undefined) {
    const times = operations.map(({ request }) => request.sentAt);
    return noFurtherChange(model, times);
  }

  const concernsSeveralAclsOrQuotas = outcomes.some(({ target }) => target !== first.target);
  if (concernsSeveralAclsOrQuotas)
    return message`${replacedCount} of these ${outcomes.length} changes were no longer in place at the end of the capture`;

  const endState = endStateClause(operation, first.end);
  if (replacement === undefined) return message`at the end of the capture, ${endState}`;

  // `isChange` is false if only a later listing shows the new state. The change may then have been replaced before that listing.
  const duration = say.duration(elapsed(operation.request.sentAt, replacement.first));
  return message`the change lasted ${replacement.isChange ? '' : 'at most '}${duration}, and at the end of the capture ${endState}`;
}

/** `end` is whether an ACL exists, or the value of a quota (null if it is not set). */
function endStateClause(operation: AdminOperation, end: boolean | number | null): Message {
  if (typeof end === 'boolean') return message`the ACL ${end ? 'existed' : 'did not exist'}`;
  if (typeof end === 'number' && 'key' in operation) return message`the quota was ${quotaValueMessage({ key: operation.key, value: end })}`;
  return message`the quota was not set`;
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

/** The predicate of a sentence about an operation: `deleted topic "orders"`. */
export function operationMessage(operation: AdminOperation): Message {
  return phrasesOf([operation]).predicate;
}

/** The phrases for operations of one kind. `predicate` requires that they differ only in their topics or groups. */
function phrasesOf(operations: NonEmpty<AdminOperation>): { readonly title: Message; readonly predicate: Message } {
  const [operation] = operations;
  // `brief` is for titles (`topic "a" and 2 other topics`), and `listed` for sentences (`topics "a", "b" and "c"`).
  const { brief, listed, count } = describeResources(operations.map(resourceOfOperation));
  const phrases = (title: Message, predicate: Message) => ({ title, predicate });

  switch (operation.kind) {
    case 'topic-created':
    case 'topic-deleted':
    case 'group-deleted': {
      const verb = operation.kind === 'topic-created' ? 'created' : 'deleted';
      return phrases(message`${brief} ${count === 1 ? 'was' : 'were'} ${verb}`, message`${verb} ${listed}`);
    }
    case 'records-deleted':
      return phrases(message`records of ${brief} were deleted`, message`deleted records of ${listed}`);
    case 'unclean-election':
      return phrases(message`an unclean leader election was forced for ${brief}`, message`forced an unclean leader election for ${listed}`);
    case 'preferred-election':
      return phrases(message`the preferred leaders of ${brief} were elected`, message`elected the preferred leaders of ${listed}`);
    case 'reassigned':
      return phrases(message`partitions of ${brief} were reassigned`, message`reassigned partitions of ${listed}`);
    case 'reassignment-cancelled':
      return phrases(message`the reassignment of ${brief} was cancelled`, message`cancelled the reassignment of ${listed}`);
    case 'partitions-added': {
      const from = operation.countBefore ? message` from ${operation.countBefore}` : '';
      return phrases(message`partitions were added to ${brief}`, message`increased ${listed}${from} to ${operation.count} partitions`);
    }
    case 'offsets-set':
    case 'offsets-deleted': {
      const verb = operation.kind === 'offsets-set' ? 'reset' : 'deleted';
      return phrases(
        message`the offsets of ${brief} were ${verb}`,
        message`${verb} the offsets of ${listed} in ${say.topics(operation.topics)}`,
      );
    }
    case 'acl-created':
    case 'acl-deleted': {
      const verb = operation.kind === 'acl-created' ? 'created' : 'deleted';
      const article = operation.kind === 'acl-created' ? 'an' : 'the';
      const resources = count === 1 ? patternMessage(aclMembers(operation.acl)) : brief;
      const subjectAndVerb = operations.length === 1 ? message`an ACL on ${resources} was` : message`ACLs on ${resources} were`;
      return phrases(message`${subjectAndVerb} ${verb}`, message`${verb} ${article} ACL that ${grantMessage(operation.acl)}`);
    }
    case 'quota':
      return phrases(quotaTitle(operation, operations.length), quotaPredicate(operation));
    case 'credential-set':
    case 'credential-deleted': {
      const verb = operation.kind === 'credential-set' ? 'set' : 'deleted';
      return phrases(
        message`the password of ${brief} was ${verb}`,
        message`${verb} the ${literal(operation.mechanism)} password of ${listed}`,
      );
    }
  }
}

type QuotaOperation = Extract<AdminOperation, { kind: 'quota' }>;

function quotaTitle({ entity, key, value }: QuotaOperation, changeCount: number): Message {
  if (changeCount > 1) return message`client quotas were changed ${say.times(changeCount)}`;

  // A valid entity has at most two parts: a user and a client id.
  return message`quota ${literal(key)} was ${value === null ? 'removed' : 'set'} for ${quotaEntityMessage(entity.slice(0, 2))}`;
}

function quotaPredicate(operation: QuotaOperation): Message {
  const { key, value } = operation;
  if (value === null) return message`removed ${quotaMessage(operation)}`;
  return message`set ${quotaMessage(operation)} to ${quotaValueMessage({ key, value })}`;
}
