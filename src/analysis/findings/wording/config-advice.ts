import type { NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { configsMessage } from './config-changes.ts';

/** Instead of an undo, which would overwrite a later decision. */
export const CHANGED_AGAIN = message`the config was changed again later. Check that its last value is the intended one`;

/** For advice: `set retention.ms of topic "a" back to 7 days`. */
export function undoMessage(changes: Readonly<NonEmpty<ConfigChange>>): Message {
  const [{ key, from, isSecret }] = changes;
  const isOneValue = !isSecret && changes.every((each) => each.key === key && each.from.value === from.value);
  return isOneValue && from.value !== null
    ? message`set ${configsMessage(changes)} back to ${valueMessage(key, from.value)}`
    : message`restore the old ${say.plural(changes.length, 'value')} of ${configsMessage(changes)}`;
}

/** Whether another value of this topic or broker config may delete records, which advice must then say. */
export function mayDeleteRecords(key: string): boolean {
  return ['retention.ms', 'retention.bytes', 'cleanup.policy'].includes(topicKeyOf(key) ?? key);
}
