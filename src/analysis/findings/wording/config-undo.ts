import type { NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { type Message, message } from '../../../wording/message.ts';
import * as say from '../say.ts';
import { configsMessage } from './config-changes.ts';

/** For advice: `set retention.ms of topic "a" back to 7 days`. */
export function undoMessage(changes: Readonly<NonEmpty<ConfigChange>>): Message {
  const [{ key, from, isSecret }] = changes;
  const isOneValue = !isSecret && changes.every((each) => each.key === key && each.from.value === from.value);
  return isOneValue && from.value !== null
    ? message`set ${configsMessage(changes)} back to ${valueMessage(key, from.value)}`
    : message`restore the old ${say.plural(changes.length, 'value')} of ${configsMessage(changes)}`;
}
