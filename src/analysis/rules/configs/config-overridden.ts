import { groupByFields } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { isClusterDefault } from '../../../configs/values.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { listItems } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { mayDeleteRecords } from '../../findings/wording/config-advice.ts';
import {
  authorMessage,
  configsMessage,
  overriddenSentence,
  resourcesInShort,
  unconfirmedSentence,
} from '../../findings/wording/config-changes.ts';
import { alterations } from '../../inference/configs/config-harm.ts';
import { type Override, overridesOf } from '../../inference/configs/overrides.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { changeFinding } from './shared/change-finding.ts';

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
    const altered = new Set(alterations(model));
    const standing = model.configs
      .changes()
      .filter(
        (change) => change.resource.type === BROKER && !change.next && !change.isUndo && (altered.has(change) || change.op === 'DELETE'),
      );
    const defaultOf = ({ key, resource, server, to }: ConfigChange) => [
      key,
      isClusterDefault(resource),
      clusterIdOf(model, server),
      to.isSet,
    ];
    for (const all of groupByFields(standing, defaultOf)) {
      const [change] = all;
      const changes = all.filter(({ to, by }) => to.value === change.to.value && by?.client === change.by?.client);
      for (const overrides of overridesOf(change, model)) yield describe(model, changes, overrides);
    }
  },
};

/** `changes` set or deleted a default on brokers, and `overrides` are the topics or brokers whose own value takes precedence. */
function describe(model: Model, changes: readonly ConfigChange[], overrides: readonly Override[]): Finding {
  const change = changes[0] as ConfigChange;
  const { key } = overrides[0] as Override;
  const isDeleted = change.op === 'DELETE';
  const wanted = change.to.value ?? '';
  const needsOverride =
    key === 'cleanup.policy' && listItems(wanted).includes('delete') && overrides.some(({ value }) => value === 'compact');
  const write = isDeleted
    ? message`deleted ${configsMessage(changes)}`
    : message`set ${configsMessage(changes)} to ${valueMessage(change.key, wanted)}`;
  return {
    ...changeFinding(model, changes, { resources: overrides, keys: [key] }),
    evidence: { view: 'timeline', configKey: key },
    title: message`${isDeleted ? 'deleting the' : 'the new'} default of ${say.configKey(change.key)} has no effect on ${resourcesInShort(overrides)}`,
    text: [
      message`${authorMessage(change)} ${write}`,
      unconfirmedSentence(change),
      overriddenSentence(overrides),
      needsOverride && literal('keep the override of a compacted topic, or retention will delete even the latest record of a key'),
    ],
    action: needsOverride ? 'Keep the overrides of the compacted topics.' : removalAdvice(key, overrides),
  };
}

function removalAdvice(key: string, overrides: readonly Override[]): Message {
  const remove = message`only if the default should apply to ${resourcesInShort(overrides)}, delete the override of ${say.configKey(key)} there`;
  return mayDeleteRecords(key)
    ? message`${remove}. That may delete records, so keep it on the internal topics of Connect, Streams and Schema Registry`
    : remove;
}
