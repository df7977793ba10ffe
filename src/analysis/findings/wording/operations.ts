import { grouped, type NonEmpty } from '../../../base/collections.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Operation } from '../../entities/operations.ts';
import type { AnyResource } from '../../entities/resources.ts';
import { spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { OffsetMove } from '../../model/offsets.ts';
import { type About, type Finding, findingFrom, type Sentences } from '../rule.ts';
import * as say from '../say.ts';
import { grantMessage, patternMessage } from './acl-sentences.ts';
import { namesInQuotas, quotaEntityMessage, quotaMessage, quotaValueMessage } from './quota-sentences.ts';
import { resourcesOf } from './resources.ts';

/** At most this many different actions of one client and API get a sentence of their own. */
const MAX_DESCRIBED = 4;

/** One finding for the operations of each combination of client, principal, API and cluster. */
export function operationFindings(cluster: Cluster, operations: readonly Operation[]): Finding[] {
  const senderOf = ({ origin: { client, principal, apiKey, server } }: Operation) => [
    client.serial,
    principal,
    apiKey,
    clusterIdOf(cluster, server),
  ];
  return grouped(operations, senderOf).map(operationFinding);
}

/** The finding for operations of one client in one cluster. */
export function operationFinding(operations: NonEmpty<Operation>): Finding {
  const origins = operations.map(({ origin }) => origin);
  return findingFrom(origins, {
    title: operationTitle(operations),
    text: operationSentences(operations),
    about: aboutOperations(operations),
    ...spanOf(origins.map(({ first }) => first)),
    resource: resourceOfOperation(operations[0]),
    subjects: operations.flatMap((each) => ('topic' in each ? [each, each.origin.first, each.topic] : [])),
  });
}

export function resourceOfOperation(operation: Operation): AnyResource {
  if ('topic' in operation) return operation.topic;
  if ('group' in operation) return operation.group;
  if ('user' in operation) return { typeName: 'USER', name: operation.user };
  return 'acl' in operation ? operation.target : { typeName: 'QUOTA', name: operation.entity.map(({ name }) => name ?? '').join(' ') };
}

export function aboutOperations(operations: NonEmpty<Operation>): About {
  const [{ origin }] = operations;
  const topics = operations.flatMap((each) => ('topics' in each ? each.topics : []));
  const quotas = operations.filter((each) => each.kind === 'quota');
  return {
    ...resourcesOf([...operations.map(resourceOfOperation), ...topics]).about,
    clients: [origin.client],
    clientIds: namesInQuotas(quotas, 'client-id'),
    hosts: namesInQuotas(quotas, 'ip'),
  };
}

/** What happened, without who did it: `topic "orders" was deleted`. If the operations are of several kinds, it describes the first kind. */
export function operationTitle(operations: NonEmpty<Operation>): Message {
  const [first] = operations;
  const alike = operations.filter(({ kind }) => kind === first.kind);
  const { brief: target, count } = resourcesOf(alike.map(resourceOfOperation));
  switch (first.kind) {
    case 'topic-created':
      return message`${target} ${count === 1 ? 'was' : 'were'} created`;
    case 'topic-deleted':
    case 'group-deleted':
      return message`${target} ${count === 1 ? 'was' : 'were'} deleted`;
    case 'records-deleted':
      return message`records of ${target} were deleted`;
    case 'unclean-election':
      return message`an unclean leader election was forced for ${target}`;
    case 'preferred-election':
      return message`the preferred leaders of ${target} were elected`;
    case 'reassigned':
      return message`partitions of ${target} were reassigned`;
    case 'reassignment-cancelled':
      return message`the reassignment of ${target} was cancelled`;
    case 'partitions-added':
      return message`partitions were added to ${target}`;
    case 'offsets-set':
    case 'offsets-deleted':
      return message`the offsets of ${target} were ${first.kind === 'offsets-set' ? 'reset' : 'deleted'}`;
    case 'acl-created':
    case 'acl-deleted': {
      const where = count === 1 ? patternMessage(first.acl) : target;
      const what = alike.length === 1 ? message`an ACL on ${where} was` : message`ACLs on ${where} were`;
      return message`${what} ${first.kind === 'acl-created' ? 'created' : 'deleted'}`;
    }
    case 'quota':
      if (alike.length > 1) return message`client quotas were changed ${say.times(alike.length)}`;
      return message`quota ${plain(first.key)} was ${first.value === null ? 'removed' : 'set'} for ${quotaEntityMessage(first.entity.slice(0, 2))}`;
    default:
      return message`the password of ${target} was ${first.kind === 'credential-set' ? 'set' : 'deleted'}`;
  }
}

function operationSentences(operations: NonEmpty<Operation>): Sentences {
  const [{ origin }] = operations;
  const actions = grouped(operations, (each) => ({ ...each, origin: null, topic: null, group: null }));
  const described = actions.length > MAX_DESCRIBED ? actions.slice(0, MAX_DESCRIBED - 1) : actions;
  const others = actions.slice(described.length).flat().length;
  return [
    ...described.flatMap((alike, index) => [
      message`${index === 0 ? say.actor(origin) : 'the client also'} ${actionMessage(alike)}`,
      'topics' in alike[0] && alike[0].moved && moveSentence(alike[0].moved),
    ]),
    others > 0 && message`the client made ${say.number(others)} more such changes`,
    operations.some(({ kind }) => kind === 'partitions-added') && message`record keys now map to different partitions`,
  ];
}

/** Offsets also count transaction markers and compacted records, so the numbers of records are upper bounds. */
function moveSentence({ partitions, from, to, forward, back }: OffsetMove): Message {
  const moved = partitions === 1 ? message`the offset moved from ${from} to ${to}` : message`that applied to ${partitions} partitions`;
  const effect = say.joined(
    ' and ',
    forward > 0 && message`skips up to ${say.counted(forward, 'record')}`,
    back > 0 && message`reads up to ${say.counted(back, 'record')} again`,
  );
  if (effect.length > 0) return message`${moved}, so the group ${effect}`;
  return partitions === 1 ? message`the offset stayed at ${to}` : message`the offsets of ${partitions} partitions stayed as they were`;
}

/** The predicate of a sentence about an operation: `deleted topic "orders"`. */
export function operationMessage(_cluster: Cluster, operation: Operation): Message {
  return actionMessage([operation]);
}

/** The predicate for several operations that differ only in their topics or groups. */
function actionMessage(alike: NonEmpty<Operation>): Message {
  const [action] = alike;
  const targets = resourcesOf(alike.map(resourceOfOperation)).listed;
  switch (action.kind) {
    case 'topic-created':
      return message`created ${targets}`;
    case 'topic-deleted':
    case 'group-deleted':
      return message`deleted ${targets}`;
    case 'records-deleted':
      return message`deleted records of ${targets}`;
    case 'unclean-election':
      return message`forced an unclean leader election for ${targets}`;
    case 'preferred-election':
      return message`elected the preferred leaders of ${targets}`;
    case 'reassigned':
      return message`reassigned partitions of ${targets}`;
    case 'reassignment-cancelled':
      return message`cancelled the reassignment of ${targets}`;
    case 'partitions-added':
      return message`increased ${targets} to ${action.count} partitions`;
    case 'offsets-set':
    case 'offsets-deleted': {
      const topics = say.topics(action.topics);
      return message`${action.kind === 'offsets-set' ? 'reset' : 'deleted'} the offsets of ${targets} in ${topics}`;
    }
    case 'acl-created':
    case 'acl-deleted':
      return message`${action.kind === 'acl-created' ? 'created an' : 'deleted the'} ACL that ${grantMessage(action.acl)}`;
    case 'quota': {
      const { key, value } = action;
      return value === null
        ? message`removed ${quotaMessage(action)}`
        : message`set ${quotaMessage(action)} to ${quotaValueMessage({ key, value })}`;
    }
    default:
      return message`${action.kind === 'credential-set' ? 'set' : 'deleted'} the ${plain(action.mechanism)} password of ${targets}`;
  }
}
