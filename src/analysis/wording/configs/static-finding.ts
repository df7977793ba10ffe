import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isOneBroker } from '../../../configs/semantics/values.ts';
import { valuesMessage } from '../../../configs/wording/changes.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { entitiesOfConfigs } from '../../entities/resources.ts';
import type { Finding } from '../../findings/rule.ts';
import type { StaticChange } from '../../inference/configs/static-changes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';
import { keysMessage, resourcesMessage } from './config-names.ts';
import { type ChangeWords, findingWithOutcome } from './outcome-finding.ts';

/** This many keys are listed with their values. */
const MAX_KEYS_WITH_VALUES = 2;

interface Words extends Pick<ChangeWords, 'action' | 'harmful'> {
  readonly titleOf: (brokers: Message) => Message;
  readonly consequence?: Message;
}

/**
 * A finding about new values in brokers' properties files. Each `StaticChange` is one new value of one key. Its `changes` are where that
 * value was seen: first in the brokers' own configs, then in the topics and groups that inherit it.
 */
export function staticFinding(model: Model, newValues: readonly StaticChange[], { titleOf, consequence, ...advice }: Words): Finding {
  const brokers = [...new Set(newValues.flatMap((each) => each.brokers))];
  const firstChanges = newValues.map(({ changes }) => changes[0]);
  const allChanges = newValues.flatMap(({ changes }) => changes);
  const inheritedChanges = allChanges.filter(({ resource }) => !isOneBroker(resource));
  // A change names its broker only if other brokers keep another value.
  const doBrokersDiffer = allChanges.some(({ broker }) => broker !== null);
  const isCertain = newValues.every(({ mayBeDisagreement }) => !mayBeDisagreement);

  const finding = findingWithOutcome(model, firstChanges, {
    ...advice,
    title: titleOf(say.brokers(brokers)),
    seen: [
      describeNewValues(message`${say.brokers(brokers)} ${isCertain ? 'changed' : 'reported a change of'}`, firstChanges),
      joinSentences(
        inheritedChanges.length > 0 &&
          message`${isCertain ? 'this changed the value of' : 'the values were read from'} ${resourcesMessage(inheritedChanges)}`,
        doBrokersDiffer && literal('another broker reported a different value afterwards'),
      ),
    ],
    impact: consequence,
    // A topic may inherit a value under another key than the broker's, so the finding is about those keys too.
    keys: inheritedChanges.map(({ key }) => key),
  });
  const about = { ...finding.about, ...entitiesOfConfigs(model, allChanges), brokers };
  return { ...finding, about, configChanges: allChanges };
}

function describeNewValues(subjectAndVerb: Message, changes: readonly ConfigChange[]) {
  const keysWithValues = changes.slice(0, MAX_KEYS_WITH_VALUES).map((each) => message`${say.configKey(each.key)}${valuesMessage(each)}`);
  const otherChanges = changes.slice(MAX_KEYS_WITH_VALUES);
  return joinSentences(
    message`${subjectAndVerb} ${say.list(keysWithValues)}`,
    otherChanges.length > 0 && message`the values of ${keysMessage(otherChanges)} changed too`,
    literal('on Apache Kafka, a static value changes only when the broker restarts, with another properties file or release'),
  );
}
