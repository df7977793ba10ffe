import { type Message, message } from '../../../wording/message.ts';
import type { Doubt } from '../rule.ts';

/** The doubt that a longer capture settles. `question` follows "to tell", and `length` follows "for more than". */
export function tooShortToTell(question: Message, length: Message): Doubt {
  return {
    doubt: message`the capture is too short to tell ${question}`,
    actionInDoubt: message`to find out, capture again for more than ${length}`,
  };
}
