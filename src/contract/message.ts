/** What a value from a capture is, and so which pseudonym `--redact` gives it. */
export type ValueKind =
  | 'client'
  | 'topic'
  | 'group'
  | 'resource'
  | 'cluster'
  | 'user'
  | 'principal'
  | 'host'
  | 'endpoint'
  | 'value'
  | 'text';

/** A value from a capture. */
export interface TypedValue {
  readonly kind: ValueKind;
  readonly value: string;
  /** As the sentence has it: quoted, or with a unit. */
  readonly shown: string;
  /** It is named only for comparison. The finding is not about it, so a filter for it doesn't choose the finding. */
  readonly isPeer?: true;
}

/** A node id, an error name or a config key: `--redact` keeps it, and a finding is about it. */
export interface Term {
  readonly kind: 'broker' | 'error' | 'config';
  readonly name: string;
}

/** What a sentence counts instead of naming it. It has no text, but a filter for one of its parts finds the sentence. */
export interface Omitted {
  readonly kind: 'omitted';
  readonly name: '';
  readonly parts: Message;
}

/** A sentence, or a part of one: our own words, and values from a capture. */
export type Message = readonly (string | TypedValue | Term | Omitted)[];

/** A string must be a literal, so that a name can't get into a sentence without its kind. */
type Part<Given> = string extends Given ? never : Given;

/** The tag of a template: ``message`${topic(name)} has ${count} partitions` ``. */
export function message<const Parts extends readonly (Message | number | string)[]>(
  words: TemplateStringsArray,
  ...parts: { [Index in keyof Parts]: Part<Parts[Index]> }
): Message {
  const pieces: Message[number][] = [];
  for (let index = 0; index < words.length; index++) {
    const part = (parts[index] ?? '') as Message | number | string;
    pieces.push(words[index] as string);
    if (typeof part === 'object') for (const each of part) pieces.push(each);
    else pieces.push(String(part));
  }
  return pieces;
}

/** Text that `--redact` keeps: our own words, and names of codes. */
export function plain(text: string): Message {
  return [text];
}

/** A value from a capture; in double quotes, as JSON has it, unless `shown` says otherwise. */
export function typed(kind: ValueKind, value: string, shown: string = JSON.stringify(value)): Message {
  return [{ kind, value, shown }];
}

export function term(kind: Term['kind'], name: string): Message {
  return [{ kind, name }];
}

export function omitted(items: readonly Message[]): Message {
  return [{ kind: 'omitted', name: '', parts: items.flat().filter((part) => typeof part !== 'string') }];
}

export function messageText(parts: Message, show: (value: TypedValue) => string = ({ shown }) => shown): string {
  return parts.map((part) => (typeof part === 'string' ? part : 'name' in part ? part.name : show(part))).join('');
}

type Messages = Readonly<Record<string, Message | null>>;

const MESSAGES = Symbol('messages');

/** Attaches the messages from which members of a row were made. They are not enumerable: the row stays plain data. */
export function withMessages<Row extends object>(row: Row, messages: Messages): Row {
  return Object.defineProperty(row, MESSAGES, { value: messages });
}

/** The message from which a member of a row was made, if any. */
export function messageOf(row: object, member: string): Message | null {
  return (row as { [MESSAGES]?: Messages })[MESSAGES]?.[member] ?? null;
}
