import { isOneBroker } from '../../../../configs/values.ts';
import { valuesMessage } from '../../../../configs/wording.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { entitiesOfConfigs } from '../../../entities/resources.ts';
import type { Finding } from '../../../findings/rule.ts';
import { keysMessage, resourcesMessage } from '../../../findings/wording/config-changes.ts';
import { inSentences } from '../../../findings/wording/sentences.ts';
import type { StaticChange } from '../../../inference/configs/static-changes.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { findingWithOutcome } from './change-finding.ts';

/** This many keys are listed with their values. */
const MAX_DETAILED = 2;

interface Words {
  readonly titleOf: (brokers: Message) => Message;
  readonly consequence?: Message;
  readonly action?: Message;
  readonly afterUndo?: string;
}

/** A finding about new values in brokers' properties files. */
export function staticFinding(model: Model, values: readonly StaticChange[], { titleOf, consequence, ...advice }: Words): Finding {
  const all = values.flatMap(({ changes }) => changes);
  const brokers = [...new Set(values.flatMap((each) => each.brokers))];
  const inheriting = all.filter(({ resource }) => !isOneBroker(resource));
  const firsts = values.map(({ changes }) => changes[0]);
  const detailed = firsts.slice(0, MAX_DETAILED);
  const others = firsts.slice(MAX_DETAILED);
  const details = detailed.map((change) => message`${say.configKey(change.key)}${valuesMessage(change)}`);
  const finding = findingWithOutcome(model, firsts, {
    ...advice,
    title: titleOf(say.brokers(brokers)),
    seen: [
      inSentences(
        message`${say.brokers(brokers)} changed ${say.list(details)}`,
        others.length > 0 && message`the values of ${keysMessage(others)} changed too`,
        literal('on Apache Kafka, a static value changes only when the broker restarts, with another properties file or release'),
      ),
      inSentences(
        inheriting.length > 0 && message`this changed the value of ${resourcesMessage(inheriting)}`,
        all.some(({ broker }) => broker !== null) && literal('another broker reported a different value afterwards'),
      ),
    ],
    impact: consequence,
    keys: inheriting.map(({ key }) => key),
  });
  return { ...finding, about: { ...finding.about, ...entitiesOfConfigs(model, all), brokers } };
}
