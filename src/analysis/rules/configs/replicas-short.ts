import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import type { DatedValue } from '../../../configs/history.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/levels/change.ts';
import type { ConfigResource } from '../../../configs/messages/facts.ts';
import { valueMessage } from '../../../configs/wording/changes.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { logsOf, type Topic } from '../../entities/topics/topics.ts';
import { type Finding, type Rule, resourceFields } from '../../findings/rule.ts';
import { MIN_ISR_KEY } from '../../inference/configs/min-isr-bounds.ts';
import type { Model } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import * as say from '../../names/say.ts';
import { valueWithSourceMessage } from '../../wording/configs/config-at-incident.ts';
import { conflictSentence } from '../../wording/configs/config-changes.ts';
import { configsMessage, resourcesInShort } from '../../wording/configs/config-names.ts';

/** A topic with fewer replicas than it requires. Partition 0 stands for the whole topic. */
interface Shortfall {
  readonly resource: ConfigResource;
  readonly topic: Topic;
  readonly server: Server;
  readonly replicas: number;
  /** The value of `min.insync.replicas` at the end of the capture. */
  readonly minIsr: DatedValue;
}

export const replicasShort: Rule = {
  code: 'replicas-short',
  docs: {
    title: 'Fewer replicas than min.insync.replicas',
    what: 'A topic has fewer replicas than its min.insync.replicas.',
    routineWhen: 'The brokers run Kafka 3.7 or later, which requires no more in-sync replicas than the topic has (KAFKA-15583).',
    action: 'Add replicas. Lower min.insync.replicas instead only if fewer copies of acknowledged records are acceptable.',
  },
  find(model) {
    const groups = groupByFields(shortfallsOf(model), ({ topic, replicas, minIsr }) => [topic.clusterId, replicas, minIsr.value]);
    return groups.map((shortfalls) => findingOf(model, shortfalls));
  },
};

function* shortfallsOf(model: Model): Generator<Shortfall> {
  for (const { resource, server } of model.configs.inEachCluster(TOPIC)) {
    const topic = topicOfConfig(model, { resource, server });
    const partition = topic.stateOf(0);
    if (!partition?.replicas.length) continue;

    const replicas = partition.replicas.length;
    const minIsr = model.configs.valueAt(resource, MIN_ISR_KEY, /* at: the end of the capture */ undefined, server);
    if (minIsr !== null && Number(minIsr.value) > replicas) yield { resource, topic, server: partition.server, replicas, minIsr };
  }
}

function findingOf(model: Model, shortfalls: NonEmpty<Shortfall>): Finding {
  const [{ resource, topic, server, replicas, minIsr }] = shortfalls;
  const topics = shortfalls.map((each) => each.topic);
  const disputedChange = disputedChangeOf(model, shortfalls);
  const wasWriteAccepted = shortfalls.some((each) => acceptedAcksAll(model, each.topic, each.minIsr.at));

  const isOneSource = shortfalls.every((each) => each.minIsr.source === minIsr.source);
  const value = isOneSource ? valueWithSourceMessage(resource, MIN_ISR_KEY, minIsr) : valueMessage(MIN_ISR_KEY, minIsr.value);
  return {
    title: message`config ${say.configKey(MIN_ISR_KEY)} of ${resourcesInShort(shortfalls)} exceeds the replication factor`,
    text: [
      message`${replicaCountClause(topics, replicas)}, but ${say.configKey(MIN_ISR_KEY)} ${disputedChange ? 'was set to' : 'is'} ${value}`,
      disputedChange && conflictSentence(disputedChange, 'the change', configsMessage([disputedChange])),
      wasWriteAccepted
        ? message`a write with acks=all was still accepted, with only ${say.pluralize(replicas, 'replica')}: since Kafka 3.7, a leader requires no more replicas than the partition has`
        : literal('brokers before Kafka 3.7 refuse writes with acks=all to such a topic'),
    ],
    about: { topics, configKeys: [MIN_ISR_KEY] },
    count: shortfalls.length,
    ...spanOf(shortfalls.map((each) => each.minIsr.at)),
    server,
    ...resourceFields(topic),
    evidence: { view: 'timeline', resource: topic, configKey: MIN_ISR_KEY },
  };
}

/** A topic's last change of the config, if a later response still had another value. */
function disputedChangeOf({ configs }: Model, shortfalls: readonly Shortfall[]): ConfigChange | null {
  for (const { resource, server } of shortfalls) {
    const lastChange = configs.history.changesOf(resource, MIN_ISR_KEY, server).findLast(mayHaveEffect);
    if (lastChange?.conflictingRead) return lastChange;
  }
  return null;
}

/** Whether the latest write that partition 0 accepted had acks=all, and came after `since`. */
function acceptedAcksAll(model: Model, topic: Topic, since: PacketPosition): boolean {
  const write = logsOf(model).get(topic.partition(0))?.lastProduce;
  if (!write || !isAfter(write.sentAt, since)) return false;
  // The request doesn't record its acks. They are taken from that client's writes to the topic.
  return topic.traffic.some(({ request, acks }) => request.client === write.client && acks === ACKS_ALL);
}

function replicaCountClause(topics: readonly Topic[], count: number): Message {
  const replicas = say.pluralize(count, 'replica');
  if (topics.some((topic) => hasOtherReplicaCount(topic, count))) return message`partition 0 of ${say.topics(topics)} has only ${replicas}`;

  const isOneTopic = unique(topics, ({ name }) => name).length === 1;
  return message`${say.topics(topics)} ${isOneTopic ? 'has' : 'have'} only ${replicas}`;
}

/** Whether a partition after the first is known to have another number of replicas. */
function hasOtherReplicaCount(topic: Topic, count: number): boolean {
  for (let index = 1; index < (topic.partitionCount ?? 0); index++) {
    const replicas = topic.stateOf(index)?.replicas ?? [];
    if (replicas.length > 0 && replicas.length !== count) return true;
  }
  return false;
}
