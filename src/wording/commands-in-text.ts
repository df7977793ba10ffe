// Finds the commands of Kafka's tools (protocol/schema/kafka-commands.ts) in advice, so that they can be printed ready for pasting. Only our
// own words can form a command: a name from the capture is at most one of its values, whatever it looks like.

import { commandTemplates } from '../protocol/schema/kafka-commands.ts';
import type { Message } from './message.ts';

/** A command, or the words between two commands. */
export interface Passage<Text = string> {
  readonly text: Text;
  readonly isCommand: boolean;
}

/** In the outline of a message, this character of Unicode's private use area stands for each value from the capture. */
const VALUE = '\ue000';
const PLACEHOLDER = /[A-Z]{2}/;
/** What takes a placeholder's place. Punctuation at its end belongs to the sentence. */
const ARGUMENT = `(?:'[\\w${VALUE}=,.[\\]-]+'|[\\w${VALUE}=:,.-]*[\\w${VALUE}])`;

/** Some commands begin with another one, so the longer ones come first. */
const COMMAND = commandTemplates()
  .map((template) => template.split(' ').map((word) => (PLACEHOLDER.test(word) ? ARGUMENT : word)))
  .sort((one, other) => other.length - one.length)
  .map((words) => words.join(' '))
  .join('|');
/** Between the commands of one step. */
const SEPARATOR = '; ';
const COMMAND_WITH_PUNCTUATION = new RegExp(
  `(?<!\\w)(?<opening>\\()?(?<command>(?:${COMMAND})(?:${SEPARATOR}(?:${COMMAND}))*)(?![\\w-])(?<closing>\\))?(?<mark> ?[.,:;](?!\\S))?`,
  'g',
);

/** A command, or a series of them, and the punctuation around it, as offsets in the outline. */
interface FoundCommand {
  readonly start: number;
  readonly commandStart: number;
  readonly commandEnd: number;
  readonly end: number;
  readonly isInParentheses: boolean;
  /** A full stop or a comma follows its last word directly. */
  readonly hasAttachedMark: boolean;
}

export function hasCommand(advice: Message): boolean {
  return commandsIn(outlineOf(advice)).length > 0;
}

/**
 * Splits advice so that each command can have a line of its own, without the punctuation around it. `Save them (COMMAND), and stop it.`
 * becomes `Save them:`, the command, and `and stop it.`
 */
export function passagesOf(advice: Message): Passage<Message>[] {
  const outline = outlineOf(advice);
  const passages: Passage<Message>[] = [];
  const addWords = (from: number, to: number, ending = '') => {
    const words = outline.slice(from, to);
    const start = to - words.trimStart().length;
    const end = from + words.trimEnd().length;
    if (start < end) passages.push({ text: [...slice(advice, start, end), ending], isCommand: false });
  };

  let at = 0;
  for (const { start, commandStart, commandEnd, end, isInParentheses } of commandsIn(outline)) {
    addWords(at, start, isInParentheses ? ':' : '');

    let from = commandStart;
    for (const { length } of outline.slice(commandStart, commandEnd).split(SEPARATOR)) {
      passages.push({ text: slice(advice, from, from + length), isCommand: true });
      from += length + SEPARATOR.length;
    }
    at = end;
  }
  addWords(at, outline.length);
  return passages;
}

/** For advice on one line. Kafka would take a full stop for a part of the last word, so it is left out at the end, and else set apart. */
export function withoutMarksAtCommands(advice: Message): Message {
  const outline = outlineOf(advice);
  const pieces: Message[] = [];
  let at = 0;
  for (const { commandEnd, end } of commandsIn(outline).filter(({ hasAttachedMark }) => hasAttachedMark)) {
    pieces.push(slice(advice, at, commandEnd));
    if (end < outline.length) pieces.push([' '], slice(advice, commandEnd, end));
    at = end;
  }
  return at === 0 ? advice : [...pieces.flat(), ...slice(advice, at, outline.length)];
}

function commandsIn(outline: string): FoundCommand[] {
  if (!outline.includes('kafka-')) return [];

  return Array.from(outline.matchAll(COMMAND_WITH_PUNCTUATION), ({ index, groups }) => {
    const { opening = '', command = '', closing = '', mark = '' } = groups ?? {};
    const commandStart = index + opening.length;
    const commandEnd = commandStart + command.length;
    const isInParentheses = opening !== '' && closing !== '';
    const hasAttachedMark = closing === '' && /^\S/.test(mark);

    // A parenthesis that holds more than the command stays with the other words.
    const start = isInParentheses ? index : commandStart;
    const end = isInParentheses || closing === '' ? commandEnd + closing.length + mark.length : commandEnd;
    return { start, commandStart, commandEnd, end, isInParentheses, hasAttachedMark };
  });
}

function outlineOf(words: Message): string {
  return words.map((part) => (typeof part === 'string' ? part : VALUE)).join('');
}

/** The parts between two offsets of the outline. */
function slice(words: Message, start: number, end: number): Message {
  const parts: Message[number][] = [];
  let at = 0;
  for (const part of words) {
    const length = typeof part === 'string' ? part.length : VALUE.length;
    if (at < end && at + length > start) parts.push(typeof part === 'string' ? part.slice(Math.max(0, start - at), end - at) : part);
    at += length;
  }
  return parts;
}
