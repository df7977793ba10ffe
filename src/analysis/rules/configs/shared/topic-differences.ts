// In this file, `write` is the part of a CreateTopics request for one topic, and `write.created` has the configs that the response lists
// for the new topic. A "description" is a DescribeConfigs result. A topic's "layout" is its partition count and replication factor.

import { groupBy } from '../../../../base/collections.ts';
import type { ConfigResource, ConfigWrite, ResourceDescription } from '../../../../configs/facts.ts';
import type { ConfigEdit } from '../../../../configs/values.ts';
import { valueMessage } from '../../../../configs/wording.ts';
import { allDescriptions, isAccepted } from '../../../../configs/writes.ts';
import { isSecretConfig } from '../../../../protocol/decode/secret-keys.ts';
import { isSameValue, listItems } from '../../../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { AdminOperation } from '../../../entities/operations.ts';
import { topicOfConfig } from '../../../entities/resources.ts';
import { valueWithSourceMessage } from '../../../findings/wording/config-values.ts';
import { adminOperations } from '../../../inference/requests/operations.ts';
import { unrequestedIncreases } from '../../../inference/requests/partition-increases.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';

/** A setting in which a topic differs from a CreateTopics request. */
export interface TopicDifference {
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

/** Compares a CreateTopics request with its topic. The request was either accepted, or refused because the topic already existed. */
export function topicDifferences(write: ConfigWrite, model: Model): TopicDifference[] {
  const configDifferences = write.edits.flatMap((edit) => configDifference(write, edit, model) ?? []);
  return [...configDifferences, ...layoutDifferences(write, model)];
}

function configDifference(write: ConfigWrite, { key, value: requested }: ConfigEdit, model: Model): TopicDifference | null {
  const { resource, client, sentAt, answeredAt, server } = write;
  if (requested === null || isSecretConfig(resource.type, key)) return null;

  const laterDescription = firstContradiction(write, key, model);
  const actual = laterDescription ? laterDescription.configs.get(key) : valueAtResponse(write, key, model);
  if (!actual?.value || isSameValue(actual.value, requested)) return null;

  // If the same client changed the config after its request, as a reconciler does, the difference was only temporary.
  const lastChange = model.configs.history.changesOf(resource, key, server).at(-1);
  if (lastChange?.by?.client === client && isAfter(lastChange.at, sentAt)) return null;

  const isCorrected = lastChange !== undefined && isAfter(lastChange.at, answeredAt) && isSameValue(lastChange.to.value, requested);
  const mayHaveChangedUnseen = !laterDescription && !lastChange && isFirstDescribedLate(write, model);
  const actualValue = valueWithSourceMessage(resource, key, actual, remarkOn({ isCorrected, mayHaveChangedUnseen }));
  const when = laterDescription ? message`in a description ${say.duration(elapsed(answeredAt, laterDescription.first))} later, ` : [];

  return {
    key,
    setting: say.configKey(key),
    isDescribedLater: laterDescription !== null,
    sentence: message`${when}the value of ${say.configKey(key)} was ${actualValue} instead of ${valueMessage(key, requested)}`,
    losesRecords: key === 'cleanup.policy' && deletesUnasked(write, { requested, actual: actual.value }, model),
  };
}

/**
 * The first description of a newly created topic that lists the key. It stands in for a CreateTopics response that doesn't list the key.
 * Null if that response does list the key, or unless later responses contradict the requested value.
 */
function firstContradiction(write: ConfigWrite, key: string, model: Model): ResourceDescription | null {
  if (!isAccepted(write) || write.created?.get(key)) return null;

  const contradictedChanges = contradictedChangesByWrite(model).get(write);
  if (!contradictedChanges?.some((change) => change.key === key)) return null;

  const descriptions = model.configs.get(TOPIC, write.resource.name, write.server)?.descriptions;
  return descriptions?.find(({ first, configs }) => isAfter(first, write.answeredAt) && configs.get(key)) ?? null;
}

const contradictedChangesByWrite = memoized(({ configs }) => {
  const contradictedChanges = configs.changes().filter(({ contradictedAt }) => contradictedAt !== null);
  return groupBy(contradictedChanges, ({ by }) => by);
});

/** The value that the response lists for a new topic, or the one that an existing topic had at that time. */
function valueAtResponse(write: ConfigWrite, key: string, { configs }: Model) {
  return isAccepted(write) ? write.created?.get(key) : configs.valueAt(write.resource, key, write.answeredAt, write.server);
}

/** Whether the topic's configs were first seen so long after the request that they may have changed in between. */
function isFirstDescribedLate({ resource, server, answeredAt }: ConfigWrite, { configs }: Model): boolean {
  const [description] = allDescriptions(configs.get(resource.type, resource.name, server) as ConfigResource);
  return description !== undefined && elapsed(answeredAt, description.first) > PROPAGATION_MILLIS;
}

function remarkOn(value: { readonly isCorrected: boolean; readonly mayHaveChangedUnseen: boolean }): Message | null {
  if (value.isCorrected) return message`corrected later`;
  return value.mayHaveChangedUnseen ? message`seen only later` : null;
}

/** Whether the actual `cleanup.policy` lets retention delete records, although the requested one does not. */
function deletesUnasked(write: ConfigWrite, policy: { readonly requested: string; readonly actual: string }, { configs }: Model): boolean {
  if (!listItems(policy.actual).includes('delete') || listItems(policy.requested).includes('delete')) return false;

  // -1 means no limit. That is the default for the size, but not for the time.
  const limit = (key: string) => configs.valueAt(write.resource, key, write.answeredAt, write.server)?.value;
  const hasTimeLimit = limit('retention.ms') !== '-1';
  const hasSizeLimit = Number(limit('retention.bytes') ?? -1) >= 0;
  return hasTimeLimit || hasSizeLimit;
}

/** The differences in the numbers of partitions and replicas. */
function* layoutDifferences(write: ConfigWrite, model: Model): Generator<TopicDifference> {
  const { layout } = write;
  if (layout === null) return;

  const actualLayout = isAccepted(write)
    ? { partitions: layout.givenPartitions, replicas: layout.givenReplicas }
    : existingLayout(write, model);
  if (actualLayout === null) return;

  const counts = [
    { setting: 'partition count', noun: 'partition', actual: actualLayout.partitions, requested: layout.partitions },
    { setting: 'replication factor', noun: 'replica', actual: actualLayout.replicas, requested: layout.replicas },
  ];
  for (const { setting, noun, actual, requested } of counts) {
    if (!actual || !requested || actual === requested) continue;
    const sentence = message`there ${say.be(actual, 'past')} ${say.pluralize(actual, noun)} instead of ${requested}`;
    yield { key: null, setting: literal(setting), sentence };
  }
}

/** Only a topic's last layout is known, so this is null if the layout changed during the capture. */
function existingLayout(write: ConfigWrite, model: Model) {
  const topic = topicOfConfig(model, write);
  if (topicsWithChangedLayout(model).has(topic)) return null;
  return { partitions: topic.partitionCount, replicas: topic.stateOf(0)?.replicas.length };
}

const LAYOUT_OPERATIONS = new Set<AdminOperation['kind']>(['partitions-added', 'reassigned', 'topic-deleted']);

const topicsWithChangedLayout = memoized((model) => {
  const topics = new Set(unrequestedIncreases(model).map(({ topic }) => topic));
  for (const operation of adminOperations(model)) {
    if ('topic' in operation && LAYOUT_OPERATIONS.has(operation.kind)) topics.add(operation.topic);
  }
  return topics;
});
