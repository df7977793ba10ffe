// In this file, `write` is the part of a CreateTopics request for one topic. A "description" is a DescribeConfigs result.

import { groupBy } from '../../../../base/collections.ts';
import type { ConfigResource, ConfigWrite, ResourceDescription } from '../../../../configs/messages/facts.ts';
import { allDescriptions, isAccepted } from '../../../../configs/messages/writes.ts';
import type { ConfigEdit } from '../../../../configs/semantics/values.ts';
import { valueMessage } from '../../../../configs/wording/changes.ts';
import { isSameValue, listItems, mayBeDescribedAs } from '../../../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { isSecretConfig } from '../../../../protocol/schema/secret-keys.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { valueWithSourceMessage } from '../../../wording/configs/config-at-incident.ts';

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

/** Compares the requested configs with the topic's. The request was either accepted, or refused because the topic already existed. */
export function configDifferences(write: ConfigWrite, model: Model): TopicDifference[] {
  return write.edits.flatMap((edit) => configDifference(write, edit, model) ?? []);
}

function configDifference(write: ConfigWrite, { key, value: requested }: ConfigEdit, model: Model): TopicDifference | null {
  const { resource, answeredAt } = write;
  if (requested === null || isSecretConfig(resource.type, key)) return null;

  const laterDescription = descriptionInsteadOfResponse(write, key, model);
  const actual = laterDescription ? laterDescription.configs.get(key) : valueAtResponse(write, key, model);
  if (!actual?.value || mayBeDescribedAs(key, requested, actual.value)) return null;
  if (wasAlteredByRequester(write, key, model)) return null;

  const isDescribedLater = laterDescription !== null;
  let remark: Message | null = null;
  if (wasCorrectedLater(write, key, requested, model)) remark = message`corrected later`;
  else if (!isDescribedLater && mayHaveChangedUnseen(write, key, model)) remark = message`seen only later`;

  const actualValue = valueWithSourceMessage(resource, key, actual, remark);
  const when = laterDescription ? message`in a description ${say.duration(elapsed(answeredAt, laterDescription.first))} later, ` : [];

  return {
    key,
    setting: say.configKey(key),
    isDescribedLater,
    sentence: message`${when}the value of ${say.configKey(key)} was ${actualValue} instead of ${valueMessage(key, requested)}`,
    losesRecords: key === 'cleanup.policy' && deletesUnasked(write, { requested, actual: actual.value }, model),
  };
}

/** A new topic's first description with the key, if the CreateTopics response lacks the key and a broker later reported another value. */
function descriptionInsteadOfResponse(write: ConfigWrite, key: string, model: Model): ResourceDescription | null {
  if (!isAccepted(write) || write.createdConfigs?.get(key)) return null;

  const contradictedChanges = contradictedChangesByWrite(model).get(write) ?? [];
  if (!contradictedChanges.some((change) => change.key === key)) return null;

  const descriptions = model.configs.get(TOPIC, write.resource.name, write.server)?.descriptions;
  return descriptions?.find(({ first, configs }) => isAfter(first, write.answeredAt) && configs.get(key)) ?? null;
}

/** The requested changes after which a broker reported another value. */
const contradictedChangesByWrite = memoized(({ configs }) => {
  const contradictedChanges = configs.changes().filter(({ contradictedAt }) => contradictedAt !== null);
  return groupBy(contradictedChanges, ({ madeBy }) => madeBy);
});

/** The value that the response lists for a new topic, or the one that an existing topic had at that time. */
function valueAtResponse(write: ConfigWrite, key: string, { configs }: Model) {
  return isAccepted(write) ? write.createdConfigs?.get(key) : configs.valueAt(write.resource, key, write.answeredAt, write.server);
}

function lastChangeOf({ resource, server }: ConfigWrite, key: string, { configs }: Model) {
  return configs.history.changesOf(resource, key, server).at(-1);
}

/** A reconciler first tries to create its topic and then alters it, so the difference is only temporary. */
function wasAlteredByRequester(write: ConfigWrite, key: string, model: Model): boolean {
  const change = lastChangeOf(write, key, model);
  return change !== undefined && change.madeBy?.client === write.client && isAfter(change.at, write.sentAt);
}

function wasCorrectedLater(write: ConfigWrite, key: string, requested: string, model: Model): boolean {
  const change = lastChangeOf(write, key, model);
  return change !== undefined && isAfter(change.at, write.answeredAt) && isSameValue(key, change.to.value, requested);
}

/** Whether no change of the key was captured, but the topic was first described so long after the request that there may have been one. */
function mayHaveChangedUnseen(write: ConfigWrite, key: string, model: Model): boolean {
  if (lastChangeOf(write, key, model) !== undefined) return false;

  const { resource, server, answeredAt } = write;
  const [description] = allDescriptions(model.configs.get(resource.type, resource.name, server) as ConfigResource);
  return description !== undefined && elapsed(answeredAt, description.first) > PROPAGATION_MILLIS;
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
