import type { ConfigChange } from '../../../configs/levels/change.ts';
import { inMillis } from '../../../configs/semantics/synonyms.ts';
import { isShortValue, valueMessage } from '../../../configs/wording/changes.ts';
import { canonical } from '../../../protocol/schema/config-verdicts.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { fillPlaceholders } from '../../../wording/filled-commands.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { StaticChange } from '../../inference/configs/static-changes.ts';
import { brokerKeyOf } from '../../inference/configs/unseen-changes.ts';
import * as say from '../../names/say.ts';
import { ROLLING_RESTART } from '../connections/connection-advice.ts';
import { joinSentences } from '../sentences.ts';

/** How to undo a change in the brokers' properties files, as a clause for a piece of advice. */
export function staticUndoMessage({ changes: [change], brokers, isOfRedpanda }: StaticChange): Message {
  const setBack = message`set ${say.configKey(brokerKeyOf(change))} back to ${valueMessage(change.key, change.from.value ?? '')}`;
  if (isOfRedpanda) return message`${setBack}, through the corresponding property of Redpanda's cluster configuration`;
  return message`${setBack} in the properties file of ${say.brokers(brokers)}, and ${ROLLING_RESTART}`;
}

/**
 * The advice for a new value in the brokers' properties files that deletes records. The quickest remedy is to set the old value as a
 * dynamic cluster-wide default, which applies without a restart, also to brokers that the capture doesn't show. That default must be
 * removed later, since it takes precedence over the files (`DynamicBrokerConfig`).
 */
export function stopDeletionAdvice(staticChange: StaticChange): Message {
  const { changes, brokers, isOfRedpanda } = staticChange;
  if (isOfRedpanda) {
    return joinSentences(
      message`if this was a mistake, ${staticUndoMessage(staticChange)}`,
      message`do that at once, since deleted records cannot be restored`,
    );
  }

  const [change] = changes;
  const key = brokerKeyOf(change);
  const settings = [{ key, value: oldDynamicValue(change) }];
  const override = fillPlaceholders([KAFKA_COMMANDS.setBrokerDefault], { settings });
  const removal = fillPlaceholders([KAFKA_COMMANDS.deleteBrokerDefault], { deletedKeys: [key] });
  return joinSentences(
    message`if this was a mistake, override it at once, since deleted records cannot be restored (${override})`,
    message`that sets the value on all brokers, so choose another one if any broker must keep records for longer`,
    message`then correct the properties file of ${say.brokers(brokers)}, and ${ROLLING_RESTART}`,
    message`finally remove the override, since it hides the file's value (${removal})`,
  );
}

/** Null unless it is a number or one of Kafka's keywords. */
function oldDynamicValue({ key, from }: ConfigChange): string | null {
  const value = canonical(key, from.value ?? '');
  if (!isShortValue(key, value)) return null;

  // A time in hours or minutes, as in log.retention.hours, can be set dynamically only in milliseconds.
  return inMillis({ key, value, source: null });
}
