import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import * as say from '../../names/say.ts';
import { configsMessage } from './config-names.ts';

/** More values than this don't fit into a sentence. The finding's command lists them. */
const MAX_UNDONE_VALUES = 4;

/** The advice for a config that was changed again. Undoing the first change would overwrite that later decision. */
export const CHANGED_AGAIN = message`the config was changed again later. Check that its last value is the intended one`;

/** For advice: `set retention.ms of topic "a" back to 604800000 (7 days)`. */
export function undoMessage(changes: Readonly<NonEmpty<ConfigChange>>): Message {
  const byKeyAndOldValue = groupByFields(changes, (change) => [change.key, printableOldValue(change)]);
  const hasTooManyValues = byKeyAndOldValue.length > MAX_UNDONE_VALUES;
  const hasNoPrintableValue = changes.every((change) => printableOldValue(change) === null);
  if (hasTooManyValues || hasNoPrintableValue)
    return message`restore the old ${say.plural(changes.length, 'value')} of ${configsMessage(changes)}`;

  const isOneResource = groupByFields(changes, ({ resource }) => [resource.type, resource.name]).length === 1;
  const steps = byKeyAndOldValue.map((changesOfKey, index) => {
    const [{ key }] = changesOfKey;
    const value = printableOldValue(changesOfKey[0]);
    const isResourceAlreadyNamed = isOneResource && index > 0;
    const config = isResourceAlreadyNamed ? say.configKey(key) : configsMessage(changesOfKey);
    return message`${config} back to ${value === null ? 'its old value' : valueMessage(key, value)}`;
  });
  return message`set ${say.list(steps, MAX_UNDONE_VALUES)}`;
}

/** Null if the value is secret or unknown. */
function printableOldValue({ from, isSecret }: ConfigChange): string | null {
  return isSecret ? null : from.value;
}

/** Whether another value of this topic or broker config may delete records, which advice must then say. */
export function mayDeleteRecords(key: string): boolean {
  return ['retention.ms', 'retention.bytes', 'cleanup.policy'].includes(topicKeyOf(key) ?? key);
}
