// Finds the commands of Kafka's tools in help texts. Unlike a finding's advice, these reach the report as plain sentences.

import { unwrapped } from '../base/text/no-break.ts';
import { KAFKA_COMMANDS, type KafkaCommand } from '../protocol/schema/kafka-commands.ts';
import type { Passage } from '../wording/passages.ts';
import { type LinkedText, unlinked } from '../wording/report.ts';

/**
 * Those that help texts cite. A name from the capture could imitate one, so list only commands that change nothing. A command must come
 * before any that it begins with.
 */
const COMMANDS = [
  KAFKA_COMMANDS.describeTopic,
  KAFKA_COMMANDS.describeTopics,
  KAFKA_COMMANDS.describeGroup,
  KAFKA_COMMANDS.describeGroupState,
];
const PLACEHOLDER = /^[A-Z_]+$/;
/** A placeholder, or a value that wording/filled-commands.ts put in its place. */
const ARGUMENT = String.raw`[\w.:-]+`;
const ANY_COMMAND = new RegExp(COMMANDS.map(patternOf).join('|'), 'g');

/** Splits a help text into its commands and the words around them, which keep their links. */
export function helpPassages(text: LinkedText): Passage<LinkedText>[] {
  const plainText = unwrapped(unlinked(text));
  const passages: Passage<LinkedText>[] = [];
  let end = 0;
  for (const { 0: command, index } of plainText.matchAll(ANY_COMMAND)) {
    passages.push({ text: slice(text, end, index), isCommand: false }, { text: [command], isCommand: true });
    end = index + command.length;
  }
  return [...passages, { text: slice(text, end, plainText.length), isCommand: false }];
}

function patternOf({ parts }: KafkaCommand): string {
  return parts.map((part) => (PLACEHOLDER.test(part) ? ARGUMENT : RegExp.escape(part))).join('');
}

function slice(text: LinkedText, start: number, end: number): LinkedText {
  let offset = 0;
  return text.flatMap((part): LinkedText => {
    const words = unlinked([part]);
    const kept = words.slice(Math.max(0, start - offset), Math.max(0, end - offset));
    offset += words.length;

    if (kept === '') return [];
    return typeof part === 'string' ? [kept] : [[kept, part[1]]];
  });
}
