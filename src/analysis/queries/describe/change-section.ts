import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import type { ConfigChange, ConfigWrite } from '../../../configs/facts.ts';
import { timeOf, topicEventsOf } from '../../../configs/updates.ts';
import { actionMessage, effectMessage, readBackMessage, settingMessage, valuesMessage } from '../../../configs/wording.ts';
import { isAccepted, isCreation } from '../../../configs/writes.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { configKey, topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, BROKER_LOGGER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { groupAt } from '../../entities/groups.ts';
import type { Operation } from '../../entities/operations.ts';
import { topicAt } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import {
  caveatSentences,
  configsMessage,
  conflictSentence,
  overriddenSentence,
  resourcesMessage,
  unconfirmedSentence,
} from '../../findings/wording/config-changes.ts';
import { operationMessage } from '../../findings/wording/operations.ts';
import { increaseMessage, increaseSourceSentences } from '../../findings/wording/partition-increases.ts';
import { overridesOf } from '../../inference/configs/overrides.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { unrequestedIncreases } from '../../inference/requests/partition-increases.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { ANY_SUBJECT, failuresOfClients, lookup } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { concerning, keysOf, type Mentioned, NO_SUBJECTS, type Subjects, soleClient } from '../shared/subjects.ts';
import { AccessConcerns } from './access-section.ts';
import { type Event, eventSection } from './events.ts';
import { movedKeySentences } from './topic-sections.ts';

/** The keys of a write's author and resource. Which subjects a broker's config concerns is left to {@link mentionedIn}. */
function keysOfWrite(facts: ScopeFacts, resource: Resource, server: Server, by: RequestInfo | null): unknown[] {
  if (resource.type === BROKER || resource.type === BROKER_LOGGER) return [ANY_SUBJECT];
  return keysOf({ ...mentionedIn(facts, NO_SUBJECTS, resource, [], server), clients: by ? [by.client] : [] });
}

const changesAbout = lookup(
  ({ model, scope }) => model.configs.changes().filter(({ at, op }) => op !== 'CREATE' && scope.overlaps(at)),
  ({ resource, server, by }, facts) => keysOfWrite(facts, resource, server, by),
);

/** The creations of topics, and the writes that no change stands for: those that were refused, only validated, or got no response. */
const otherWritesAbout = lookup(
  ({ model: { configs }, scope }) => {
    const applied = new Set(configs.changes().map(({ by }) => by));
    const isOther = (write: ConfigWrite) => isCreation(write) || !(isAccepted(write) || (write.errorCode === null && applied.has(write)));
    return configs.writes().filter((write) => isOther(write) && scope.overlaps(write.sentAt));
  },
  (write, facts) => keysOfWrite(facts, write.resource, write.server, write),
);

/** The config changes and admin operations that concern the subjects, or that they made. Refused config changes are included. */
export function changeSection(facts: ScopeFacts, subjects: Subjects): Section {
  const isConcerned = concerning(subjects);
  const isAbout = (resource: Resource, keys: readonly string[], server: Server, by: RequestInfo | null) =>
    isConcerned({ ...mentionedIn(facts, subjects, resource, keys, server), clients: by ? [by.client] : [] });
  const changes = changesAbout(facts, keysOf(subjects)).filter(({ resource, key, server, by }) => isAbout(resource, [key], server, by));
  const editedKeys = ({ edits }: ConfigWrite) => edits.map(({ key }) => key);
  const writes = otherWritesAbout(facts, keysOf(subjects)).filter((write) =>
    isAbout(write.resource, editedKeys(write), write.server, write),
  );
  const actor: Actor = (request) => (request.client === soleClient(subjects) ? literal('the client') : say.actor(request));
  const events = [
    ...changeEvents(facts, changes, actor),
    ...writeEvents(facts, writes, actor),
    ...operationEvents(facts, operationsAbout(facts, subjects), actor),
    ...increaseEvents(facts, subjects),
    ...loggedTopicEvents(facts, subjects),
  ];
  return events.length === 0
    ? { title: 'Changes', absent: subjects.brokers.length > 0 ? 'config changes' : 'admin changes' }
    : eventSection(facts, 'Changes', events);
}

