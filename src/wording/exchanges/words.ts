import type { ValueKind } from '../../contract/value-kind.ts';
import type { Entity } from '../../protocol/decode/mentions.ts';
import type { TopicNames } from '../../protocol/decode/topic-names.ts';
import { resourceText } from '../resources.ts';

/** Gives the text to show for a value from a capture: the value, or its pseudonym. */
export type Show = (kind: ValueKind, value: string) => string;

/** How many items of a list are shown. */
export const LISTED = 3;
/** The longest legal topic name (`Topic.MAX_NAME_LENGTH`). Longer texts are cut. */
const LONGEST_VALUE = 249;
const ENTITY_KINDS: Readonly<Record<string, ValueKind>> = { TOPIC: 'topic', GROUP: 'group', TRANSACTIONAL_ID: 'text', USER: 'user' };

/** Formats names and values from a capture. Every such text must go through this class, so that `--redact` covers it. */
export class NameFormatter {
  topicNames: TopicNames | undefined;
  readonly #show: Show;

  constructor(show: Show = (_, value) => value) {
    this.#show = show;
  }

  value(kind: ValueKind, value: string): string {
    return term(this.#show(kind, value));
  }

  topic(topic: string, isId = false): string {
    return this.value('topic', isId ? (this.topicNames?.shown(topic) ?? topic) : topic);
  }

  topics(names: readonly string[]): string {
    return shortList(names, (name) => this.topic(name));
  }

  group(id: string): string {
    return `group ${this.value('group', id)}`;
  }

  name({ typeName, name, isId }: Entity): string {
    if (typeName === 'TOPIC') return this.topic(name, isId);
    return typeName.startsWith('BROKER') && /^-?\d*$/.test(name) ? term(name) : this.value(ENTITY_KINDS[typeName] ?? 'resource', name);
  }

  entity(entity: Entity): string {
    return resourceText(entity.typeName, this.name(entity));
  }
}

/**
 * Truncates a text that `--redact` keeps: a config key, a SASL mechanism, a client's software. The result is copied by `join`, because a
 * slice would keep the whole original string in memory.
 */
export function term(text: string): string {
  return text.length > LONGEST_VALUE ? [...text.slice(0, LONGEST_VALUE), '…'].join('') : text;
}

/** `a, b, c +4` */
export function shortList<Item>(items: readonly Item[], textOf: (item: Item) => string = String, separator = ', ', most = LISTED): string {
  let text = '';
  for (let at = 0; at < items.length && at < most; at++) text += (at === 0 ? '' : separator) + textOf(items[at] as Item);
  return items.length > most ? `${text} +${items.length - most}` : text;
}

/** Joins the parts that aren't empty. */
export function joined(separator: string, ...parts: readonly (string | false | null | undefined)[]): string {
  let text = '';
  for (const part of parts) if (part) text += text === '' ? part : separator + part;
  return text;
}

export function clauses(...parts: readonly (string | false | null | undefined)[]): string {
  return joined(', ', ...parts);
}

/** `1,2`, `0-5,8` */
export function numbersText(numbers: Iterable<number>): string {
  const ranges: [first: number, last: number][] = [];
  for (const number of [...new Set(numbers)].sort((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.[1] === number - 1) range[1] = number;
    else ranges.push([number, number]);
  }
  return shortList(
    ranges,
    ([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`),
    ',',
    2 * LISTED,
  );
}

/** `orders-0`, `orders-[0-5,8]` */
export function partitionsText(topic: string, partitions: readonly number[]): string {
  return partitions.length === 1 ? `${topic}-${partitions[0]}` : `${topic}-[${numbersText(partitions)}]`;
}

/** Formats milliseconds since 1970 in ISO 8601; returns the number itself if it is not a valid date. */
export function dateText(millis: number): string {
  return new Date(millis).toJSON() ?? String(millis);
}
