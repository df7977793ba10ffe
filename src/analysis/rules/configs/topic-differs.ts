import { isSecretConfig } from '../../../decode/secret-keys.ts';
import { grouped, indexed, unique } from '../../../printed/grouped.ts';
import { type Message, message, messageText } from '../../../printed/message.ts';
import { TOPIC } from '../../../schema/enums.ts';
import { errorCodesOf } from '../../../schema/error-codes.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, inOrder, isAfter } from '../../instants.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import { allDescriptions, isAccepted, isCreation } from '../../model/configs/causes.ts';
import type { ConfigResource, ConfigWrite } from '../../model/configs/facts.ts';
import { isSameValue, listItems } from '../../model/configs/values.ts';
import { PROPAGATION_MILLIS } from '../../timings.ts';
import { adminOperations } from '../requests/shared/operations.ts';
import { aboutChanges, resourcesMessage, valueMessage } from './shared/config-changes.ts';
import { sourcedMessage } from './shared/config-values.ts';

const [TOPIC_ALREADY_EXISTS] = errorCodesOf('TOPIC_ALREADY_EXISTS');

interface Difference {
  /** Empty for partitions and replicas. */
  readonly key: string;
  readonly text: Message;
  /** Retention applies to records that the client means to keep. */
  readonly losesRecords?: boolean;
}

export const topicDiffers: Rule = {
  code: 'topic-differs',
  docs: {
    what:
      'A client asked for a topic with certain configs, partitions or replicas, and the topic has others. ' +
      'CreateTopics never alters a topic that exists.',
    routineWhen: "The topic was tuned after its creation, and the client's values are only meant for a first start.",
    action:
      'Find out which value is right, and who else uses the topic: a shorter retention or another cleanup.policy deletes records, and ' +
      'more partitions move keys and can stop Kafka Streams and Connect. Then alter the topic, or correct the client. Do not delete ' +
      'the topic: its records would be lost.',
  },
  *find(cluster) {
    for (const { writes, differences } of mismatches(cluster)) {
      const by = inOrder(writes)[0] as ConfigWrite;
      const text = say.listed(differences.map((each) => each.text));
      const key = differences.length === 1 ? (differences[0]?.key ?? '') : '';
      const about = aboutChanges(
        cluster,
        writes.map((write) => ({ by: write, resource: write.resource, key, at: write.first, server: write.server })),
      );
      const topics = resourcesMessage(writes);
      const did = isAccepted(by) ? message`created ${topics}, but got` : message`asked to create ${topics}, which already existed with`;
      const losesRecords = differences.some((each) => each.losesRecords);
      yield {
        ...about,
        message: message`${say.sender(by)} ${did} ${text}${losesRecords ? ': retention deletes records that compaction would keep' : ''}`,
        harm: losesRecords ? { kind: 'data-at-risk', count: unique(writes, ({ resource }) => resource.name).length } : null,
        ...(differences.every(({ key }) => key === '') && { see: see.request(by) }),
      };
    }
  },
};

/** The creations of each client whose topics differ in the same way. */
function mismatches(cluster: Cluster) {
  const found = new Map<string, { readonly writes: ConfigWrite[]; readonly differences: readonly Difference[] }>();
  for (const { writes } of cluster.configs.resources(TOPIC)) {
    const creations = writes.filter((write) => isCreation(write) && (write.errorCode === TOPIC_ALREADY_EXISTS || isAccepted(write)));
    // An application may ask again and again: the first request stands for all.
    for (const repeats of grouped(creations, ({ client, errorCode, edits, layout, server }) => [
      client.serial,
      errorCode,
      edits,
      layout,
      server,
    ])) {
      const [first] = repeats;
      const differences = [...configDifferences(first, cluster), ...layoutDifferences(first, cluster)];
      if (differences.length === 0) continue;
      const id = [
        first.client.serial,
        first.errorCode,
        differences.map(({ text, losesRecords }) => [messageText(text), losesRecords]),
      ].join();
      if (!found.has(id)) found.set(id, { writes: [], differences });
      for (const write of repeats) found.get(id)?.writes.push(write);
    }
  }
  return found.values();
}

function* configDifferences(write: ConfigWrite, { configs }: Cluster): Generator<Difference> {
  const { resource, edits, created, client, first, last, server } = write;
  for (const { key, value } of edits) {
    const found = isAccepted(write) ? created?.get(key) : configs.valueAt(resource, key, last, server);
    if (value === null || !found?.value || isSameValue(found.value, value) || isSecretConfig(resource.type, key)) continue;
    // A reconciler goes on to alter what it finds.
    const latest = configs.history.changesOf(resource, key, server).at(-1);
    if (latest?.by?.client.id === client.id && isAfter(latest.at, first)) continue;
    const deletes = (policy: string) => listItems(policy).includes('delete');
    const isKeptForever = () => configs.valueAt(resource, 'retention.ms', last, server)?.value === '-1';
    const isCorrected = latest !== undefined && isAfter(latest.at, last) && isSameValue(latest.to.value, value);
    const [seen] = allDescriptions(configs.get(resource.type, resource.name, server) as ConfigResource);
    const isLate = latest === undefined && elapsed(last, seen?.first ?? null) > PROPAGATION_MILLIS;
    const remark = isCorrected ? message`corrected later` : isLate ? message`seen only later` : null;
    const has = sourcedMessage(resource, key, found, remark, value);
    yield {
      key,
      text: message`${say.configKey(key)} ${has} instead of ${valueMessage(key, value, found.value)}`,
      losesRecords: key === 'cleanup.policy' && deletes(found.value) && !deletes(value) && !isKeptForever(),
    };
  }
}

/** The operations after which a topic's last known layout says nothing about an earlier one. */
const reshapings = derived((cluster) =>
  indexed(adminOperations(cluster), (each) =>
    each.kind === 'partitions-added' || each.kind === 'reassigned' || each.kind === 'topic-deleted' ? each.topic : null,
  ),
);

function* layoutDifferences(write: ConfigWrite, cluster: Cluster): Generator<Difference> {
  const { resource, layout, server } = write;
  const { topics } = cluster;
  if (layout === null || (!isAccepted(write) && reshapings(cluster).has(resource.name))) return;
  const [partitions, replicas] = isAccepted(write)
    ? [layout.givenPartitions, layout.givenReplicas]
    : [topics.partitionCount(resource.name, server), topics.partition(resource.name, 0, server)?.replicas.length];
  if (partitions && layout.partitions && partitions !== layout.partitions)
    yield { key: '', text: message`${say.counted(partitions, 'partition')} instead of ${layout.partitions}` };
  if (replicas && layout.replicas && replicas !== layout.replicas)
    yield { key: '', text: message`${say.counted(replicas, 'replica')} instead of ${layout.replicas}` };
}
