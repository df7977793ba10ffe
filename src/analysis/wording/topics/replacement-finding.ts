import { groupBy, isNonEmpty } from '../../../base/collections.ts';
import type { LastConfig } from '../../../configs/conclusions/last-values.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { valueMessage, valuesMessage } from '../../../configs/wording/changes.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { compareTimes, elapsed, isAfter, isBefore, justBefore, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Finding, resourceFields, type Sentences } from '../../findings/rule.ts';
import { isLessSafe } from '../../inference/configs/config-harm.ts';
import { unknownTopicErrors } from '../../inference/requests/change-effects.ts';
import { changesAtCreationByTopic, lastReplacementOf, type Replacement, replacementsOf } from '../../inference/topics/replacements.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { operationFinding } from '../admin/operations.ts';
import { undoAdvice } from '../configs/config-advice.ts';
import { joinSentences } from '../sentences.ts';

/** At most this many changed configs get a sentence of their own. */
const MAX_DESCRIBED_CONFIGS = 3;
/** In a capture taken at a controller, these requests appear only inside Envelopes. */
const replacingApis = apiKeysOf('DeleteTopics', 'CreateTopics', 'Envelope');

const ASK_WHETHER_INTENDED = message`find out whether it was intended; Kafka cannot restore the records or the committed offsets`;
const DROP_CHECKPOINTS = message`a job that keeps offsets in its own checkpoints must drop those of the old topic, or it may skip new records`;

export const GENERAL_ADVICE = joinSentences(
  ASK_WHETHER_INTENDED,
  message`check the new topic's configs, and restart any client that still fails`,
  DROP_CHECKPOINTS,
);

/** The configs in which the new topic differs from the old one, or may differ because the old value is unknown. */
export function changedConfigs(model: Model, replacement: Replacement): ConfigChange[] {
  const { topic, creation, first } = replacement;
  const changes = changesAtCreationByTopic(model).get(topic) ?? [];

  // A topic may have been created several times. The time of the request identifies the changes of this creation.
  if (creation !== undefined)
    return changes.filter((change) => change.madeBy !== null && compareTimes(change.madeBy.sentAt, creation.request.sentAt) === 0);

  const laterStarts = replacementsOf(model, topic).flatMap((each) => (isAfter(each.first, first) ? each.first : []));
  const [nextStart] = laterStarts.sort(compareTimes);
  const isOfLaterTopic = ({ at }: ConfigChange) => nextStart !== undefined && isAfter(at, nextStart);
  return changes.filter((change) => change.madeBy === null && isAfter(change.at, first) && !isOfLaterTopic(change));
}

/** The overrides of the old topic for which no request or response shows whether the new topic has them. */
function uncheckedOverrides(model: Model, { topic, deletion, creation, idChange, first, last }: Replacement): LastConfig[] {
  const server = deletion?.request.server ?? idChange?.from.server;
  const resource = server && model.configs.get(TOPIC, topic.name, server);
  if (creation !== undefined || server === undefined || resource === undefined) return [];

  const { history } = model.configs;
  const part = history.servers.split(resource).get(history.servers.clusterKeyOf(server));
  if (part === undefined) return [];

  const isSeenAgain = (key: string) =>
    part.descriptions.some((each) => !isBefore(each.last, last) && each.configs.get(key)) ||
    history.changesOf(part, key, server).some(({ at }) => isAfter(at, first));
  const oldConfigs = history.lastConfigs({ resource: part, server }, justBefore(first), 'possible-overrides');
  return oldConfigs.filter(({ key, isSet }) => isSet && !isSeenAgain(key));
}

function uncheckedSentence(overrides: readonly LastConfig[]): Message | null {
  if (overrides.length === 0) return null;

  const settings = overrides.map(({ key, value, isSecret }) =>
    isSecret || value === null ? say.configKey(key) : message`${say.configKey(key)} to ${valueMessage(key, value)}`,
  );
  return joinSentences(message`the old topic had set ${say.list(settings)}`, message`no response shows whether the new topic has that too`);
}

/** With the commands that bring back the overrides which the new topic lacks. */
export function replacementAdvice(model: Model, replacement: Replacement): Message {
  const isLost = ({ from, to, effect, next }: ConfigChange) => effect === 'changed' && from.isSet && to.isSet === false && next === null;
  const lost = changedConfigs(model, replacement).filter(isLost);
  const isLatestTopic = lastReplacementOf(model, replacement.topic) === replacement;
  if (!isNonEmpty(lost) || !isLatestTopic) return GENERAL_ADVICE;

  return joinSentences(
    ASK_WHETHER_INTENDED,
    undoAdvice(model, lost, { instruction: (undo) => message`if the new topic should have the old configs, ${undo}` }),
    message`restart any client that still fails`,
    DROP_CHECKPOINTS,
  );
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
  const changes = withRisksFirst(changedConfigs(model, replacement));
  const unchecked = uncheckedOverrides(model, replacement);
  const failures = failuresDuring(model, replacement);
  const deletionFields = deletion ? operationFinding(model, [deletion]) : uncapturedDeletionFields(replacement, failures);

  return {
    ...deletionFields,
    title: message`${say.topic(topic)} was deleted and created again`,
    text: [
      ...whoDidIt(replacement),
      message`the records of the old topic are gone`,
      ...configSentences(changes),
      uncheckedSentence(unchecked),
    ],
    about: {
      topics: [topic],
      clients: [deletion, creation].flatMap((each) => each?.request.client ?? []),
      configKeys: [...changes, ...unchecked].map(({ key }) => key),
    },
    until: last,
    subjects: [...(deletionFields.subjects ?? [topic]), replacement, ...failures],
    evidence: evidenceOf(replacement),
  };
}

/** Only the first few changes are described with their values. */
function withRisksFirst(changes: readonly ConfigChange[]): ConfigChange[] {
  const isRisk = (change: ConfigChange) => isLessSafe(change, { from: change.from.value, to: change.to.value });
  return changes.toSorted((one, other) => Number(isRisk(other)) - Number(isRisk(one)));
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

function evidenceOf({ topic, idChange, shownByApi }: Replacement): Finding['evidence'] {
  if (shownByApi !== undefined) return { view: 'lines', apis: new Set([...replacingApis, shownByApi]), resource: topic };
  if (idChange === undefined) return { view: 'lines', apis: replacingApis, resource: topic };

  // The command also shows the two exchanges that have the old and the new topic id.
  const apis = new Set([...replacingApis, idChange.from.apiKey, idChange.to.apiKey]);
  return { view: 'lines', apis, resource: topic, since: idChange.from.sentAt };
}

function whoDidIt({ topic, deletion, creation, shownByApi, first, last }: Replacement): Sentences {
  const deleter = deletion?.request;
  const creator = creation?.request;
  if (deleter && creator) return [message`${say.actor(deleter)} deleted ${say.topic(topic)}, and ${createdAgainClause(deleter, creator)}`];

  return [
    deleter && message`${say.actor(deleter)} deleted ${say.topic(topic)}`,
    creator && message`${say.actor(creator)} created ${say.topic(topic)}`,
    shownByApi === undefined
      ? message`the id of ${say.topic(topic)} changed, so it is a new topic with the same name`
      : message`a ${say.api(shownByApi)} response ${say.duration(elapsed(first, last))} later shows that the topic existed again`,
    !deleter && message`the capture does not show who deleted it`,
    !creator && message`the capture does not show a CreateTopics request for the new topic`,
  ];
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
