// Formats names, numbers and lists for the cells of tables.

import { groupBy, unique } from '../../../../base/collections.ts';
import { visibleText } from '../../../../base/text/config-values.ts';
import { bytesText, millisText } from '../../../../base/text/quantities.ts';
import type { ValueKind } from '../../../../contract/value-kind.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message, messageText, typed } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';

/** A list that a table can shorten to fit. For a `maxItems` of 2, it returns a text such as `a, b and 7 more`. */
export type ShortenableList = (maxItems: number) => Message;

/** A number is a count. Null is what the capture doesn't show, or what doesn't apply; it never stands for 0. */
export type CellValue = Message | ShortenableList | number | null;

export function cellText(cell: CellValue, maxItems = Number.POSITIVE_INFINITY): Message {
  if (typeof cell === 'function') return cell(maxItems);
  if (typeof cell === 'number') return say.number(cell);
  return cell ?? literal('-');
}

/** Replaces a list with its full text, so that cells can be compared. */
export function unshortened(cell: CellValue): Exclude<CellValue, ShortenableList> {
  return typeof cell === 'function' ? cell(Number.POSITIVE_INFINITY) : cell;
}

/** `a, b and 7 more`; null if there are no items. */
export function listOf(items: readonly Message[]): ShortenableList | null {
  const distinctItems = [...new Map(items.map((item) => [messageText(item), item])).values()];
  if (distinctItems.length === 0) return null;

  return (maxItems) => {
    if (maxItems >= distinctItems.length) return say.list(distinctItems, maxItems);
    return message`${say.joined(', ', ...distinctItems.slice(0, maxItems))} and ${say.number(distinctItems.length - maxItems)} more`;
  };
}

/** A list that is shortened to `0 to 3, 7, … (25 in all)`. In the usual form, `7 and 20 more`, the 20 would look like an item. */
export function numberList(numbers: readonly number[]): ShortenableList {
  const sorted = numbers.toSorted((one, other) => one - other);
  return (maxItems) => {
    const ranges = numberRanges(sorted.slice(0, maxItems));
    return sorted.length > maxItems ? message`${ranges}, … (${say.number(sorted.length)} in all)` : ranges;
  };
}

/** `0 to 3, 7` */
export function numberRanges(numbers: readonly number[]): Message {
  const sorted = [...new Set(numbers)].sort((one, other) => one - other);
  const runStarts = sorted.filter((each, at) => sorted[at - 1] !== each - 1);
  const runEnds = sorted.filter((each, at) => sorted[at + 1] !== each + 1);
  return literal(runStarts.map((first, at) => runText(first, runEnds[at] as number)).join(', '));
}

function runText(first: number, last: number): string {
  if (last === first) return `${first}`;
  return last === first + 1 ? `${first}, ${last}` : `${first} to ${last}`;
}

/** A name in a cell, where it needs no quotes. */
export function name(kind: ValueKind, value: string): Message {
  return typed(kind, value, visibleText(value));
}

export function topicName(topic: Topic): Message {
  return message`${topic.isUnnamed ? 'id ' : ''}${name('topic', topic.name)}${spaceRemark(topic.name)}`;
}

function spaceRemark(text: string) {
  if (text.endsWith(' ')) return ' (ends with a space)';
  if (text.startsWith(' ')) return ' (begins with a space)';
  return '';
}

export type ClientName = Pick<Client, 'id' | 'host'>;

export function clientIdCell(id: string | null): Message {
  return id ? name('client', id) : literal('(no id)');
}

/** Names each of some clients by its id, and adds its host if another of them has the same id. */
export function clientNames(clients: readonly ClientName[]): (client: ClientName) => Message {
  const byId = groupBy(new Set(clients), ({ id }) => id);
  return ({ id, host }) => {
    const needsHost = !id || (byId.get(id)?.length ?? 0) > 1;
    return say.joined(' on ', clientIdCell(id), needsHost && say.host(host));
  };
}

/** On the page of one client id, the host is enough to name a client. */
export function namesOnOwnPage(clients: readonly Client[]): (client: Client) => Message {
  return clients.every(({ id }) => id === clients[0]?.id) ? ({ host }) => say.host(host) : clientNames(clients);
}

export function sizeCell(bytes: number | null): Message | null {
  return bytes === null ? null : literal(bytesText(bytes));
}

export function millisCell(value: number | null | undefined): Message | null {
  return value === null || value === undefined ? null : literal(millisText(value));
}

/** An offset has no separators, so that it can be pasted. Negative offsets are those that the capture doesn't show. */
export function offsetCell(value: number | null | undefined): Message | null {
  return value === null || value === undefined || value < 0 ? null : message`${value}`;
}

/** `2,1,3`, as Kafka's tools print replicas. */
export function nodeIdsCell(ids: readonly number[] | null): Message | null {
  return ids?.length ? say.joined(',', ...ids.map(say.node)) : null;
}

/** The host of some connections or clients, or the number of their hosts: `10.0.0.9`, `4 hosts`. */
export function hostsCell(items: readonly { readonly host: string }[]): Message {
  const hosts = unique(items, ({ host }) => host);
  return hosts.length === 1 ? hosts.flatMap(say.host) : say.pluralize(hosts.length, 'host');
}
