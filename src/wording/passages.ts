// Keeps the punctuation of advice away from its commands, so that those can be pasted.

import { isCommand, type Message, messageText } from './message.ts';

/** A command, or the words between two commands. */
export interface Passage<Text = string> {
  readonly text: Text;
  readonly isCommand: boolean;
}

const ATTACHED_MARK = /^[.,:;]/;
/** Between the commands of one step. */
const SEPARATOR = '; ';

export function hasCommand(advice: Message): boolean {
  return advice.some(isCommand);
}

/**
 * Splits advice so that each command can have a line of its own, without the punctuation around it. `Save them (COMMAND), and stop it.`
 * becomes `Save them:`, the command, and `and stop it.`
 */
export function passagesOf(advice: Message): Passage<Message>[] {
  return split(advice).flatMap((passage) => {
    if (passage.isCommand) return passage;

    const text = withoutOpening(withoutLeadingMarks(passage.text));
    if (text.length === 0) return [];

    const opensParenthesis = messageText(passage.text).endsWith('(');
    return { text: opensParenthesis ? [...text, ':'] : text, isCommand: false };
  });
}

/** For advice on one line. Kafka would take a full stop for a part of the last word, so it is left out at the end, and else set apart. */
export function withoutMarksAtCommands(advice: Message): Message {
  if (!hasCommand(advice)) return advice;

  return split(advice).flatMap(({ text }) => {
    const words = messageText(text);
    if (words === SEPARATOR || !ATTACHED_MARK.test(words)) return text;
    return words === '.' ? [] : [' ', ...text];
  });
}

/** The commands, and the unchanged words before, between and after them. */
function split(advice: Message): Passage<Message>[] {
  const at = advice.findIndex(isCommand);
  if (at < 0) return [{ text: advice, isCommand: false }];

  const before = { text: advice.slice(0, at), isCommand: false };
  const command = { text: advice.slice(at, at + 1), isCommand: true };
  return [before, command, ...split(advice.slice(at + 1))];
}

/** The marks may span several parts. */
function withoutLeadingMarks(words: Message): Message {
  const [first, ...rest] = words;
  if (typeof first !== 'string') return words;

  const kept = first.replace(/^[ ).,:;]+/, '');
  return kept === '' ? withoutLeadingMarks(rest) : [kept, ...rest];
}

/** Removes the space and the parenthesis before a command. */
function withoutOpening(words: Message): Message {
  const last = words.at(-1);
  if (typeof last !== 'string') return words;

  const kept = last.replace(/[ (]+$/, '');
  return kept === '' ? withoutOpening(words.slice(0, -1)) : words.with(-1, kept);
}
