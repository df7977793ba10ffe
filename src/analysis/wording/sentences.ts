import type { Message } from '../../wording/message.ts';
import type { Sentences } from '../findings/rule.ts';
import { paragraph } from '../findings/sentences.ts';

/** Joins sentences into one message without the last full stop. Null if there are no sentences. */
export function joinSentences(first: Message, ...others: Sentences): Message;
export function joinSentences(...lines: Sentences): Message | null;
export function joinSentences(...lines: Sentences): Message | null {
  if (!lines.some(Boolean)) return null;

  // The last part of the paragraph is its final full stop.
  return paragraph(lines).slice(0, -1);
}
