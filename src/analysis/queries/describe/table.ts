import { grouped, indexed, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import { bytesText, millisText } from '../../../base/text/quantities.ts';
import type { Section, SectionRow } from '../../../contract/description.ts';
import { type Message, message, messageText, plain, typed, type ValueKind } from '../../../contract/message.ts';
import type { Client } from '../../../origin/origin.ts';
import type { Topic } from '../../entities/topics.ts';
import { sentence } from '../../findings/render.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { PageStyle } from './page-facts.ts';

/** A column, and how to get its cell from an item. A number is a count; null is what the capture doesn't show, or what doesn't apply. */
export interface Column<Item> {
  readonly heading: string;
  of(item: Item): Message | number | null;
  /** The cells are quantities. Counts are right-aligned without this. */
  readonly isNumber?: true;
  readonly isExtra?: true;
  /** The cell names the item. In a table that is too long, items that differ only in such cells share a row. */
  readonly isName?: true;
  /** A column without any value is left out. If it is expected, the section names it. */
  readonly isExpected?: true;
}

/** The weight of a row that shows something wrong. It is above any count of records or bytes. */
export const ABNORMAL = 1e12;

const TOP_ROWS = 8;

interface TableOptions<Item> extends Pick<Section, 'note' | 'prose'> {
  readonly facts?: Sentences;
  /** A table that is too long keeps the rows of the most weight. Rows of {@link ABNORMAL} weight or more are listed first. */
  weightOf?(item: Item): number;
  toneOf?(item: Item): SectionRow['tone'];
}

/** A section with a row for each item. Columns that are false are left out. */
export function table<Item>(
  { style: { maxRows } }: { readonly style: Pick<PageStyle, 'maxRows'> },
  title: string,
  items: readonly Item[],
  given: readonly (Column<NoInfer<Item>> | false)[],
  { weightOf = () => 0, toneOf, facts = [], note, prose = false }: TableOptions<NoInfer<Item>> = {},
): Section {
  const wanted = given.filter((column) => column !== false);
  const isFolded = items.length > maxRows && wanted.some(({ isName }) => isName);
  const rows = isFolded
    ? grouped(items, (item) => wanted.map((column) => column.isName || column.of(item)))
    : items.map((item): NonEmpty<Item> => [item]);
  const shown = mostImportant(rows, (equal) => maxOf(equal, weightOf), maxRows);
  const all = wanted.map((column, at) => ({ ...column, cells: shown.map((equal) => cellOf(column, equal, at === 0)) }));
  const columns = all.filter(({ cells }) => cells.some((cell) => cell !== null));
  const unseen = all.filter((column) => column.isExpected && items.length > 0 && !columns.includes(column)).map(({ heading }) => heading);
  const stated = sentences(facts);
  const notes = say.joined(
    '; ',
    !!note?.length && note,
    unseen.length > 0 &&
      message`the capture has no values for ${plain(unseen.length === 1 ? 'the column' : 'the columns')} ${say.listed(unseen.map((heading) => plain(`"${heading}"`)))}`,
  );
  return {
    title,
    note: notes.length > 0 ? notes : undefined,
    columns: columns.map(({ heading, isNumber, isExtra = false, cells }) => ({
      heading,
      isNumber: isNumber ?? cells.some((cell) => typeof cell === 'number'),
      isExtra,
    })),
    rows: shown.map(([item], index) => ({
      cells: columns.map(({ cells }) => cellText(cells[index] ?? null)),
      tone: toneOf?.(item),
      isAbnormal: weightOf(item) >= ABNORMAL || toneOf?.(item) === 'bad',
    })),
    omittedLines: rows.length - shown.length + Math.max(0, stated.length - maxRows),
    facts: stated.slice(0, maxRows),
    prose,
  };
}

/** For a table of the largest items beside others on its page: if it has to be cut anyway, it keeps only a few rows. */
export function topRowsOf({ style: { maxRows } }: { readonly style: Pick<PageStyle, 'maxRows'> }, count: number) {
  return { style: { maxRows: count > maxRows ? Math.min(maxRows, TOP_ROWS) : maxRows } };
}

/** The `most` rows of the greatest weight: the abnormal ones first, and otherwise in the given order. */
function mostImportant<Row>(rows: readonly Row[], weightOf: (row: Row) => number, most: number): Row[] {
  const heaviest = rows
    .map((row, index) => ({ row, index, weight: weightOf(row) }))
    .sort((one, other) => other.weight - one.weight)
    .slice(0, most);
  return heaviest
    .sort((one, other) => Number(other.weight >= ABNORMAL) - Number(one.weight >= ABNORMAL) || one.index - other.index)
    .map(({ row }) => row);
}

/** The cell of items that share a row. Its first cell says that the numbers are not sums. */
function cellOf<Item>(column: Column<Item>, items: NonEmpty<Item>, isFirst: boolean): Message | number | null {
  if (items.length === 1) return column.of(items[0]);
  const cell = column.isName ? say.listed(items.map((item) => cellText(column.of(item)))) : column.of(items[0]);
  return isFirst ? message`${cellText(cell)} (each of ${say.number(items.length)})` : cell;
}

function cellText(cell: Message | number | null): Message {
  return typeof cell === 'number' ? say.number(cell) : (cell ?? plain('-'));
}

/** Adds the capital letters and full stops. */
export function sentences(all: Sentences): Message[] {
  return all.flatMap((words) => (words ? [sentence(words)] : []));
}

/** A name in a cell, where it needs no quotes. */
export function name(kind: ValueKind, value: string): Message {
  return typed(kind, value, visibleText(value));
}

export function topicName(topic: Topic): Message {
  return message`${topic.isUnnamed ? 'id ' : ''}${name('topic', topic.name)}`;
}

export type ClientName = Pick<Client, 'id' | 'host'>;

/** Names each of some clients by its id, and adds its host if another of them has the same id. */
export function clientNames(clients: readonly ClientName[]): (client: ClientName) => Message {
  const byId = indexed(new Set(clients), ({ id }) => id);
  return ({ id, host }) => {
    const needsHost = !id || (byId.get(id)?.length ?? 0) > 1;
    return say.joined(' on ', id ? name('client', id) : plain('(no id)'), needsHost && say.host(host));
  };
}

/** On the page of one client id, the host is enough to name a client. */
export function namesOnOwnPage(clients: readonly Client[]): (client: Client) => Message {
  return clients.every(({ id }) => id === clients[0]?.id) ? ({ host }) => say.host(host) : clientNames(clients);
}

export function size(bytes: number | null): Message | null {
  return bytes === null ? null : plain(bytesText(bytes));
}

export function millis(value: number | null | undefined): Message | null {
  return value === null || value === undefined ? null : plain(millisText(value));
}

/** An offset has no separators, so that it can be pasted. Negative offsets are those that the capture doesn't show. */
export function offset(value: number | null | undefined): Message | null {
  return value === null || value === undefined || value < 0 ? null : message`${value}`;
}

/** `2,1,3`, as Kafka's tools print replicas. */
export function nodeIds(ids: readonly number[] | null): Message | null {
  return ids?.length ? say.joined(',', ...ids.map(say.node)) : null;
}

/** `0 to 3, 7` */
export function numberRanges(numbers: readonly number[]): Message {
  const sorted = [...new Set(numbers)].sort((one, other) => one - other);
  const firsts = sorted.filter((each, at) => sorted[at - 1] !== each - 1);
  const lasts = sorted.filter((each, at) => sorted[at + 1] !== each + 1);
  return plain(
    firsts.map((first, at) => (first === lasts[at] ? first : `${first}${lasts[at] === first + 1 ? ', ' : ' to '}${lasts[at]}`)).join(', '),
  );
}

/** `2 ms`, `2 ms to 17 ms`; there must be a value. */
export function range(values: readonly number[], text: (value: number) => Message): Message {
  const [least, most] = [values.reduce((one, other) => Math.min(one, other)), values.reduce((one, other) => Math.max(one, other))];
  return messageText(text(least)) === messageText(text(most)) ? text(most) : message`${text(least)} to ${text(most)}`;
}
