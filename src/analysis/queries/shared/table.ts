import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import { bytesText, millisText } from '../../../base/text/quantities.ts';
import type { ValueKind } from '../../../contract/value-kind.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Section, SectionRow } from '../../../wording/description.ts';
import { literal, type Message, message, messageText, typed } from '../../../wording/message.ts';
import type { Topic } from '../../entities/topics.ts';
import { sentence } from '../../findings/render.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';
import type { SectionStyle } from './scope-facts.ts';

/** A list that can be shortened: its text with about `most` items, and the number of the others. */
export type List = (most: number) => Message;

/** A number is a count. Null is what the capture doesn't show, or what doesn't apply; it never stands for 0. */
type Cell = Message | List | number | null;

/** A column, and how to get its cell from an item. A column without any value is left out. */
export interface Column<Item> {
  readonly heading: string;
  of(item: Item): Cell;
  /** The cells are quantities. Counts are right-aligned without this. */
  readonly isNumber?: true;
  readonly isExtra?: boolean;
  /** The cell names the item. In a table that is too long, items that differ only in such cells share a row. */
  readonly isName?: true;
  /** It counts something rare, and is left out if every count is 0. */
  readonly isRare?: true;
  /** Completes "the capture doesn't show …", which the section says if the column has no value. */
  readonly ifUnseen?: string;
  /** If several rows all have the same cell, these words stand beside the title instead of the column. With null, the column stays. */
  ifSame?(cell: Message, item: Item): Message | null;
}

/** The weight of a row that shows something wrong. It is above any count of records or bytes. */
export const ABNORMAL = 1e12;

const TOP_ROWS = 8;
/** The widths for which lists are shortened in a report, and in a pipe. */
const REPORT_WIDTH = 120;
const PIPE_WIDTH = 400;
/** The spaces before each column. */
const GAP = 2;
const MIN_LIST_WIDTH = 24;
const MAX_SHORTENED_ITEMS = 16;

interface TableOptions<Item> extends Pick<Section, 'note' | 'prose'> {
  readonly facts?: Sentences;
  /** A table that is too long keeps the rows of the most weight. Rows of {@link ABNORMAL} weight or more are listed first. */
  weightOf?(item: Item): number;
  toneOf?(item: Item): SectionRow['tone'];
}

interface Styled {
  readonly style: Pick<SectionStyle, 'maxRows' | 'width'>;
}

/** A section with a row for each item. Columns that are false are left out. */
export function table<Item>(
  { style: { maxRows, width = REPORT_WIDTH } }: Styled,
  title: string,
  items: readonly Item[],
  given: readonly (Column<NoInfer<Item>> | false)[],
  { weightOf = () => 0, toneOf, facts = [], note, prose = false }: TableOptions<NoInfer<Item>> = {},
): Section {
  const wanted = given.filter((column) => column !== false);
  const isFolded = items.length > maxRows && wanted.some(({ isName }) => isName);
  const rows = isFolded
    ? groupByFields(items, (item) => wanted.map((column) => column.isName || whole(column.of(item))))
    : items.map((item): NonEmpty<Item> => [item]);
  const shown = mostImportant(rows, (equal) => maxOf(equal, weightOf), maxRows);
  const all = wanted.map((column) => ({ ...column, cells: shown.map((equal) => cellOf(column, equal)) }));
  const filled = all.filter(({ cells, isRare }) => cells.some((cell) => cell !== null && !(isRare && cell === 0)));
  const room = Number.isFinite(maxRows) ? (width ?? PIPE_WIDTH) : Number.POSITIVE_INFINITY;
  const common = filled.map((column) => (rows.length > 1 && width !== null ? commonWords(column, items, room) : null));
  // The columns stay if all of them would move to the title.
  const inTitle = common.includes(null) ? common : [];
  const columns = filled.filter((_, at) => !inTitle[at]);
  const [first] = columns;
  if (first) first.cells = first.cells.map((cell, index) => withCount(cell, shown[index]?.length ?? 1));
  const texts = cellTexts(columns, room);
  const isUnseen = ({ of }: Column<Item>) => items.length > 0 && items.every((item) => of(item) === null);
  const unseen = wanted.flatMap((column) => (column.ifUnseen && isUnseen(column) ? column.ifUnseen : []));
  const stated = sentences(facts);
  const notes = [say.joined(', ', ...inTitle), note ?? [], unseenText(unseen)].filter(({ length }) => length > 0);
  return {
    title,
    note: notes.length > 0 ? say.joined('; ', ...notes) : undefined,
    columns: columns.map(({ heading, isNumber, isExtra = false, cells }) => ({
      heading,
      isNumber: isNumber ?? cells.some((cell) => typeof cell === 'number'),
      isExtra,
    })),
    rows: shown.map((equal, index) => ({
      cells: texts.map((cells) => cells[index] ?? []),
      tone: toneOf?.(equal[0]),
      isAbnormal: equal.some((item) => weightOf(item) >= ABNORMAL || toneOf?.(item) === 'bad'),
    })),
    omittedLines: rows.length - shown.length + Math.max(0, stated.length - maxRows),
    facts: stated.slice(0, maxRows),
    prose,
  };
}

