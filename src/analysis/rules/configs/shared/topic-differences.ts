// In this file, `write` is the part of a CreateTopics request for one topic. A "description" is a DescribeConfigs result.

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
import { type Message, message } from '../../../../wording/message.ts';
import { valueWithSourceMessage } from '../../../findings/wording/config-at-incident.ts';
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

/** Compares the requested configs with the topic's. The request was either accepted, or refused because the topic already existed. */
export function configDifferences(write: ConfigWrite, model: Model): TopicDifference[] {
  return write.edits.flatMap((edit) => configDifference(write, edit, model) ?? []);
}

function configDifference(write: ConfigWrite, { key, value: requested }: ConfigEdit, model: Model): TopicDifference | null {
  const { resource, client, sentAt, answeredAt, server } = write;
  if (requested === null || isSecretConfig(resource.type, key)) return null;

  // The actual value is normally that at the time of the response. If a new topic's response lacks it, a later description may supply it.
  const laterDescription = isContradictedOnlyLater(write, key, model) ? firstDescriptionAfter(write, key, model) : null;
  const actual = laterDescription ? laterDescription.configs.get(key) : valueAtResponse(write, key, model);
  if (!actual?.value || isSameValue(actual.value, requested)) return null;

  const lastChange = model.configs.history.changesOf(resource, key, server).at(-1);
  // A reconciler first tries to create its topic and then alters it, so the difference is only temporary.
  const wasAlteredByRequester = lastChange?.madeBy?.client === client && isAfter(lastChange.at, sentAt);
  if (wasAlteredByRequester) return null;

  // The remark warns that the value no longer applies, or may not have applied yet at the request. A value from `laterDescription`
  // doesn't need the second warning, because the sentence gives its time.
  let remark: Message | null = null;
  if (lastChange !== undefined) {
    const isCorrected = isAfter(lastChange.at, answeredAt) && isSameValue(lastChange.to.value, requested);
    if (isCorrected) remark = message`corrected later`;
  } else if (!laterDescription && mayHaveChangedBeforeFirstSeen(write, model)) {
    remark = message`seen only later`;
  }

  const actualValue = valueWithSourceMessage(resource, key, actual, remark);
  const when = laterDescription ? message`in a description ${say.duration(elapsed(answeredAt, laterDescription.first))} later, ` : [];

  return {
    key,
    setting: say.configKey(key),
    isDescribedLater: laterDescription !== null,
    sentence: message`${when}the value of ${say.configKey(key)} was ${actualValue} instead of ${valueMessage(key, requested)}`,
    losesRecords: key === 'cleanup.policy' && deletesUnasked(write, { requested, actual: actual.value }, model),
  };
}

/** Whether the CreateTopics response doesn't list the key of the new topic, but later responses contradict the requested value. */
function isContradictedOnlyLater(write: ConfigWrite, key: string, model: Model): boolean {
  if (!isAccepted(write) || write.createdConfigs?.get(key)) return false;

  const contradictedChanges = contradictedChangesByWrite(model).get(write) ?? [];
  return contradictedChanges.some((change) => change.key === key);
}

function firstDescriptionAfter(write: ConfigWrite, key: string, model: Model): ResourceDescription | null {
  const descriptions = model.configs.get(TOPIC, write.resource.name, write.server)?.descriptions;
  return descriptions?.find(({ first, configs }) => isAfter(first, write.answeredAt) && configs.get(key)) ?? null;
}

const contradictedChangesByWrite = memoized(({ configs }) => {
  const contradictedChanges = configs.changes().filter(({ contradictedAt }) => contradictedAt !== null);
  return groupBy(contradictedChanges, ({ madeBy }) => madeBy);
});

/** The value that the response lists for a new topic, or the one that an existing topic had at that time. */
function valueAtResponse(write: ConfigWrite, key: string, { configs }: Model) {
  return isAccepted(write) ? write.createdConfigs?.get(key) : configs.valueAt(write.resource, key, write.answeredAt, write.server);
}

/** Whether the topic's configs were first seen so long after the request that they may have changed in between. */
function mayHaveChangedBeforeFirstSeen({ resource, server, answeredAt }: ConfigWrite, { configs }: Model): boolean {
  const [description] = allDescriptions(configs.get(resource.type, resource.name, server) as ConfigResource);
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
