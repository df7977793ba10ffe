// The section "Changes" of a page of `describe`. The subjects of a page are the clients, brokers, topics or groups that it is about.
// `indexedLookup(itemsOf, keysOf)` returns a function that finds the items by any of their keys.

import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { timeOf, topicEventsOf } from '../../../configs/updates.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, message } from '../../../wording/message.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { topicAt } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import { operationMessage } from '../../findings/wording/operations.ts';
import { increaseMessage, increaseSourceSentences } from '../../findings/wording/partition-increases.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { unrequestedIncreases } from '../../inference/requests/partition-increases.ts';
import * as say from '../../wording/say.ts';
import { ANY_SUBJECT, failuresOfClients, indexedLookup } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { concerning, lookupKeysOf, type Mentioned, type Subjects, soleClient } from '../shared/subjects.ts';
import { AccessConcerns } from './access-concerns.ts';
import { type Actor, CHANGE_WEIGHTS, configChangeEvents, configWriteEvents, repeatsText } from './config-events.ts';
import { eventSection, type PageEvent } from './events.ts';
import { movedKeySentences } from './record-sections.ts';
import { configChangesAbout, otherWritesAbout } from './relevant-config-changes.ts';

/** The config changes and admin operations that concern the subjects, or that they made. Refused config changes are included. */
export function changeSection(facts: ScopeFacts, subjects: Subjects): Section {
  const actor: Actor = (request) => (request.client === soleClient(subjects) ? literal('the client') : say.actor(request));
  const events = [
    ...configChangeEvents(facts, configChangesAbout(facts, subjects), actor),
    ...configWriteEvents(facts, otherWritesAbout(facts, subjects), actor),
    ...operationEvents(facts, operationsAbout(facts, subjects), actor),
    ...increaseEvents(facts, subjects),
    ...loggedTopicEvents(facts, subjects),
  ];

  if (events.length === 0) return { title: 'Changes', absent: subjects.brokers.length > 0 ? 'config changes' : 'admin changes' };
  return eventSection(facts, 'Changes', events);
}

/**
 * Finds the operations on topics and groups by their sender, topic or group. Every lookup also returns all operations on ACLs, quotas and
 * users, which the caller must filter. Topic creations are left out, because they are listed as config writes.
 */
const operationsNaming = indexedLookup(
  ({ model, scope }) => adminOperations(model).filter(({ kind, request }) => kind !== 'topic-created' && scope.isInWindow(request.sentAt)),
  (operation) => {
    const targets = targetsOf(operation);
    return targets ? lookupKeysOf({ ...targets, clients: [operation.request.client] }) : [ANY_SUBJECT];
  },
);

/** What an operation on a topic or a group is about; null for one on ACLs, quotas or users. */
function targetsOf(operation: AdminOperation): Mentioned | null {
  if ('topic' in operation) return { topics: [operation.topic] };
  if ('group' in operation) return { groups: [operation.group], topics: 'topics' in operation ? operation.topics : [] };
  return null;
}

function operationsAbout(facts: ScopeFacts, subjects: Subjects): AdminOperation[] {
  const isConcerned = concerning(subjects);
  const access = new AccessConcerns(facts, subjects);
  const refusedUsers = new Set(failuresOfClients(facts, subjects.clients).map(({ details }) => details.login?.user));

  return operationsNaming(facts, lookupKeysOf(subjects)).filter((operation) => {
    // The lookup has already matched these to the subjects.
    if ('topic' in operation || 'group' in operation) return true;

    if (isConcerned({ clients: [operation.request.client] })) return true;
    if ('acl' in operation) return access.includesAcl(operation.acl);
    if ('user' in operation) return refusedUsers.has(operation.user);
    // Only operations on quotas remain.
    return access.requestSubjectTo(operation) !== undefined;
  });
}

/** One event for each operation, however often its client repeated it. */
function operationEvents(facts: ScopeFacts, operations: readonly AdminOperation[], actor: Actor): PageEvent[] {
  // Operations are compared as JSON, without the `request`, which differs for each repeat, and without an ACL's `target`, which follows
  // from the ACL.
  const identityOf = (operation: AdminOperation) => [operation.request.client.serial, { ...operation, request: null, target: null }];
  return groupByFields(operations, identityOf).map((repeats) => ({
    ...spanOf(repeats.map(({ request }) => request.sentAt)),
    weight: CHANGE_WEIGHTS.major,
    text: () => operationSentences(facts, repeats, actor),
  }));
}

function operationSentences(facts: ScopeFacts, repeats: NonEmpty<AdminOperation>, actor: Actor): Sentences {
  const [operation] = repeats;
  const targetCount = 1;
  const action = message`${actor(operation.request)} ${operationMessage(operation)}${repeatsText(repeats.length, targetCount)}`;
  if (operation.kind !== 'partitions-added') return [action];
  return [action, ...movedKeySentences(facts, operation.topic, operation.request.sentAt)];
}

const increasesOfTopics = indexedLookup(
  ({ model }) => unrequestedIncreases(model),
  ({ topic }) => [topic],
);

/**
 * The increases of a partition count whose requests are not in the capture. Each happened between the last response with the old count
 * and the first one with the new count.
 */
function increaseEvents(facts: ScopeFacts, { topics }: Subjects): PageEvent[] {
  return increasesOfTopics(facts, topics)
    .filter(({ from, to }) => facts.scope.overlapsWindow(from.request.answeredAt, to.request.answeredAt))
    .map((increase) => ({
      first: increase.from.request.answeredAt,
      last: increase.to.request.answeredAt,
      weight: CHANGE_WEIGHTS.major,
      text: () => [
        increaseMessage([increase]),
        ...movedKeySentences(facts, increase.topic, increase.from.request.answeredAt),
        ...increaseSourceSentences([increase]),
      ],
    }));
}

const configsOfTopics = indexedLookup(
  ({ model }) => [...model.configs.inEachCluster(TOPIC)],
  ({ resource, server }, { model }) => [topicAt(model, resource.name, server)],
);

/** The deletions and new creations of topics whose requests are not in the capture. */
function loggedTopicEvents(facts: ScopeFacts, { topics }: Subjects): PageEvent[] {
  const { model, scope } = facts;
  return configsOfTopics(facts, topics).flatMap(({ resource, server }) =>
    topicEventsOf(resource).flatMap((event) => {
      const at = timeOf(event);
      const topic = topicAt(model, resource.name, server);
      if (event.write !== null || !scope.isInWindow(at)) return [];

      const verb = event.kind === 'deletion' ? 'deleted' : 'created again';
      return {
        first: at,
        last: at,
        weight: CHANGE_WEIGHTS.major,
        text: () => [message`the metadata log shows that ${say.topic(topic)} was ${verb}`],
      };
    }),
  );
}
