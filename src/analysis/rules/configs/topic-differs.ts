import { groupBy, groupByFields, unique } from '../../../base/collections.ts';
import type { ConfigResource, ConfigWrite, ResourceDescription } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { allDescriptions, isAccepted, isCreation } from '../../../configs/writes.ts';
import { isSecretConfig } from '../../../protocol/decode/secret-keys.ts';
import { isSameValue, listItems } from '../../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, inOrder, isAfter } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Operation } from '../../entities/operations.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { requestsLike } from '../../findings/evidence.ts';
import type { Rule } from '../../findings/rule.ts';
import { mayDeleteRecords } from '../../findings/wording/config-advice.ts';
import { resourcesInShort, resourcesMessage } from '../../findings/wording/config-changes.ts';
import { sourcedMessage } from '../../findings/wording/config-values.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { unrequestedIncreases } from '../../inference/requests/partition-increases.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { writeFinding } from './shared/change-finding.ts';
import { controllerDefaultFindings } from './shared/controller-defaults.ts';

const [TOPIC_ALREADY_EXISTS] = errorCodesOf('TOPIC_ALREADY_EXISTS');
/** This many differences get a sentence each. Further ones are only named. */
const DESCRIBED_DIFFERENCES = 4;
const RESHAPINGS = new Set<Operation['kind']>(['partitions-added', 'reassigned', 'topic-deleted']);

interface Difference {
  /** The config key; null for the partition count and the replication factor. */
  readonly key: string | null;
  /** The name of the setting that differs. */
  readonly setting: Message;
  readonly sentence: Message;
  /** Retention will delete records that the client meant to keep by compaction. */
  readonly losesRecords?: boolean;
  /** The topic was created, and only a later description shows the difference. */
  readonly isDescribedLater?: boolean;
}

export const topicDiffers: Rule = {
  code: 'topic-differs',
  docs: {
    title: 'Topic differs from its CreateTopics request',
    what:
      'A client asked for a topic with certain configs, partitions or replicas, and the topic has others. CreateTopics never alters ' +
      'a topic that exists. The finding also reports a new topic that got the num.partitions or default.replication.factor of the ' +
      'controller, although a broker has another value.',
    routineWhen: "The topic was tuned after its creation, and the client's values are only meant for a first start.",
    action:
      'Find out which value is right, and who else uses the topic. A shorter retention or another cleanup.policy deletes records. ' +
      'More partitions move keys, and can stop Kafka Streams and Connect. Then alter the topic, or correct the client. Do not ' +
      'delete the topic, because its records would be lost.',
  },
  *find(model) {
    for (const alike of mismatches(model)) {
      const [{ differences }] = alike;
      const writes = inOrder(alike.flatMap(({ repeats }) => repeats));
      const first = writes[0] as ConfigWrite;
      const keys = differences.flatMap(({ key }) => key ?? []);
      const losesRecords = differences.some((each) => each.losesRecords);
      const further = differences.slice(DESCRIBED_DIFFERENCES);
      const topics = resourcesMessage(writes);
      const setting = differences.length === 1 ? (differences[0] as Difference).setting : literal('settings');
      const isLater = differences.every((each) => each.isDescribedLater);
      yield {
        ...writeFinding(model, writes, keys),
        title: isLater
          ? message`${resourcesInShort(writes)} did not report the ${setting} that CreateTopics asked for`
          : message`CreateTopics did not give ${resourcesInShort(writes)} the requested ${setting}`,
        text: [
          isAccepted(first)
            ? message`${say.actor(first)} created ${topics}, but ${isLater ? 'a later description differs from its request' : 'did not get what it asked for'}`
            : message`${say.actor(first)} asked to create ${topics}, which already existed`,
          ...differences.slice(0, DESCRIBED_DIFFERENCES).map(({ sentence }) => sentence),
          further.length > 0 && message`there were also differences in ${say.list(further.map((each) => each.setting))}`,
          losesRecords && literal('retention deletes records that compaction would keep'),
        ],
        action: adviceFor(topics, differences),
        harm: losesRecords ? { kind: 'data-at-risk', count: unique(writes, ({ resource }) => resource.name).length } : null,
        ...(keys.length === 0 && { evidence: requestsLike(first) }),
      };
    }
    yield* controllerDefaultFindings(model);
  },
};

function adviceFor(topics: Message, differences: readonly Difference[]): Message {
  if (differences.some(({ losesRecords }) => losesRecords))
    return message`if only the latest record of each key is needed, set cleanup.policy=compact on ${topics} before retention deletes records. Do not delete the topic`;
  return inSentences(
    message`if the requested values are right, alter ${topics}; otherwise correct the client`,
    differences.some(({ key }) => key !== null && mayDeleteRecords(key)) &&
      message`a shorter retention or another cleanup.policy deletes records`,
    differences.some(({ setting }) => messageText(setting) === 'partition count') &&
      message`more partitions move keys, and cannot be removed`,
  );
}

