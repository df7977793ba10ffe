import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isClusterDefault } from '../../../configs/semantics/values.ts';
import { valueMessage } from '../../../configs/wording/changes.ts';
import { isSameOrNull, isSameValue, listItems } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { alterations } from '../../inference/configs/alterations.ts';
import type { Changes } from '../../inference/configs/batches.ts';
import { type Override, overridesOf } from '../../inference/configs/overrides.ts';
import { mayDeleteRecords } from '../../inference/configs/repairs.ts';
import { otherRespondersOf } from '../../inference/configs/unseen-changes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { changeFinding } from '../../wording/configs/change-finding.ts';
import { authorMessage, overriddenSentence, unconfirmedSentence } from '../../wording/configs/config-changes.ts';
import { configsMessage, resourcesInShort } from '../../wording/configs/config-names.ts';

export const configOverridden: Rule = {
  code: 'config-overridden',
  docs: {
    title: 'Default overridden',
    what:
      "A default was set or deleted on the brokers, but some topics or brokers have a value of their own, which takes precedence. Kafka's own " +
      'topics, such as __consumer_offsets, are not reported.',
    routineWhen: 'The overrides are intentional.',
    action:
      'Keep the overrides of internal topics. Kafka, Connect, Streams and Schema Registry lose their state without compaction or ' +
      'with a shorter retention. For other topics, ask their owner first, because a shorter retention or another cleanup.policy ' +
      'deletes records. Delete or change an override only if the default suits that topic.',
  },
  *find(model) {
    const changesPerDefault = groupByFields(lastingBrokerChanges(model), ({ key, resource, server, to }) => [
      key,
      isClusterDefault(resource),
      clusterIdOf(model, server),
      to.isSet,
    ]);

    for (const [first, ...others] of changesPerDefault) {
      // A client may set the same value on one broker after the other.
      const sameOnOtherBrokers = others.filter(
        ({ to, madeBy }) => isSameOrNull(first.key, to.value, first.to.value) && madeBy?.client === first.madeBy?.client,
      );
      for (const overrides of overridesOf(first, model)) yield findingOf(model, [first, ...sameOnOtherBrokers], overrides);
    }
  },
};

/** The last change of each broker config, unless it only undid the previous one, or there may have been no change. */
function lastingBrokerChanges(model: Model): ConfigChange[] {
  const effectiveChanges = new Set(alterations(model));
  const lastChanges = model.configs.changes().filter(({ resource, next, isUndo }) => resource.type === BROKER && !next && !isUndo);
  const certainChanges = lastChanges.filter((change) => otherRespondersOf(model, change) === null);
  // Even a deletion without effect counts: the value that the client tried to remove may be an override.
  return certainChanges.filter((change) => effectiveChanges.has(change) || change.op === 'DELETE');
}

/** `changes` set or deleted a default on brokers, and `overrides` are the topics or brokers whose own value takes precedence. */
function findingOf(model: Model, changes: Changes, overrides: NonEmpty<Override>): Finding {
  const [change] = changes;
  // A topic's key may differ from the broker's `change.key`, as retention.ms does from log.retention.ms.
  const overrideKey = overrides[0].key;
  const isDeleted = change.op === 'DELETE';
  const newDefault = change.to.value ?? '';

  const defaultDeletesRecords = overrideKey === 'cleanup.policy' && listItems(newDefault).includes('delete');
  const protectsCompactedTopic = defaultDeletesRecords && overrides.some(({ value }) => isSameValue(overrideKey, value, 'compact'));

  const write = isDeleted
    ? message`deleted ${configsMessage(changes)}`
    : message`set ${configsMessage(changes)} to ${valueMessage(change.key, newDefault)}`;
  return {
    ...changeFinding(model, changes, { resources: overrides, keys: [overrideKey] }),
    evidence: { view: 'timeline', configKey: overrideKey },
    title: message`${isDeleted ? 'deleting the' : 'the new'} default of ${say.configKey(change.key)} has no effect on ${resourcesInShort(overrides)}`,
    text: [
      message`${authorMessage(change)} ${write}`,
      unconfirmedSentence(change),
      overriddenSentence(overrides),
      protectsCompactedTopic && literal('keep the override of a compacted topic, or retention will delete even the latest record of a key'),
    ],
    action: protectsCompactedTopic ? 'Keep the overrides of the compacted topics.' : removalAdvice(overrideKey, overrides),
  };
}

function removalAdvice(key: string, overrides: readonly Override[]): Message {
  const remove = message`only if the default should apply to ${resourcesInShort(overrides)}, delete the override of ${say.configKey(key)} there`;
  return mayDeleteRecords(key)
    ? message`${remove}. That may delete records, so keep it on the internal topics of Connect, Streams and Schema Registry`
    : remove;
}
