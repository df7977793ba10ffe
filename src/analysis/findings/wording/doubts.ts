import { type Message, message } from '../../../wording/message.ts';
import type { DoubtFields } from '../rule.ts';

/** A doubt that a longer capture settles. `question` follows "to tell", and `length` "for more than". `check` is a harmless alternative. */
export function tooShortToTell(question: Message, length: Message, check?: Message): DoubtFields {
  return {
    doubt: message`the capture is too short to tell ${question}`,
    actionInDoubt: message`to find out, capture again for more than ${length}${check ? message`, or ${check}` : ''}`,
  };
}
