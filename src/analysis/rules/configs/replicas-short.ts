import { groupByFields, unique } from '../../../base/collections.ts';
import { mayHaveEffect } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import { literal, message } from '../../../wording/message.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { logsOf, type Topic } from '../../entities/topics.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import { configsMessage, conflictSentence, resourcesInShort } from '../../findings/wording/config-changes.ts';
import { sourcedMessage } from '../../findings/wording/config-values.ts';
import type { Model } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic.ts';
import * as say from '../../wording/say.ts';

const KEY = 'min.insync.replicas';

export const replicasShort: Rule = {
  code: 'replicas-short',
  docs: {
    title: 'Fewer replicas than min.insync.replicas',
    what: 'A topic has fewer replicas than its min.insync.replicas.',
    routineWhen: 'The brokers run Kafka 3.7 or later, which requires no more in-sync replicas than the topic has (KAFKA-15583).',
    action: 'Add replicas. Lower min.insync.replicas instead only if fewer copies of acknowledged records are acceptable.',
  },
  *find(model) {
    for (const alike of groupByFields(shortTopics(model), ({ topic, replicas, required }) => [topic.clusterId, replicas, required.value])) {
      const [{ resource, topic, server, replicas, required }] = alike;
      const topics = alike.map(({ topic }) => topic);
      const isOneSource = alike.every((each) => each.required.source === required.source);
      const value = isOneSource ? sourcedMessage(resource, KEY, required) : valueMessage(KEY, required.value);
      const isWhole = topics.every((each) => hasReplicas(each, replicas));
      const has = message`${!isWhole || unique(topics, ({ name }) => name).length === 1 ? 'has' : 'have'} only ${say.pluralize(replicas, 'replica')}`;
      const lastChanges = alike.flatMap(
        (each) => model.configs.history.changesOf(each.resource, KEY, each.server).findLast(mayHaveEffect) ?? [],
      );
      const conflicting = lastChanges.find(({ conflictingRead }) => conflictingRead);
      yield {
        title: message`config ${say.configKey(KEY)} of ${resourcesInShort(alike)} exceeds the replication factor`,
        text: [
          message`${isWhole ? '' : 'partition 0 of '}${say.topics(topics)} ${has}, but ${say.configKey(KEY)} ${conflicting ? 'was set to' : 'is'} ${value}`,
          conflicting && conflictSentence(conflicting, 'the change', configsMessage([conflicting])),
          alike.some((each) => acceptedAcksAll(model, each.topic, each.required.at))
            ? message`a write with acks=all was still accepted, with only ${say.pluralize(replicas, 'replica')}: since Kafka 3.7, a leader requires no more replicas than the partition has`
            : literal('brokers before Kafka 3.7 refuse writes with acks=all to such a topic'),
        ],
        about: { topics, configKeys: [KEY] },
        count: alike.length,
        ...spanOf(alike.map((each) => each.required.at)),
        server,
        ...aboutResource(topic),
        evidence: { view: 'timeline', resource: topic, configKey: KEY },
      };
    }
  },
};

/** Whether the latest write that partition 0 accepted had acks=all, and came after `since`. */
function acceptedAcksAll(model: Model, topic: Topic, since: PacketPosition): boolean {
  const write = logsOf(model).get(topic.partition(0))?.producer;
  if (!write || !isAfter(write.sentAt, since)) return false;
  return topic.flows.some(({ request, acks }) => request.client === write.client && acks === ACKS_ALL);
}

/** Whether no partition is known to have another number of replicas. */
function hasReplicas(topic: Topic, count: number): boolean {
  for (let index = 1; index < (topic.partitionCount ?? 0); index++)
    if ((topic.stateOf(index)?.replicas.length || count) !== count) return false;
  return true;
}

function* shortTopics(model: Model) {
  const { configs } = model;
  for (const { resource, server } of configs.inEachCluster(TOPIC)) {
    const topic = topicOfConfig(model, { resource, server });
    const partition = topic.stateOf(0);
    if (!partition?.replicas.length) continue;
    const replicas = partition.replicas.length;
    const required = configs.valueAt(resource, KEY, undefined, server);
    if (required !== null && Number(required.value) > replicas) yield { resource, topic, server: partition.server, replicas, required };
  }
}