/** A broker's config concerns a topic if the topic inherits it, or if it is a topic's key that was set on brokers by mistake. */
function mentionedIn(
  { model }: ScopeFacts,
  subjects: Subjects,
  { type, name }: Resource,
  keys: readonly string[],
  server: Server,
): Mentioned {
  if (type === TOPIC) return { topics: [topicAt(model, name, server)] };
  if (type === GROUP) return { groups: [groupAt(model, name, server)] };
  if (type !== BROKER && type !== BROKER_LOGGER) return {};
  const inCluster = <Item extends { readonly clusterId: string | null }>(all: readonly Item[]) =>
    all.filter(({ clusterId }) => clusterId === clusterIdOf(model, server));
  const isForTopics = type === BROKER && keys.some((key) => configKey(TOPIC, key) !== undefined || topicKeyOf(key) !== null);
  return {
    brokers: name === '' ? inCluster(subjects.brokers) : [brokerWithId(model, Number(name), server)],
    topics: isForTopics ? inCluster(subjects.topics) : [],
  };
}

/** The sender of a request; on a client's own page, `the client`. */
type Actor = (request: RequestInfo) => Message;

/** One event for equal changes of one client. A request that deletes keys which may never have been set often names dozens of them. */
function changeEvents({ model }: ScopeFacts, changes: readonly ConfigChange[], actor: Actor): Event[] {
  const sameAs = ({ by, resource, key, from, to, effect, op, edit, conflictingRead }: ConfigChange) => {
    const mayDeleteNothing = op === 'DELETE' && (effect === 'none' || effect === 'unknown');
    // All loggers below a changed one follow it.
    const isFollowingLogger = resource.type === BROKER_LOGGER && by === null;
    const what = mayDeleteNothing ? 'any key' : [isFollowingLogger || key, from.value, to, edit?.value];
    return [by?.client.serial, resource.type, effect, op, what, conflictingRead?.state];
  };
  return groupByFields(changes, sameAs).map((alike) => ({
    ...spanOf(alike.map(({ at }) => at)),
    weight: weightOfChange(alike[0]),
    text: () => changeSentences(model, alike, actor),
  }));
}

/** A long list drops the writes without effect first, and then the changes without a known author. */
function weightOfChange({ effect, by }: ConfigChange): number {
  if (effect === 'none') return 1;
  return by === null ? 2 : 3;
}

function changeSentences(model: Model, changes: NonEmpty<ConfigChange>, actor: Actor): Sentences {
  const [change] = changes;
  const { by, op, effect, inherited } = change;
  const config = configsMessage(changes);
  const configs = groupByFields(changes, ({ resource, key }) => [resource.name, key]);
  const times = repeatsOf(changes.length, configs.length);
  const conflict = conflictSentence(change, 'the change', say.configKey(change.key));
  if (by === null)
    return [message`${config} changed${valuesMessage(change)}${inherited.length > 0 ? ', because it is inherited' : ''}${times}`, conflict];
  const ofEachKey = groupByFields(changes.toReversed(), ({ key }) => key).map(([last]) => last);
  return [
    message`${actor(by)} ${actionMessage(change, config)}${times}`,
    op === 'RESET' && literal('its AlterConfigs request left that key out, and such a request replaces all overrides'),
    effectMessage(change),
    effect === 'unknown' && literal('what was set before was not seen'),
    unconfirmedSentence(change),
    readBackMessage(change),
    conflict,
    ...caveatSentences([change], model),
    ...ofEachKey.flatMap((last) => overridesOf(last, model).map(overriddenSentence)),
  ];
}

/** `, 3 times` if there were more writes than configs or resources. */
function repeatsOf(writes: number, targets: number): Message {
  return writes > targets ? message`, ${say.times(writes)}${targets > 1 ? ' in all' : ''}` : [];
}

function writeEvents(facts: ScopeFacts, writes: readonly ConfigWrite[], actor: Actor): Event[] {
  const sameAs = ({ client, apiKey, resource, edits, errorCode, validateOnly, layout }: ConfigWrite) => [
    [client.serial, apiKey, resource.type],
    [edits, layout, errorCode, validateOnly],
  ];
  return groupByFields(writes, sameAs).map((alike) => ({
    ...spanOf(alike.map(({ sentAt }) => sentAt)),
    weight: 2,
    text: () => writeSentences(facts, alike, actor),
  }));
}

function writeSentences({ model, options }: ScopeFacts, writes: NonEmpty<ConfigWrite>, actor: Actor): Sentences {
  const [write] = writes;
  const { resource, edits, errorCode, validateOnly, layout } = write;
  const settings = edits.map(({ key, op, value }) => {
    const name = literal(visibleText(key));
    const isHidden = value === null || (!options.showSecrets && model.configs.history.secrecy.isSecret(resource.type, key));
    const setting = op === 'DELETE' || isHidden ? name : settingMessage(key, value, true);
    return op === 'SET' || op === 'REPLACE_ALL' ? setting : message`${literal(op.toLowerCase())} ${setting}`;
  });
  const partitions = layout?.givenPartitions ?? layout?.partitions ?? 0;
  const asked = say.joined(', ', partitions > 0 && say.pluralize(partitions, 'partition'), ...settings);
  const verb = verbOfWrite(write);
  const times = repeatsOf(writes.length, unique(writes, (each) => each.resource.name).length);
  return [
    message`${actor(write)} ${verb} ${resourcesMessage(writes)}${asked.length > 0 ? message` (${asked})` : ''}${times}`,
    errorCode === null && message`no response was seen${validateOnly ? '' : ', so this may have taken effect'}`,
    errorCode !== null && errorCode !== 0 && message`the broker answered ${say.error(errorCode)}`,
    validateOnly && literal('the request was only a validation'),
  ];
}

