import type { ValueKind } from '../contract/value-kind.ts';

/** A value from a capture. */
export interface TypedValue {
  readonly kind: ValueKind;
  readonly value: string;
  /** The value as it appears in the sentence: quoted, or with a unit. */
  readonly shown: string;
  /** Our own words in the parentheses that end `shown`. They are kept beside a pseudonym. */
  readonly note?: string;
  /** The value is named only for comparison. The finding is not about it, so a filter for the value doesn't select the finding. */
  readonly isPeer?: true;
  /** The value is a `--client-id` pattern for the instances of a service, not the id of one client. */
  readonly isPattern?: true;
}

/** A node id, an error name or a config key that a finding is about. `--redact` leaves it unchanged. */
export interface Term {
  readonly kind: 'broker' | 'error' | 'config';
  readonly name: string;
}

/** A command line of Kafka's tools (protocol/schema/kafka-commands.ts). Values from the capture may have replaced its placeholders. */
export interface Command {
  readonly kind: 'command';
  readonly parts: readonly TextPart[];
}

export type TextPart = string | TypedValue | Term;

/**
 * A sentence for people (not a Kafka message), or part of one. It keeps our own words apart from values from the capture, so that
 * `--redact` can replace the values, and from commands, so that those can be printed ready for pasting.
 */
export type Message = readonly (TextPart | Command)[];

/** Rejects strings that aren't literals, so that a name from the capture can't enter a sentence without its kind. */
type Part<Given> = string extends Given ? never : Given;

/** The tag of a template: ``message`${topic(name)} has ${count} partitions` ``. */
export function message<const Parts extends readonly (Message | Command | number | string)[]>(
  words: TemplateStringsArray,
  ...parts: { [Index in keyof Parts]: Part<Parts[Index]> }
): Message {
  const pieces: Message[number][] = [];
  for (let index = 0; index < words.length; index++) {
    const part = (parts[index] ?? '') as Message | Command | number | string;
    pieces.push(words[index] as string);
    if (typeof part !== 'object') pieces.push(String(part));
    else if ('kind' in part) pieces.push(part);
    else for (const each of part) pieces.push(each);
  }
  return pieces;
}

/** Text that `--redact` leaves unchanged: our own words, and names of codes. */
export function literal(text: string): Message {
  return [text];
}

/** For a table of our own texts, in which only those with a command need to be messages. */
export function asMessage(text: string | Message): Message {
  return typeof text === 'string' ? literal(text) : text;
}

/** A value from a capture. By default it is shown as a JSON string, in double quotes. */
export function typed(kind: ValueKind, value: string, shown: string = JSON.stringify(value)): Message {
  return [{ kind, value, shown }];
}

export function term(kind: Term['kind'], name: string): Message {
  return [{ kind, name }];
}

export function isCommand(part: Message[number] | undefined): part is Command {
  return typeof part === 'object' && part.kind === 'command';
}

/** The message with each command as ordinary text. */
export function textParts(words: Message): readonly TextPart[] {
  // Few messages have a command, and `flatMap` is slow.
  if (words.every((part): part is TextPart => !isCommand(part))) return words;
  return words.flatMap((part) => (isCommand(part) ? part.parts : part));
}

export function messageText(parts: Message, show: (value: TypedValue) => string = ({ shown }) => shown): string {
  let text = '';
  for (const part of parts) {
    // A quoted sentence brings its own full stop.
    if (part === '.' && text.endsWith('."')) continue;
    if (typeof part === 'string') text += part;
    else if (part.kind === 'command') text += messageText(part.parts, show);
    else text += 'name' in part ? part.name : show(part);
  }
  return text;
}

type Messages = Readonly<Record<string, Message | null>>;

const MESSAGES = Symbol('messages');

/** Attaches the messages from which a row's text members were rendered. They are not enumerable, so the row stays plain data. */
export function withMessages<Row extends object>(row: Row, messages: Messages): Row {
  return Object.defineProperty(row, MESSAGES, { value: messages });
}

/** The message from which a member of a row was rendered, if any. */
export function messageOf(row: object, member: string): Message | null {
  return (row as { [MESSAGES]?: Messages })[MESSAGES]?.[member] ?? null;
}
