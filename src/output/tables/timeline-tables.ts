import { grouped, type NonEmpty, unique } from '../../base/collections.ts';
import { configText, describedValueText, meaningOf, sourceText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { isStaticChange } from '../../configs/values.ts';
import { editMessage, effectMessage, readBackMessage } from '../../configs/wording.ts';
import type { AccessChangeRow } from '../../contract/access-rows.ts';
import type { ConfigNoteRow } from '../../contract/config-note-row.ts';
import { type Message, messageText, plain } from '../../contract/message.ts';
import type { NotableTopicsRow } from '../../contract/notable-topics-row.ts';
import { resourceText } from '../../contract/resource-text.ts';
import type { CauseMembers, HistoryRow, HistoryValue, TimelineRow, UnseenRow } from '../../contract/rows.ts';
import type { SynonymRow } from '../../contract/synonym-row.ts';
import { accessTable } from './access-tables.ts';
import type { Cells } from './cells.ts';
import { type ConfigHistory, changeOf, configHistories, foldedRows, isInitial } from './config-history.ts';
import { configId, noteTables } from './config-notes.ts';
import { actorText, listedResource, listedText, listerKeeping, listText } from './row-words.ts';
import { SynonymChains } from './synonym-tables.ts';
import type { Cell, Table, TablePrinter } from './table.ts';
import { UnchangedConfigs } from './unchanged-tables.ts';
import { unseenText } from './unseen-lines.ts';
import { deletionText } from './write-tables.ts';

/** A table is laid out in memory, so a longer one is printed in parts. */
const PART_ROWS = 2000;

/** The resources of some rows, as a list. */
type NamesOf = (rows: readonly HistoryRow[]) => string;

/** Each change once, then the configs that didn't change. Without a terminal, each change is one line. `type` is that of `--rows`. */
export function* showTimeline(
  rows: Iterable<TimelineRow | AccessChangeRow | SynonymRow | ConfigNoteRow | NotableTopicsRow | UnseenRow>,
  printer: TablePrinter,
  cells: Cells,
  type?: string,
): Generator<string> {
  const [changes, unseen, values] = [[] as HistoryRow[], [] as UnseenRow[], new UnchangedConfigs()];
  const chains = new SynonymChains();
  const access: AccessChangeRow[] = [];
  const notes: ConfigNoteRow[] = [];
  let list = listerKeeping([]);
  for (const row of rows) {
    if (row.type === 'history') changes.push(row);
    else if (row.type === 'unseen') unseen.push(row);
    else if (row.type === 'value') values.add(row);
    else if (row.type === 'config-note') notes.push(row);
    else if (row.type === 'synonyms') chains.add(row);
    else if (row.type === 'aclChange' || row.type === 'quotaChange') access.push(row);
    else if (row.type === 'notable-topics') list = listerKeeping(row.topics);
  }
  const lines = foldedRows(changes);
  const mayHaveChanged = lines.filter((line) => line.length === 1 || line[0].effect !== 'none').flat();
  const noted = (kind: ConfigNoteRow['kind']) => new Set(notes.filter((note) => note.kind === kind).map(configId));
  const unchanged = [
    ...noteTables(notes, list, cells),
    ...values.tables(mayHaveChanged, noted('replaced'), printer.width === null, list, cells),
    ...chains.tables(noted('caveat'), list, cells),
  ];
  const isEmpty = changes.length + access.length + unchanged.length === 0;
  const nothing = type === undefined ? 'No change found in the configs that were read or written.' : `No rows of type ${type}.`;
  if (isEmpty && unseen.length === 0) yield printer.text(cells.plain(nothing));
  const title = `Config changes, ${cells.times.day()}`;
  const hasClusters = changes.some(({ clusterId }) => clusterId !== changes[0]?.clusterId);
  const listed = (row: HistoryRow) => listedResource(row, hasClusters && row.clusterId ? ` of cluster ${row.clusterId}` : '');
  const namesOf: NamesOf = (some) => list(grouped(some.map(listed), listedText).map(([first]) => first));
  if (printer.width === null) {
    for (let at = 0; at < lines.length; at += PART_ROWS)
      yield printer.print(lineTable(title, lines.slice(at, at + PART_ROWS), namesOf, cells));
  } else if (changes.length > 0) {
    const histories = configHistories(lines.filter(({ length }) => length === 1).flat());
    yield printer.text(cells.heading(title));
    const isNew = ({ steps }: ConfigHistory) => steps.length === 1 && isInitial(steps[0]);
    for (const history of histories) if (!isNew(history)) yield `\n${printer.print(historyTable(history, namesOf, cells))}`;
    if (histories.some(isNew)) yield `\n${printer.print(newTopicTable(histories.filter(isNew), namesOf, cells))}`;
    const folded = lines.filter(({ length }) => length > 1);
    if (folded.length > 0) yield `\n${printer.print(foldedTable(folded, namesOf, cells))}`;
    const requests = histories.flatMap(({ steps }) => steps.flatMap((step) => (isInitial(step) ? [] : [...step.by, ...step.inherited])));
    for (const command of cells.showFirst(requests)) yield `\n${printer.text(command)}`;
  }
  for (let at = 0; at < access.length; at += PART_ROWS)
    yield (at + changes.length > 0 ? '\n' : '') + printer.print(accessTable(access.slice(at, at + PART_ROWS), cells));
  for (const [index, table] of unchanged.entries()) yield (index + changes.length + access.length > 0 ? '\n' : '') + printer.print(table);
  if (unseen.length > 0) yield (isEmpty ? '' : '\n') + unseenText(unseen, isEmpty, printer, cells);
}

function historyTable({ key, resources, steps }: ConfigHistory, namesOf: NamesOf, cells: Cells): Table {
  const valueCells = (state: HistoryValue) => [
    cells[state.value === null ? 'muted' : 'good'](valueText(steps[0], state)),
    cells.muted(meaningOf(key, state.value)),
  ];
  const [first] = steps;
  const { from } = first;
  const origin =
    from.sourceName !== null
      ? sourceText(from.sourceName, from.isDefault)
      : from.value === null && from.isSet === null
        ? 'not in the capture'
        : '';
  const before = isInitial(first) ? [] : [[cells.muted('before'), ...valueCells(from), cells.muted(origin)]];
  const isNumber = [from, ...steps.map(({ to }) => to)].every(({ value }) => value === null || /^-?\d+$/.test(value));
  return {
    title: key,
    note: namesOf(resources),
    columns: [{ heading: '' }, { heading: '', isNumber }, { heading: '' }, { heading: '' }],
    prose: true,
    rows: [...before, ...steps.map((step) => [cells.clock(timeOf(step)), ...valueCells(step.to), reasonCell(step, cells)])],
  };
}

/** The configs that topics were created with, and kept. */
function newTopicTable(histories: readonly ConfigHistory[], namesOf: NamesOf, cells: Cells): Table {
  return {
    title: 'New topics',
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: grouped(histories, ({ resources, steps }) => [steps[0].notBefore, resources.map((row) => [row.resourceName, row.clusterId])]).map(
      (group) => {
        const [{ resources, steps }] = group;
        const configs = group.map(({ key, steps: [{ to }] }) => configText(key, to.value)).join(', ');
        const did = `created ${namesOf(resources)} with ${configs}`;
        const [{ by, deleted }] = steps;
        const texts = [...by.map((cause) => requestText(cause, did, cells)), ...(deleted ? [deletionText(deleted, cells)] : [])];
        return [cells.clock(timeOf(steps[0])), cells.plain(texts.join('; '))];
      },
    ),
  };
}

function requestText(cause: CauseMembers, did: string, cells: Cells): string {
  return `${actorText(cause)} ${did} ${nonBreaking(`(packet ${cells.packetText(cause)})`)}`;
}

function lineTable(title: string, lines: readonly NonEmpty<HistoryRow>[], namesOf: NamesOf, cells: Cells): Table {
  const valueCell = (row: HistoryRow, state: HistoryValue) => {
    const meaning = meaningOf(row.key, state.value);
    return cells.good(valueText(row, state) + (meaning && ` (${meaning})`));
  };
  return {
    title,
    columns: ['time', 'resource', 'key', 'from', 'to', 'by'].map((heading) => ({ heading })),
    rows: lines.map((line) => {
      const [row] = line;
      const isOneValue = line.every(({ key, to }) => key === row.key && to.value === row.to.value);
      return [
        cells.clock(timeOf(row)),
        cells.subject(namesOf(line)),
        cells.plain(keysText(line)),
        isInitial(row) || !isOneValue ? cells.muted('-') : valueCell(row, row.from),
        isOneValue ? valueCell(row, row.to) : cells.muted('-'),
        line.length === 1 ? reasonCell(row, cells) : foldedCell(line, isOneValue ? 'it' : 'them', cells),
      ];
    }),
  };
}

function foldedTable(lines: readonly NonEmpty<HistoryRow>[], namesOf: NamesOf, cells: Cells): Table {
  return {
    title: 'Writes that show no change',
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: lines.map((line) => [cells.clock(timeOf(line[0])), foldedCell(line, `${keysText(line)} of ${namesOf(line)}`, cells)]),
  };
}

function keysText(line: NonEmpty<HistoryRow>): string {
  const keys = unique(line, ({ key }) => key);
  return keys.length > 2 ? `${keys.length} keys` : keys.join(', ');
}

function foldedCell(line: NonEmpty<HistoryRow>, what: string, cells: Cells): Cell {
  const causes = line.flatMap(({ by }) => by);
  const verbs = unique(causes, ({ op }) => (op === 'DELETE' ? 'deleted' : 'set')).join(' or ');
  const count = unique(causes, ({ capture, packet }) => `${packet} ${capture}`).length;
  const repeats = count === 1 ? '' : `, ${count} times until ${cells.times.clock(timeOf(line.at(-1) as HistoryRow))}`;
  const outcome = textOf(effectMessage(changeOf(line[0]))) ?? 'the capture does not show whether any was set';
  const spelling = line.map((row) => textOf(readBackMessage(changeOf(row)))).find(Boolean);
  return cells.muted(
    `${requestText(causes[0] as CauseMembers, `${verbs} ${what}`, cells)}${repeats}; ${outcome}${spelling ? `; ${spelling}` : ''}`,
  );
}

function textOf(words: Message | null): string | null {
  return words && messageText(words);
}

/** The time of the request that made the change or, without one, of the first response or record with the new value. */
function timeOf({ by, inherited, notBefore, notAfter }: HistoryRow): string | null {
  return by.length + inherited.length > 0 ? notBefore : notAfter;
}

/** A null value is withheld, or not in the capture. Without an override, a config may still have a static value. */
function valueText({ isSensitive }: HistoryRow, { value, source, isDefault, isSet }: HistoryValue): string {
  if (value !== null || (isSensitive && source !== null && !isDefault)) return describedValueText(value, isSensitive);
  return isSet === false ? 'default' : '?';
}

function reasonCell(row: HistoryRow, cells: Cells): Cell {
  const { by, inherited, from, to, effect, evidence, broker, notBefore, notAfter } = row;
  const request = (cause: CauseMembers, did: string) => requestText(cause, did, cells);
  const causes = [
    ...by.map((cause) => request(cause, actionText(cause, 'it', row))),
    ...inherited.map((cause) =>
      request(cause, `${actionText(cause, cause.key, row)} on ${resourceText(cause.resourceTypeName, cause.resourceName)}`),
    ),
  ];
  const when = evidence.includes('metadata-log')
    ? 'seen in the metadata log'
    : `between ${cells.times.clock(notBefore)} and ${cells.times.clock(notAfter)}`;
  const showsNewSource =
    effect === 'changed' && to.sourceName !== null && from.source !== to.source && (from.value === to.value || causes.length === 0);
  const text = [
    causes.length > 0 ? listText(causes) : `nobody in this capture, ${when}`,
    by.length > 0 && !evidence.includes('accepted') && 'likely, but no response confirms the request',
    textOf(effectMessage(changeOf(row))),
    textOf(readBackMessage(changeOf(row))),
    row.deleted && deletionText(row.deleted, cells),
    showsNewSource && `now ${sourceText(to.sourceName, to.isDefault)}`,
    broker !== null && `on broker ${broker} only`,
    causes.length === 0 && isStaticChange(row) && "such a value changes with the broker's file and a restart",
  ]
    .filter(Boolean)
    .join('; ');
  return effect === 'none' ? cells.muted(text) : causes.length === 0 || effect === 'not-applied' ? cells.notable(text) : cells.plain(text);
}

function actionText({ apiName, op, value }: CauseMembers, config: string, row: HistoryRow): string {
  if (apiName === 'CreateTopics') return isInitial(row) ? 'created the topic' : 'created the topic again';
  const override = row.effect === 'unknown' ? 'the override, if there was one' : 'the override';
  return messageText(editMessage({ key: row.key, op, value }, plain(op === 'DELETE' && config === 'it' ? override : config)));
}
