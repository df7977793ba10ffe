import { groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import { configText, configValueText, describedValueText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { isStaticChange, ownSource } from '../../configs/values.ts';
import { conflictMessage, editMessage, effectMessage, MAY_STILL_APPLY, readBackMessage } from '../../configs/wording.ts';
import type { AccessChangeRow } from '../../contract/access-rows.ts';
import type { ConfigNoteRow } from '../../contract/config-note-row.ts';
import type { NotableTopicsRow } from '../../contract/notable-topics-row.ts';
import type { AlterationRow, CauseMembers, HistoryRow, HistoryValue, PacketRef, TimelineRow, UnseenRow } from '../../contract/rows.ts';
import type { SynonymRow } from '../../contract/synonym-row.ts';
import type { TopicEventRow } from '../../contract/topic-event-row.ts';
import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import { NO_OVERRIDE, sourceText } from '../../wording/config-source.ts';
import { literal, type Message, messageText } from '../../wording/message.ts';
import { resourceText } from '../../wording/resources.ts';
import { accessTable } from './access-tables.ts';
import type { Cells } from './cells.ts';
import {
  changeOf,
  configHistories,
  foldedLines,
  type HistoryLine,
  isInitial,
  isOfFirstCreation,
  type KeyHistory,
  otherEvents,
  resourceId,
  timeOf,
  withEvents,
} from './config-history.ts';
import { configId, noteTables } from './config-notes.ts';
import { actorText, listedResource, listedText, listerKeeping, listText, type ResourceLister, type RowSender } from './row-words.ts';
import { SynonymChains } from './synonym-tables.ts';
import type { Cell, Table, TablePrinter } from './table.ts';
import { UnchangedConfigs } from './unchanged-tables.ts';
import { unseenText } from './unseen-lines.ts';
import { refusedWriteTables } from './write-tables.ts';

/** A table is laid out in memory, so a longer one is printed in parts. */
const PART_ROWS = 2000;
/** A reconciler may write the same values to thousands of topics, with one request for each. */
const MAX_FOLDED_LINES = 10;
const IN_LOG = 'seen in the metadata log';

/** The resources of some rows, as a list. */
type NamesOf = (rows: readonly (HistoryRow | TopicEventRow)[]) => string;

type Row = TimelineRow | AlterationRow | AccessChangeRow | SynonymRow | ConfigNoteRow | NotableTopicsRow | TopicEventRow | UnseenRow;

/** The changes of configs, ready to be printed. */
interface ChangeList {
  readonly title: string;
  readonly changes: readonly HistoryRow[];
  readonly events: readonly TopicEventRow[];
  /** The changes in order. Those that are folded share a line. */
  readonly lines: readonly NonEmpty<HistoryRow>[];
  readonly isFolded: (row: HistoryRow) => boolean;
  readonly namesOf: NamesOf;
}

/** Each change once, the refused writes, and the configs that didn't change. In a pipe, each change is one line. `type` is that of `--rows`. */
export function* showTimeline(rows: Iterable<Row>, printer: TablePrinter, cells: Cells, type?: string): Generator<string> {
  const { changes, events, unseen, values, chains, access, notes, refusedWrites, list } = rowsByType(rows);
  const changeList = changeListOf(changes, events, list, cells);
  const mayHaveChanged = changes.filter((row) => !changeList.isFolded(row) || row.effect !== 'none');
  const noted = (kind: ConfigNoteRow['kind']) => new Set(notes.filter((note) => note.kind === kind).map(configId));
  const unchanged = [
    ...noteTables(notes, list, cells),
    ...values.tables(mayHaveChanged, noted('replaced'), printer.width === null, list, cells),
    ...chains.tables(noted('caveat'), list, cells),
  ];
  const isEmpty = changes.length + access.length + unchanged.length === 0;
  const nothing = type === undefined ? 'No change found in the configs that were read or written.' : `No rows of type ${type}.`;
  const saysNoChange = isEmpty && unseen.length === 0;
  if (saysNoChange) yield printer.text(cells.plain(nothing));
  if (printer.width === null) yield* showChangesByTime(changeList, printer, cells);
  else if (changes.length > 0) yield* showChangesByKey(changeList, printer, cells);
  for (let at = 0; at < access.length; at += PART_ROWS)
    yield (at + changes.length > 0 ? '\n' : '') + printer.print(accessTable(access.slice(at, at + PART_ROWS), cells));

  const lastTables = [
    ...refusedWriteTables(refusedWrites, printer.width === null ? PART_ROWS : MAX_FOLDED_LINES, list, cells),
    ...unchanged,
  ];
  const hasTextAbove = saysNoChange || changes.length + access.length > 0;
  for (const [index, table] of lastTables.entries()) yield (index > 0 || hasTextAbove ? '\n' : '') + printer.print(table);
  if (unseen.length > 0) yield (isEmpty && lastTables.length === 0 ? '' : '\n') + unseenText(unseen, isEmpty, printer, cells);
}

function rowsByType(rows: Iterable<Row>) {
  const changes: HistoryRow[] = [];
  const unseen: UnseenRow[] = [];
  const values = new UnchangedConfigs();
  const chains = new SynonymChains();
  const access: AccessChangeRow[] = [];
  const notes: ConfigNoteRow[] = [];
  const events: TopicEventRow[] = [];
  const refusedWrites: AlterationRow[] = [];
  let list = listerKeeping([]);
  for (const row of rows) {
    if (row.type === 'history') changes.push(row);
    else if (row.type === 'topic-event') events.push(row);
    // Without changes, which come first, the clocks don't matter.
    else if (row.type === 'unseen' && (row.reason !== 'clocks' || changes.length > 0)) unseen.push(row);
    else if (row.type === 'value') values.add(row);
    else if (row.type === 'config-note') notes.push(row);
    else if (row.type === 'alteration') refusedWrites.push(row);
    else if (row.type === 'synonyms') chains.add(row);
    else if (row.type === 'aclChange' || row.type === 'quotaChange') access.push(row);
    else if (row.type === 'notable-topics') list = listerKeeping(row.topics);
  }
  return { changes, events, unseen, values, chains, access, notes, refusedWrites, list };
}

function changeListOf(changes: readonly HistoryRow[], events: readonly TopicEventRow[], list: ResourceLister, cells: Cells): ChangeList {
  const folds = new Map(foldedLines(changes).flatMap((line) => line.map((row) => [row, line] as const)));
  const lines = changes.flatMap((row): NonEmpty<HistoryRow>[] => {
    const line = folds.get(row) ?? [row];
    return line[0] === row ? [line] : [];
  });
  const hasClusters = changes.some(({ clusterId }) => clusterId !== changes[0]?.clusterId);
  const listed = (row: HistoryRow | TopicEventRow) =>
    listedResource(row, hasClusters && row.clusterId ? ` of cluster ${row.clusterId}` : '');
  const namesOf: NamesOf = (some) => list(groupByFields(some.map(listed), listedText).map(([first]) => first));
  return { title: `Config changes, ${cells.times.day()}`, changes, events, lines, isFolded: (row) => folds.has(row), namesOf };
}

function* showChangesByTime(changeList: ChangeList, printer: TablePrinter, cells: Cells): Generator<string> {
  const { title, changes, events, lines, isFolded, namesOf } = changeList;
  const all = withEvents(lines, otherEvents(events, changes));
  for (let at = 0; at < all.length; at += PART_ROWS)
    yield printer.print(lineTable(title, all.slice(at, at + PART_ROWS), isFolded, namesOf, cells));
}

/** A table for each key, then the new topics and the writes that show no change. */
function* showChangesByKey(changeList: ChangeList, printer: TablePrinter, cells: Cells): Generator<string> {
  const { title, changes, events, lines, isFolded, namesOf } = changeList;
  const histories = configHistories(
    changes.filter((row) => !isFolded(row)),
    events,
  );
  yield printer.text(cells.heading(title));
  const isNew = ({ steps, events }: KeyHistory) =>
    steps.length === 1 && isInitial(steps[0]) && !steps[0].conflictingRead && events.every(({ isDeletion }) => isDeletion);
  for (const history of histories) if (!isNew(history)) yield `\n${printer.print(historyTable(history, namesOf, cells))}`;
  if (histories.some(isNew)) yield `\n${printer.print(newTopicTable(histories.filter(isNew), events, namesOf, cells))}`;
  const folded = lines.filter(([row]) => isFolded(row));
  if (folded.length > 0) yield `\n${printer.print(foldedTable(folded, namesOf, cells))}`;
  const requests = histories.flatMap(({ steps }) => steps.flatMap((step) => (isInitial(step) ? [] : [...step.by, ...step.inherited])));
  for (const command of cells.showFirst(requests)) yield `\n${printer.text(command)}`;
}

function historyTable({ key, resources, steps, events }: KeyHistory, namesOf: NamesOf, cells: Cells): Table {
  const valueCell = (state: HistoryValue) => cells[state.value === null ? 'muted' : 'good'](valueText(steps[0], state));
  const [first] = steps;
  const { from } = first;
  const origin = originText(first, from);
  const equalsDefault = from.isSet && from.value !== null && steps.some(({ to }) => to.isDefault && to.value === from.value);
  const originCell = cells.muted(equalsDefault ? `${origin}, although the default is the same` : origin);
  const before = isOfFirstCreation(first) ? [] : [[cells.muted('before'), valueCell(from), originCell]];
  // The history begins with the first change, or with the deletion that led to it.
  const earlier = events.filter(({ time }) => (time ?? '') < (timeOf(first) ?? ''));
  const shown = events.slice(earlier.at(-1)?.isDeletion ? earlier.length - 1 : earlier.length);
  const rows = withEvents(
    steps.map((step) => [step]),
    otherEvents(shown, steps),
  ).map((line) => {
    if ('changes' in line) return line.changes.flatMap((step) => [cells.clock(timeOf(step)), valueCell(step.to), reasonCell(step, cells)]);
    return [cells.clock(line.events[0].time), cells.muted('-'), eventCell(line.events, 'the topic', cells)];
  });
  return {
    title: key,
    note: namesOf(resources) + (steps.every(({ inherited }) => inherited.length > 0) ? ' (inherited value)' : ''),
    columns: [{ heading: '' }, { heading: '' }, { heading: '' }],
    prose: true,
    rows: [...before, ...rows],
  };
}

function originText(row: HistoryRow, { source, isDefault, value, isSet }: HistoryValue): string {
  // Without the general key's name, the listener's own key would seem to be set.
  const generalKey = isSet === false && source === ownSource(changeOf(row).resource) && listenerConfig(row.key);
  if (generalKey) return `${generalKey}, ${sourceText({ key: row.key, source, isDefault })}`;
  if (source !== null) return sourceText({ key: row.key, source, isDefault });
  return value === null && isSet === null ? 'not in the capture' : '';
}

/** The configs that topics were created with and kept, and the deletions of these topics. */
function newTopicTable(histories: readonly KeyHistory[], events: readonly TopicEventRow[], namesOf: NamesOf, cells: Cells): Table {
  const creations = groupByFields(histories, ({ resources, steps }) => [
    steps[0].notBefore,
    resources.map((row) => [row.resourceName, row.clusterId]),
  ]);
  const byFirstStep = new Map(creations.map((group) => [group[0].steps[0], group]));
  const topics = new Set(histories.flatMap(({ resources }) => resources.map(resourceId)));
  const lines = withEvents(
    Array.from(byFirstStep.keys(), (step) => [step]),
    events.filter((event) => topics.has(resourceId(event))),
  );
  return {
    title: 'New topics',
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: lines.map((line) => {
      if ('events' in line) return [cells.clock(line.events[0].time), eventCell(line.events, namesOf(line.events), cells)];
      const [step] = line.changes;
      const group = byFirstStep.get(step) as NonEmpty<KeyHistory>;
      const configs = group.map(({ key, steps: [{ to }] }) => configText(key, to.value)).join(', ');
      const [cause] = step.by;
      const names = namesOf(group[0].resources);
      const text = cause ? requestText(cause, `created ${names} with ${configs}`, cells) : `${names} created with ${configs}, ${IN_LOG}`;
      return [cells.clock(timeOf(step)), cells.plain(text)];
    }),
  };
}

function eventCell([{ isDeletion, by, ...packet }, ...others]: NonEmpty<TopicEventRow>, topics: string, cells: Cells): Cell {
  const did = isDeletion ? `deleted ${topics}` : `created ${topics} again`;
  if (by !== null) return cells.notable(requestText({ ...by, ...packet }, did, cells));
  return cells.notable(`${topics} ${others.length > 0 ? 'were' : 'was'} ${isDeletion ? 'deleted' : 'created again'}, ${IN_LOG}`);
}

function requestText(cause: RowSender & PacketRef, did: string, cells: Cells): string {
  return `${actorText(cause)} ${did} ${nonBreaking(`(packet ${cells.packetText(cause)})`)}`;
}

function lineTable(
  title: string,
  lines: readonly HistoryLine[],
  isFolded: (row: HistoryRow) => boolean,
  namesOf: NamesOf,
  cells: Cells,
): Table {
  const valueCell = (row: HistoryRow, state: HistoryValue) => cells.good(valueText(row, state));
  return {
    title,
    columns: ['time', 'resource', 'key', 'from', 'to', 'by'].map((heading) => ({ heading })),
    rows: lines.map((each) => {
      if ('events' in each) {
        const [event] = each.events;
        const none = cells.muted('-');
        const topics = each.events.length > 1 ? 'the topics' : 'the topic';
        return [cells.clock(event.time), cells.subject(namesOf(each.events)), none, none, none, eventCell(each.events, topics, cells)];
      }
      const line = each.changes;
      const [row] = line;
      const isOneValue = line.every(({ key, to }) => key === row.key && to.value === row.to.value);
      return [
        cells.clock(timeOf(row)),
        cells.subject(namesOf(line)),
        cells.plain(keysText(line)),
        isOfFirstCreation(row) || !isOneValue ? cells.muted('-') : valueCell(row, row.from),
        isOneValue ? valueCell(row, row.to) : cells.muted('-'),
        isFolded(row) ? foldedCell(line, `${verbsText(line)} ${isOneValue ? 'it' : 'them'}`, cells) : reasonCell(row, cells),
      ];
    }),
  };
}

function foldedTable(lines: readonly NonEmpty<HistoryRow>[], namesOf: NamesOf, cells: Cells): Table {
  const editsText = (line: NonEmpty<HistoryRow>) =>
    groupByFields(line, verbOf)
      .map((alike) => `${verbOf(alike[0])} ${keysText(alike)}`)
      .join(' and ');
  const more = lines.length - MAX_FOLDED_LINES;
  return {
    title: 'Written keys that show no change',
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: lines
      .slice(0, MAX_FOLDED_LINES)
      .map((line) => [cells.clock(timeOf(line[0])), foldedCell(line, `${editsText(line)} of ${namesOf(line)}`, cells)]),
    footers: more > 0 ? [cells.muted(`and ${more} more, which --topic or a pipe shows`)] : [],
  };
}

function verbOf({ by }: HistoryRow): string {
  return by[0]?.op === 'DELETE' ? 'deleted' : 'set';
}

function verbsText(line: NonEmpty<HistoryRow>): string {
  return unique(line, verbOf).join(' or ');
}

function keysText(line: NonEmpty<HistoryRow>): string {
  const keys = unique(line, ({ key }) => key);
  return keys.length > 2 ? `${keys.length} keys` : keys.join(', ');
}

function foldedCell(line: NonEmpty<HistoryRow>, did: string, cells: Cells): Cell {
  const causes = line.flatMap(({ by }) => by);
  const count = unique(causes, ({ capture, packet }) => `${packet} ${capture}`).length;
  const repeats = count === 1 ? '' : `, ${count} times until ${cells.times.clock(timeOf(line.at(-1) as HistoryRow))}`;
  const outcome =
    textOf(effectMessage(changeOf(line[0]), unique(line, ({ key }) => key).length)) ?? 'the capture does not show whether any was set';
  const spelling = line.map((row) => textOf(readBackMessage(changeOf(row)))).find(Boolean);
  return cells.muted(`${requestText(causes[0] as CauseMembers, did, cells)}${repeats}; ${outcome}${spelling ? `; ${spelling}` : ''}`);
}

function textOf(words: Message | null): string | null {
  return words && messageText(words);
}

/** A null value is withheld, or not in the capture. Without an override, a config may still have a static value. */
function valueText({ key, isSensitive }: HistoryRow, { value, source, isDefault, isSet }: HistoryValue): string {
  if (value !== null || (isSensitive && source !== null && !isDefault)) return configValueText(key, describedValueText(value, isSensitive));
  return isSet === false ? NO_OVERRIDE : '?';
}

function reasonCell(row: HistoryRow, cells: Cells): Cell {
  const { by, inherited, effect, conflictingRead } = row;
  const text = reasonText(row, cells);
  if (effect === 'none') return cells.muted(text);

  const hasRequest = by.length > 0 || inherited.length > 0;
  if (!hasRequest || effect === 'not-applied' || conflictingRead) return cells.notable(text);
  return cells.plain(text);
}

function reasonText(row: HistoryRow, cells: Cells): string {
  const { by, evidence, broker, conflictingRead } = row;
  const change = changeOf(row);
  const clauses: (string | null)[] = [causesText(row, cells)];

  if (by.length > 0 && !evidence.includes('accepted')) clauses.push('likely, but no response confirms the request');
  clauses.push(textOf(effectMessage(change)), textOf(readBackMessage(change)));

  if (conflictingRead) {
    const conflict = messageText(conflictMessage(change, conflictingRead));
    clauses.push(`not confirmed: the response at ${cells.times.clock(conflictingRead.time)} ${conflict}`, MAY_STILL_APPLY);
  } else {
    clauses.push(newSourceText(row));
  }

  if (broker !== null) clauses.push(`on broker ${broker} only`);
  return clauses.filter(Boolean).join('; ');
}

/** The requests to the resource itself, and then those to resources that it inherits from. */
function causesText(row: HistoryRow, cells: Cells): string {
  const requests = row.by.map((cause) => requestText(cause, actionText(cause, 'it', row), cells));
  for (const cause of row.inherited) {
    const action = `${actionText(cause, cause.key, row)} on ${resourceText(cause.resourceTypeName, cause.resourceName)}`;
    requests.push(requestText(cause, action, cells));
  }
  return requests.length > 0 ? listText(requests) : unrequestedText(row, cells);
}

/** Names the new source of a value, unless a request that set the value already implies it. */
function newSourceText(row: HistoryRow): string | null {
  const { by, inherited, from, to, effect } = row;
  if (effect !== 'changed' || to.sourceName === null || from.source === to.source) return null;

  const isSetByRequest = from.value !== to.value && [...by, ...inherited].some((cause) => !isRemoval(cause));
  if (isSetByRequest) return null;

  const isSameValue = to.value !== null && from.value === to.value;
  return `${isSameValue ? 'same value, ' : ''}new source: ${originText(row, to)}`;
}

/** What is known of a change whose request is not in the capture. */
function unrequestedText(row: HistoryRow, cells: Cells): string {
  const between = `between ${cells.times.clock(row.notBefore)} and ${cells.times.clock(row.notAfter)}`;
  if (isStaticChange(row)) return `changed ${between}; such a value changes with the broker's file and a restart`;
  const when = row.evidence.includes('metadata-log') ? IN_LOG : between;
  if (row.isOfNewTopic) return `the topic was created${isOfFirstCreation(row) ? '' : ' again'}, ${when}`;
  return `changed by a request that is not in the capture or was not decoded, ${when}`;
}

function isRemoval({ op, value }: CauseMembers): boolean {
  return op === 'DELETE' || (op === 'REPLACE_ALL' && value === null);
}

function actionText(cause: CauseMembers, config: string, row: HistoryRow): string {
  const { apiName, op, value } = cause;
  if (apiName === 'CreateTopics') return isOfFirstCreation(row) ? 'created the topic' : 'created the topic again';
  const override = row.effect === 'unknown' ? 'the override, if there was one' : 'the override';
  return messageText(editMessage({ key: row.key, op, value }, literal(isRemoval(cause) && config === 'it' ? override : config)));
}
