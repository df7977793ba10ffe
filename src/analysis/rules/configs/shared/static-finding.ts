import { isOneBroker } from '../../../../configs/values.ts';
import { valuesMessage } from '../../../../configs/wording.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { entitiesOfConfigs } from '../../../entities/resources.ts';
import type { Finding } from '../../../findings/rule.ts';
import { keysMessage, resourcesMessage } from '../../../findings/wording/config-names.ts';
import { joinSentences } from '../../../findings/wording/sentences.ts';
import type { StaticChange } from '../../../inference/configs/static-changes.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { findingWithOutcome } from './outcome-finding.ts';

/** This many keys are listed with their values. */
const MAX_KEYS_WITH_VALUES = 2;

interface Words {
  readonly titleOf: (brokers: Message) => Message;
  readonly consequence?: Message;
  readonly action?: Message;
  readonly harmful?: { readonly adviceAfterUndo: string };
}

/**
 * A finding about new values in brokers' properties files. Each `StaticChange` is one new value of one key. Its `changes` are where that
 * value was seen: first in the brokers' own configs, then in the topics and groups that inherit it.
 */
export function staticFinding(model: Model, staticChanges: readonly StaticChange[], { titleOf, consequence, ...advice }: Words): Finding {
  const allChanges = staticChanges.flatMap(({ changes }) => changes);
  const brokers = [...new Set(staticChanges.flatMap((each) => each.brokers))];
  const inheritedChanges = allChanges.filter(({ resource }) => !isOneBroker(resource));
  // A change names its broker only if other brokers keep another value.
  const doBrokersDiffer = allChanges.some(({ broker }) => broker !== null);

  // The first change of each new value stands for all its changes.
  const mainChanges = staticChanges.map(({ changes }) => changes[0]);
  const detailedChanges = mainChanges.slice(0, MAX_KEYS_WITH_VALUES);
  const furtherChanges = mainChanges.slice(MAX_KEYS_WITH_VALUES);
  const details = detailedChanges.map((change) => message`${say.configKey(change.key)}${valuesMessage(change)}`);

  const finding = findingWithOutcome(model, mainChanges, {
    ...advice,
    title: titleOf(say.brokers(brokers)),
    seen: [
      joinSentences(
        message`${say.brokers(brokers)} changed ${say.list(details)}`,
        furtherChanges.length > 0 && message`the values of ${keysMessage(furtherChanges)} changed too`,
        literal('on Apache Kafka, a static value changes only when the broker restarts, with another properties file or release'),
      ),
      joinSentences(
        inheritedChanges.length > 0 && message`this changed the value of ${resourcesMessage(inheritedChanges)}`,
        doBrokersDiffer && literal('another broker reported a different value afterwards'),
      ),
    ],
    impact: consequence,
    // These are added to the keys of `mainChanges`. A topic may inherit a value under another key than the broker's.
    keys: inheritedChanges.map(({ key }) => key),
  });
  return { ...finding, about: { ...finding.about, ...entitiesOfConfigs(model, allChanges), brokers } };
}
