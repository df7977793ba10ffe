import { type Message, message, messageText } from '../../wording/message.ts';

/** `2 ms to 17 ms`, or just `2 ms` if both ends read the same. `values` must not be empty. */
export function rangeMessage(values: readonly number[], text: (value: number) => Message): Message {
  const least = values.reduce((one, other) => Math.min(one, other));
  const most = values.reduce((one, other) => Math.max(one, other));
  return messageText(text(least)) === messageText(text(most)) ? text(most) : message`${text(least)} to ${text(most)}`;
}
