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

/** The commands of one step, such as one for each topic. */
export function commandList(commands: readonly Message[]): Message {
  return commands.flatMap((command, index) => (index === 0 ? command : [SEPARATOR, ...command]));
}

/** Shortens each series of commands to at most `maxLines` passages, the last of which `countRest` makes from the number of the others. */
export function withFewCommands<Text>(
  passages: readonly Passage<Text>[],
  maxLines: number,
  countRest: (count: number) => Text,
): Passage<Text>[] {
  const series: Passage<Text>[][] = [];
  for (const [index, passage] of passages.entries()) {
    const continuesSeries = passage.isCommand && passages[index - 1]?.isCommand;
    if (continuesSeries) series.at(-1)?.push(passage);
    else series.push([passage]);
  }

  return series.flatMap((each) => {
    if (each.length <= maxLines) return each;

    const kept = each.slice(0, maxLines - 1);
    return [...kept, { text: countRest(each.length - kept.length), isCommand: false }];
  });
}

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
  const passages: Passage<Message>[] = [];
  let start = 0;
  for (const [index, part] of advice.entries()) {
    if (!isCommand(part)) continue;

    passages.push({ text: advice.slice(start, index), isCommand: false }, { text: [part], isCommand: true });
    start = index + 1;
  }
  return [...passages, { text: advice.slice(start), isCommand: false }];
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
