import type { Message } from '../../../wording/message.ts';
import * as say from '../../wording/say.ts';
import { sentence } from '../render.ts';
import type { Sentences } from '../rule.ts';

/** Several sentences for one slot or one piece of advice, without the last full stop; null if there are none. */
export function inSentences(first: Message, ...others: Sentences): Message;
export function inSentences(...lines: Sentences): Message | null;
export function inSentences(...lines: Sentences): Message | null {
  return lines.some(Boolean) ? say.joined(' ', ...lines.map((words) => words && sentence(words))).slice(0, -1) : null;
}
