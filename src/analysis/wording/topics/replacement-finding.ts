import { groupBy } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { valuesMessage } from '../../../configs/wording/changes.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { compareTimes, elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Finding, resourceFields, type Sentences } from '../../findings/rule.ts';
import { unknownTopicErrors } from '../../inference/requests/change-effects.ts';
import type { Replacement } from '../../inference/topics/replacements.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { operationFinding } from '../admin/operations.ts';

/** At most this many changed configs get a sentence of their own. */
const MAX_DESCRIBED_CONFIGS = 3;
/** In a capture taken at a controller, these requests appear only inside Envelopes. */
const replacingApis = apiKeysOf('DeleteTopics', 'CreateTopics', 'Envelope');

const changesAtCreationByTopic = memoized(({ configs }) =>
  groupBy(
    configs.changes().filter(({ op, effect }) => op === 'CREATE' && effect !== 'none'),
    ({ resource }) => resource.name,
  ),
);

/** The configs in which the new topic differs from the old one, or may differ because the old value is unknown. */
export function changedConfigs(model: Model, { topic, creation }: Replacement): ConfigChange[] {
  if (creation === undefined) return [];

  const changes = changesAtCreationByTopic(model).get(topic.name) ?? [];
  // A topic may have been created several times. The time of the request identifies the changes of this creation.
  return changes.filter((change) => change.madeBy !== null && compareTimes(change.madeBy.sentAt, creation.request.sentAt) === 0);
}

const unknownTopicFailures = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ code }) => unknownTopicErrors.has(code)),
    ({ topic }) => topic,
  ),
);

/** The requests that failed because the topic was gone. */
export function failuresDuring(model: Model, replacement: Replacement): Failure[] {
  const failures = unknownTopicFailures(model).get(replacement.topic) ?? [];
  return failures.filter((failure) => {
    const lastedIntoReplacement = isAfter(failure.last, replacement.first);
    const beganAfterBrokersKnewNewTopic = elapsed(replacement.last, failure.first) > PROPAGATION_MILLIS;
    return lastedIntoReplacement && !beganAfterBrokersKnewNewTopic;
  });
}

/** The finding for a replacement: a topic was deleted, and then created again with the same name. */
export function replacementFinding(model: Model, replacement: Replacement): Finding {
  const { topic, deletion, creation, last } = replacement;
  const changes = changedConfigs(model, replacement);
  const failures = failuresDuring(model, replacement);
  const deletionFields = deletion ? operationFinding(model, [deletion]) : uncapturedDeletionFields(replacement, failures);

  return {
    ...deletionFields,
    title: message`${say.topic(topic)} was deleted and created again`,
    text: [...whoDidIt(replacement), message`the records of the old topic are gone`, ...configSentences(changes)],
    about: {
      topics: [topic],
      clients: [deletion, creation].flatMap((each) => each?.request.client ?? []),
      configKeys: changes.map(({ key }) => key),
    },
    until: last,
    subjects: [...(deletionFields.subjects ?? [topic]), replacement, ...failures],
    evidence: evidenceOf(replacement),
  };
}

function uncapturedDeletionFields({ topic, idChange, first, last }: Replacement, failures: readonly Failure[]) {
  return {
    ...resourceFields(topic),
    count: 1,
    // The time of the deletion is unknown, but the topic was certainly gone when the first request failed.
    first: failures.length > 0 ? spanOf(failures).first : first,
    last,
    subjects: [topic],
    ...(idChange && { proof: idChange.to.sentAt }),
  };
}

/** `in the new topic, min.insync.replicas went from 2 to 1`. The values come from `valuesMessage`, with a leading space. */
function configSentences(changes: readonly ConfigChange[]): Sentences {
  const sentences = changes.slice(0, MAX_DESCRIBED_CONFIGS).map((change) => {
    const verb = change.effect === 'changed' ? 'went' : 'was set';
    return message`in the new topic, ${say.configKey(change.key)} ${verb}${valuesMessage(change)}`;
  });

  const otherKeys = changes
    .slice(MAX_DESCRIBED_CONFIGS)
    .filter(({ effect }) => effect === 'changed')
    .map(({ key }) => say.configKey(key));
  return [...sentences, otherKeys.length > 0 && message`the new topic also differs in ${say.list(otherKeys)}`];
}

function evidenceOf({ topic, idChange }: Replacement): Finding['evidence'] {
  if (idChange === undefined) return { view: 'lines', apis: replacingApis, resource: topic };

  // The command also shows the two exchanges that have the old and the new topic id.
  const apis = new Set([...replacingApis, idChange.from.apiKey, idChange.to.apiKey]);
  return { view: 'lines', apis, resource: topic, since: idChange.from.sentAt };
}

function whoDidIt({ topic, deletion, creation }: Replacement): Sentences {
  const deleter = deletion?.request;
  const creator = creation?.request;
  if (deleter && creator) return [message`${say.actor(deleter)} deleted ${say.topic(topic)}, and ${createdAgainClause(deleter, creator)}`];

  return [
    deleter && message`${say.actor(deleter)} deleted ${say.topic(topic)}`,
    creator && message`${say.actor(creator)} created ${say.topic(topic)}`,
    message`the id of ${say.topic(topic)} changed, so it is a new topic with the same name`,
    message`the capture does not show who ${unseenAction(deleter, creator)}`,
  ];
}

function unseenAction(deleter: RequestInfo | undefined, creator: RequestInfo | undefined) {
  if (deleter) return 'created it again';
  if (creator) return 'deleted it';
  return 'deleted and created it';
}

/** Names the creator only if it differs from the deleter. */
function createdAgainClause(deleter: RequestInfo, creator: RequestInfo): Message {
  const createdAgain = message`created it again ${say.duration(elapsed(deleter.sentAt, creator.sentAt))} later`;
  const isSameClient = creator.client === deleter.client;
  if (isSameClient && creator.principal === deleter.principal) return createdAgain;

  // A client is a client id on one host.
  const isSameIdOnOtherHost = !isSameClient && creator.client.id === deleter.client.id;
  return message`${say.actor(creator)}${isSameIdOnOtherHost ? ', from another host,' : ''} ${createdAgain}`;
}
