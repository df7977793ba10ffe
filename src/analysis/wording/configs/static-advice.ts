import type { ConfigChange } from '../../../configs/levels/change.ts';
import { inMillis } from '../../../configs/semantics/synonyms.ts';
import { isShortValue, valueMessage } from '../../../configs/wording/changes.ts';
import { canonical } from '../../../protocol/schema/config-verdicts.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { filledCommand } from '../../../wording/filled-commands.ts';
import { type Message, message, typed } from '../../../wording/message.ts';
import type { StaticChange } from '../../inference/configs/static-changes.ts';
import { brokerKeyOf } from '../../inference/configs/unseen-changes.ts';
import * as say from '../../names/say.ts';
import { ROLLING_RESTART } from '../connections/connection-advice.ts';
import { joinSentences } from '../sentences.ts';

/** How to undo a change in the brokers' properties files, as a clause for a piece of advice. */
export function staticUndoMessage({ changes: [change], brokers }: StaticChange): Message {
  const value = valueMessage(change.key, change.from.value ?? '');
  return message`set ${say.configKey(brokerKeyOf(change))} back to ${value} in the properties file of ${say.brokers(brokers)}, and ${ROLLING_RESTART}`;
}

/**
 * The advice for a new value in the brokers' properties files that deletes records. The quickest remedy is to set the old value as a
 * dynamic cluster-wide default, which applies without a restart, also to brokers that the capture doesn't show. That default must be
 * removed later, since it takes precedence over the files (`DynamicBrokerConfig`).
 */
export function stopDeletionAdvice({ changes: [change], brokers }: StaticChange): Message {
  const override = filledCommand(KAFKA_COMMANDS.setBrokerDefault, 'SETTING', oldSetting(change));
  const removal = filledCommand(KAFKA_COMMANDS.deleteBrokerDefault, 'KEY', say.configKey(brokerKeyOf(change)));
  return joinSentences(
    message`if this was a mistake, override it at once, since deleted records cannot be restored (${override})`,
    message`that sets the value on all brokers, so choose another one if any broker must keep records for longer`,
    message`then correct the properties file of ${say.brokers(brokers)}, and ${ROLLING_RESTART}`,
    message`finally remove the override, since it hides the file's value (${removal})`,
  );
}

/** The argument of `--add-config`. Only numbers and Kafka's keywords are copied from the capture into a command. */
function oldSetting(change: ConfigChange): Message {
  const key = say.configKey(brokerKeyOf(change));
  const oldValue = canonical(change.from.value ?? '');
  if (!isShortValue(oldValue)) return message`${key}=OLD_VALUE`;

  // A time in hours or minutes, as in log.retention.hours, can be set dynamically only in milliseconds.
  const text = inMillis({ key: change.key, value: oldValue, source: null }) ?? oldValue;
  // The third argument is the text to show. Without it, the value would be shown in double quotes.
  const value = typed('value', text, text);
  // Outside of brackets, a comma separates configs.
  return text.includes(',') ? message`'${key}=[${value}]'` : message`${key}=${value}`;
}