/** The CreateTopics requests whose topics differ from what was requested, grouped by client and by the differences. */
function mismatches(model: Model) {
  const found = [...model.configs.resources(TOPIC)].flatMap(({ writes }) => {
    const creations = writes.filter((write) => isCreation(write) && (write.errorCode === TOPIC_ALREADY_EXISTS || isAccepted(write)));
    const requests = groupByFields(creations, ({ client, errorCode, edits, layout, server }) => [
      client.serial,
      errorCode,
      edits,
      layout,
      server,
    ]);
    // An application may repeat the same request many times. Only the first is compared.
    return requests.flatMap((repeats) => {
      const differences = [...configDifferences(repeats[0], model), ...layoutDifferences(repeats[0], model)];
      return differences.length === 0 ? [] : { repeats, differences };
    });
  });
  return groupByFields(found, ({ repeats: [{ server, client, errorCode }], differences }) => [
    [clusterIdOf(model, server), client.serial, errorCode],
    differences.map(({ sentence, losesRecords }) => [messageText(sentence), losesRecords]),
  ]);
}

function* configDifferences(write: ConfigWrite, model: Model): Generator<Difference> {
  const { configs } = model;
  const { resource, edits, created, client, sentAt, answeredAt, server } = write;
  for (const { key, value } of edits) {
    const later = isAccepted(write) && !created?.get(key) ? firstContradiction(write, key, model) : undefined;
    const found = isAccepted(write) ? (later?.configs ?? created)?.get(key) : configs.valueAt(resource, key, answeredAt, server);
    if (value === null || !found?.value || isSameValue(found.value, value) || isSecretConfig(resource.type, key)) continue;
    // A reconciler alters the existing topic afterwards, so the difference is only temporary.
    const latest = configs.history.changesOf(resource, key, server).at(-1);
    if (latest?.by?.client === client && isAfter(latest.at, sentAt)) continue;
    const deletes = (policy: string) => listItems(policy).includes('delete');
    const isKeptForever = () => configs.valueAt(resource, 'retention.ms', answeredAt, server)?.value === '-1';
    const isCorrected = latest !== undefined && isAfter(latest.at, answeredAt) && isSameValue(latest.to.value, value);
    const [seen] = allDescriptions(configs.get(resource.type, resource.name, server) as ConfigResource);
    const isLate = !later && latest === undefined && elapsed(answeredAt, seen?.first ?? null) > PROPAGATION_MILLIS;
    const has = sourcedMessage(resource, key, found, remarkOn({ isCorrected, isLate }));
    const when = later ? message`in a description ${say.duration(elapsed(answeredAt, later.first))} later, ` : [];
    yield {
      key,
      setting: say.configKey(key),
      isDescribedLater: later !== undefined,
      sentence: message`${when}the value of ${say.configKey(key)} was ${has} instead of ${valueMessage(key, value)}`,
      losesRecords: key === 'cleanup.policy' && deletes(found.value) && !deletes(value) && !isKeptForever(),
    };
  }
}

function remarkOn(value: { readonly isCorrected: boolean; readonly isLate: boolean }): Message | null {
  if (value.isCorrected) return message`corrected later`;
  return value.isLate ? message`seen only later` : null;
}

/** The first description of a new topic with this key, if no broker ever confirmed the value that CreateTopics asked for. */
function firstContradiction(write: ConfigWrite, key: string, model: Model): ResourceDescription | undefined {
  const { resource, server, answeredAt } = write;
  if (
    !contradictedChanges(model)
      .get(write)
      ?.some((change) => change.key === key)
  )
    return undefined;
  return model.configs
    .get(TOPIC, resource.name, server)
    ?.descriptions.find((each) => isAfter(each.first, answeredAt) && each.configs.get(key));
}

const contradictedChanges = memoized(({ configs }) =>
  groupBy(
    configs.changes().filter(({ contradictedAt }) => contradictedAt !== null),
    ({ by }) => by,
  ),
);

/** The topics whose partitions or replicas were changed, or that were deleted. Their last known layout says nothing about earlier ones. */
const reshapedTopics = memoized(
  (model) =>
    new Set([
      ...adminOperations(model).flatMap((each) => ('topic' in each && RESHAPINGS.has(each.kind) ? each.topic : [])),
      ...unrequestedIncreases(model).map(({ topic }) => topic),
    ]),
);

function* layoutDifferences(write: ConfigWrite, model: Model): Generator<Difference> {
  const { layout } = write;
  if (layout === null) return;
  const existing = isAccepted(write) ? null : topicOfConfig(model, write);
  if (existing && reshapedTopics(model).has(existing)) return;
  const [partitions, replicas] = existing
    ? [existing.partitionCount, existing.stateOf(0)?.replicas.length]
    : [layout.givenPartitions, layout.givenReplicas];
  const counts = [
    ['partition count', 'partition', partitions, layout.partitions],
    ['replication factor', 'replica', replicas, layout.replicas],
  ] as const;
  for (const [setting, noun, actual, requested] of counts) {
    if (!actual || !requested || actual === requested) continue;
    const sentence = message`there ${actual === 1 ? 'was' : 'were'} ${say.pluralize(actual, noun)} instead of ${requested}`;
    yield { key: null, setting: literal(setting), sentence };
  }
}
