import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { configKey, configKeys, isClientKey } from '../../../protocol/schema/config-keys.ts';
import { configsOfError } from '../../../protocol/schema/deciding-configs.ts';
import { BROKER, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import { type Message, message, messageText } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import type { Finding } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { type Incident, valueAtStart } from './config-at-incident.ts';
import { resourcesMessage } from './config-names.ts';

/** Config values are looked up for at most this many of a finding's topics. */
const LOOKED_UP_TOPICS = 3;

/** Returns the finding with sentences on the value and source of each config in its `showValuesOf` that the capture has. */
export function withConfigValues(model: Model, finding: Finding): Finding {
  const { about, showValuesOf = [] } = finding;
  const [anyResource] = model.configs.resources();
  if (showValuesOf.length === 0 || anyResource === undefined) return finding;

  const incident = { model, start: startPacketOf(finding), end: finding.last, server: finding.server };
  const configValues: Message[] = [];
  const mentionedKeys = [...(about.configKeys ?? [])];
  for (const key of new Set(showValuesOf)) {
    const sentences = valueSentences(key, about.topics ?? [], incident);
    configValues.push(...sentences);
    if (sentences.length > 0) mentionedKeys.push(...withFallback(key));
  }
  return { ...finding, configValues, about: { ...about, configKeys: mentionedKeys } };
}

/** The first packet of a finding or, if its start is only a timestamp, the packet that proves it. */
function startPacketOf({ first, proof }: Finding): Incident['start'] {
  const isPacket = first !== null && 'number' in first;
  return isPacket ? first : (proof ?? undefined);
}

/**
 * Sentences on the configs that decide an error, with their values when the error began. `failures` must have one API and one error code.
 * If they all concern one topic, the sentences omit its name, which the caller states.
 */
export function errorConfigSentences(model: Model, failures: NonEmpty<Failure>): Message[] {
  const [{ request, effectiveCode }] = failures;
  const topics = failures.flatMap(({ topic }) => topic ?? []);
  const incident = { model, start: request.answeredAt, end: spanOf(failures).last, server: request.server };
  const omitsTopic = new Set(topics).size === 1;
  return configsOfError(request.apiKey, effectiveCode).flatMap((key) => valueSentences(key, topics, incident, omitsTopic));
}

/**
 * A topic key and its broker default. If the capture lacks the topic's value, the sentence names the broker's key, so a filter for either
 * key must keep the finding.
 */
function withFallback(key: string): string[] {
  const brokerKey = configKey(TOPIC, key)?.fallbacks[0];
  return brokerKey === undefined ? [key] : [key, brokerKey];
}

/** One sentence for each distinct value of a key; none if the capture lacks the key. */
function valueSentences(key: string, topics: readonly Topic[], incident: Incident, omitsTopic = false): Message[] {
  // If clients have a config of the same name, the finding may mean that one, so don't show the broker's value.
  const definitions = configKeys().get(key);
  if (definitions === undefined || definitions.some(isClientKey)) return [];

  const topicKey = configKey(TOPIC, key);
  if (topicKey === undefined) return brokerSentences(key, incident);

  const lookedUpTopics = [...new Set(topics)].slice(0, LOOKED_UP_TOPICS);
  const topicValues = lookedUpTopics.flatMap(({ name }) => {
    const resource = { type: TOPIC, name };
    const value = valueAtStart(resource, key, incident);
    return value === null ? [] : { resource, value };
  });
  if (topicValues.length === 0) {
    const [brokerKey] = topicKey.fallbacks;
    if (brokerKey === undefined) return [];
    return brokerSentences(brokerKey, incident).map((sentence) => message`${sentence}, which a topic may override`);
  }

  return groupByFields(topicValues, ({ value }) => messageText(value)).map((topicsWithValue) => {
    const fact = message`${say.configKey(key)} was ${topicsWithValue[0].value}`;
    return omitsTopic ? fact : message`for ${resourcesMessage(topicsWithValue)}, ${fact}`;
  });
}

/** A sentence on the value at the broker that responded, or else the cluster default, or else the value at another broker. */
function brokerSentences(key: string, incident: Incident): Message[] {
  const { model, server } = incident;
  const respondingBroker = server === undefined ? undefined : model.configs.ofBrokerAt(server);
  // In Kafka, the broker resource with an empty name holds the defaults for all brokers.
  const clusterDefault = model.configs.get(BROKER, '');
  const [anyBroker] = model.configs.resources(BROKER);

  for (const resource of [respondingBroker, clusterDefault, anyBroker]) {
    const value = resource && valueAtStart(resource, key, incident);
    if (value) return [message`for ${resourcesMessage([{ resource }])}, ${say.configKey(key)} was ${value}`];
  }
  return [];
}