function verbOfWrite(write: ConfigWrite) {
  if (isAccepted(write)) return 'created';
  return isCreation(write) ? 'asked to create' : 'asked to alter';
}

/** What an operation on a topic or a group is about; null for one on ACLs, quotas or users. */
function targetsOf(operation: Operation): Mentioned | null {
  if ('topic' in operation) return { topics: [operation.topic] };
  return 'group' in operation ? { groups: [operation.group], topics: 'topics' in operation ? operation.topics : [] } : null;
}

const operationsNaming = lookup(
  ({ model, scope }) => adminOperations(model).filter(({ kind, request }) => kind !== 'topic-created' && scope.overlaps(request.sentAt)),
  (operation) => {
    const targets = targetsOf(operation);
    return targets ? keysOf({ ...targets, clients: [operation.request.client] }) : [ANY_SUBJECT];
  },
);

function operationsAbout(facts: ScopeFacts, subjects: Subjects): Operation[] {
  const isConcerned = concerning(subjects);
  const access = new AccessConcerns(facts, subjects);
  const refusedUsers = new Set(failuresOfClients(facts, subjects.clients).map(({ details }) => details.login?.user));
  const isAbout = (operation: Operation) => {
    if ('topic' in operation || 'group' in operation) return true;
    if ('acl' in operation) return access.hasAcl(operation.acl);
    return 'user' in operation ? refusedUsers.has(operation.user) : access.limitedBy(operation) !== undefined;
  };
  return operationsNaming(facts, keysOf(subjects)).filter(
    (operation) => isConcerned({ clients: [operation.request.client] }) || isAbout(operation),
  );
}

function operationEvents(facts: ScopeFacts, operations: readonly Operation[], actor: Actor): Event[] {
  return groupByFields(operations, (each) => [each.request.client.serial, { ...each, request: null, target: null }]).map((alike) => ({
    ...spanOf(alike.map(({ request }) => request.sentAt)),
    weight: 3,
    text: () => {
      const [operation] = alike;
      return [
        message`${actor(operation.request)} ${operationMessage(operation)}${repeatsOf(alike.length, 1)}`,
        ...(operation.kind === 'partitions-added' ? movedKeySentences(facts, operation.topic, operation.request.sentAt) : []),
      ];
    },
  }));
}

const configsOfTopics = lookup(
  ({ model }) => [...model.configs.inEachCluster(TOPIC)],
  ({ resource, server }, { model }) => [topicAt(model, resource.name, server)],
);

/** The deletions and new creations of topics whose requests are not in the capture. */
function loggedTopicEvents(facts: ScopeFacts, { topics }: Subjects): Event[] {
  const { model, scope } = facts;
  return configsOfTopics(facts, topics).flatMap(({ resource, server }) =>
    topicEventsOf(resource).flatMap((event) => {
      const at = timeOf(event);
      const topic = topicAt(model, resource.name, server);
      if (event.write !== null || !scope.overlaps(at)) return [];
      const verb = event.kind === 'deletion' ? 'deleted' : 'created again';
      return { first: at, last: at, weight: 3, text: () => [message`the metadata log shows that ${say.topic(topic)} was ${verb}`] };
    }),
  );
}

const increasesOfTopics = lookup(
  ({ model }) => unrequestedIncreases(model),
  ({ topic }) => [topic],
);

/** Such a change happened between the last response with the old count and the first one with the new count. */
function increaseEvents(facts: ScopeFacts, { topics }: Subjects): Event[] {
  return increasesOfTopics(facts, topics)
    .filter(({ from, to }) => facts.scope.overlaps(from.request.answeredAt, to.request.answeredAt))
    .map((increase) => ({
      first: increase.from.request.answeredAt,
      last: increase.to.request.answeredAt,
      weight: 3,
      text: () => [
        increaseMessage([increase]),
        ...movedKeySentences(facts, increase.topic, increase.from.request.answeredAt),
        ...increaseSourceSentences([increase]),
      ],
    }));
}