/** For a table of the largest items beside others on its page: if it has to be cut anyway, it keeps only a few rows. */
export function topRowsOf({ style }: Styled, count: number): Styled {
  const { maxRows } = style;
  return { style: { ...style, maxRows: count > maxRows ? Math.min(maxRows, TOP_ROWS) : maxRows } };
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

/** The cell of items that share a row. */
function cellOf<Item>(column: Column<Item>, items: NonEmpty<Item>): Cell {
  return column.isName && items.length > 1 ? listOf(items.map((item) => cellText(column.of(item)))) : column.of(items[0]);
}

/** The first cell of a row that stands for several items says that its numbers are not sums. */
function withCount(cell: Cell, items: number): Cell {
  return items === 1 ? cell : (most) => message`${cellText(cell, most)} (each of ${say.number(items)})`;
}

/** The words for the title if all items have the same cell, including those whose rows are left out. */
function commonWords<Item>({ of, ifSame }: Column<Item>, items: readonly Item[], width: number): Message | null {
  const [first] = items;
  if (ifSame === undefined || first === undefined || of(first) === null) return null;
  const textOf = (item: Item) => messageText(cellText(of(item)));
  const text = textOf(first);
  return items.every((item) => textOf(item) === text) ? ifSame(shortened(of(first), width - MIN_LIST_WIDTH), first) : null;
}

function unseenText(nouns: readonly string[]): Message {
  const listed = [nouns.slice(0, -1).join(', '), nouns.at(-1)].filter(Boolean).join(' or ');
  return listed === '' ? [] : literal(`the capture doesn't show ${listed}`);
}

/** The cells of each column. The columns with lists share the width that the others leave; extra columns claim none of it. */
function cellTexts(
  columns: readonly (Pick<Column<never>, 'heading' | 'isExtra'> & { cells: readonly Cell[] })[],
  width: number,
): Message[][] {
  const all = columns.map(({ heading, isExtra, cells }) => ({
    heading,
    isExtra,
    cells,
    texts: cells.map((cell) => cellText(cell)),
    isList: cells.some((cell) => typeof cell === 'function'),
  }));
  if (!all.some(({ isList }) => isList)) return all.map(({ texts }) => texts);
  const widthOf = ({ heading, isExtra, texts }: (typeof all)[number]) =>
    isExtra ? 0 : GAP + Math.max(heading.length, maxOf(texts, lengthOf));
  const lists = all.filter(({ isList }) => isList).sort((one, other) => widthOf(one) - widthOf(other));
  let room = width - sumOf(all, (column) => (column.isList ? 0 : widthOf(column)));
  lists.forEach((column, at) => {
    const share = Math.max(MIN_LIST_WIDTH, room / (lists.length - at) - GAP);
    column.texts = column.cells.map((cell) => shortened(cell, share));
    room -= widthOf(column);
  });
  return all.map(({ texts }) => texts);
}

/** As many items of a list as fit, but at least one. */
function shortened(cell: Cell, width: number): Message {
  let text = cellText(cell);
  if (typeof cell === 'function') for (let most = MAX_SHORTENED_ITEMS; most > 0 && lengthOf(text) > width; most--) text = cell(most);
  return text;
}

function lengthOf(text: Message): number {
  return messageText(text).length;
}

function whole(cell: Cell): Exclude<Cell, List> {
  return typeof cell === 'function' ? cell(Number.POSITIVE_INFINITY) : cell;
}

function cellText(cell: Cell, most = Number.POSITIVE_INFINITY): Message {
  if (typeof cell === 'function') return cell(most);
  return typeof cell === 'number' ? say.number(cell) : (cell ?? literal('-'));
}

/** `a, b and 7 more`; null if there are no items. */
export function listOf(items: readonly Message[]): List | null {
  const all = [...new Map(items.map((item) => [messageText(item), item])).values()];
  if (all.length === 0) return null;
  return (most) => (most >= all.length ? say.list(all, most) : andMore(say.joined(', ', ...all.slice(0, most)), all.length - most));
}

/** `0 to 3, 7, … (25 in all)`, because the 20 in `7 and 20 more` would read as another of the numbers. */
export function numberList(numbers: readonly number[]): List {
  const sorted = numbers.toSorted((one, other) => one - other);
  return (most) => {
    const shown = numberRanges(sorted.slice(0, most));
    return sorted.length > most ? message`${shown}, … (${say.number(sorted.length)} in all)` : shown;
  };
}

function andMore(text: Message, others: number): Message {
  return others > 0 ? message`${text} and ${say.number(others)} more` : text;
}

/** The `ifSame` of a column whose cell reads well after these words. */
export function after(words: string): (cell: Message) => Message {
  return (cell) => message`${literal(words)} ${cell}`;
}

export function topicColumn<Item>(topicOf: (item: Item) => Topic): Column<Item> {
  return { heading: 'topic', of: (item) => topicName(topicOf(item)), ifSame: (_, item) => say.topic(topicOf(item)) };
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
  return message`${topic.isUnnamed ? 'id ' : ''}${name('topic', topic.name)}${spaceRemark(topic.name)}`;
}

function spaceRemark(text: string) {
  if (text.endsWith(' ')) return ' (ends with a space)';
  if (text.startsWith(' ')) return ' (begins with a space)';
  return '';
}

export type ClientName = Pick<Client, 'id' | 'host'>;

/** Names each of some clients by its id, and adds its host if another of them has the same id. */
export function clientNames(clients: readonly ClientName[]): (client: ClientName) => Message {
  const byId = groupBy(new Set(clients), ({ id }) => id);
  return ({ id, host }) => {
    const needsHost = !id || (byId.get(id)?.length ?? 0) > 1;
    return say.joined(' on ', id ? name('client', id) : literal('(no id)'), needsHost && say.host(host));
  };
}

/** On the page of one client id, the host is enough to name a client. */
export function namesOnOwnPage(clients: readonly Client[]): (client: Client) => Message {
  return clients.every(({ id }) => id === clients[0]?.id) ? ({ host }) => say.host(host) : clientNames(clients);
}

export function size(bytes: number | null): Message | null {
  return bytes === null ? null : literal(bytesText(bytes));
}

export function millis(value: number | null | undefined): Message | null {
  return value === null || value === undefined ? null : literal(millisText(value));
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
  return literal(firsts.map((first, at) => runText(first, lasts[at] as number)).join(', '));
}

function runText(first: number, last: number): string {
  if (last === first) return `${first}`;
  return last === first + 1 ? `${first}, ${last}` : `${first} to ${last}`;
}

/** The host of some connections, or the number of their hosts. */
export function hostsCell(connections: readonly { readonly host: string }[]): Message {
  const hosts = unique(connections, ({ host }) => host);
  return hosts.length === 1 ? hosts.flatMap(say.host) : say.pluralize(hosts.length, 'host');
}
