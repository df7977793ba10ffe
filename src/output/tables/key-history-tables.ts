// The tables of `timeline --key`: the values that each key went through.

import { groupByFields, type NonEmpty } from '../../base/collections.ts';
import { configText } from '../../base/text/config-values.ts';
import type { HistoryRow } from '../../contract/rows.ts';
import { isSameValue } from '../../protocol/schema/config-verdicts.ts';
import type { TopicEventRow } from '../../wording/table-rows/topic-event-row.ts';
import type { Cells } from './cells.ts';
import {
  actionText,
  caveatTexts,
  hasNewSource,
  hasSameValue,
  IN_LOG,
  inheritedActionText,
  originText,
  requestText,
  unrequestedText,
  valueText,
} from './change-words.ts';
import {
  configHistories,
  isInitial,
  isOfFirstCreation,
  isUnconfirmed,
  type KeyHistory,
  otherEvents,
  resourceId,
  timeOf,
  withEvents,
} from './config-history.ts';
import { listText, type NamesOf } from './row-words.ts';
import type { Cell, Table } from './table.ts';

/** A table for each key, and then one of the new topics. */
export function* keyHistoryTables(
  changes: readonly HistoryRow[],
  events: readonly TopicEventRow[],
  namesOf: NamesOf,
  cells: Cells,
): Generator<Table> {
  const histories = configHistories(changes, events);
  for (const history of histories) if (!isOnlyInitial(history)) yield historyTable(history, namesOf, cells);
  if (histories.some(isOnlyInitial)) yield newTopicTable(histories.filter(isOnlyInitial), events, namesOf, cells);
}

/** Whether a topic was created with the config, and kept it. */
function isOnlyInitial({ steps, events }: KeyHistory): boolean {
  return steps.length === 1 && isInitial(steps[0]) && !steps[0].conflictingRead && events.every(({ isDeletion }) => isDeletion);
}

function historyTable({ key, resources, steps, events }: KeyHistory, namesOf: NamesOf, cells: Cells): Table {
  const [first] = steps;
  const { from } = first;
  const origin = originText(first, from);
  const equalsDefault = from.isSet && steps.some(({ to }) => to.isDefault && isSameValue(key, to.value, from.value));
  const originCell = cells.muted(equalsDefault ? `${origin}, although the default is the same` : origin);
  const before = isOfFirstCreation(first) ? [] : [[cells.muted('before'), cells.plain(valueText(first, from)), originCell]];

  // The history begins with the first change, or with the deletion that led to it.
  const earlier = events.filter(({ time }) => (time ?? '') < (timeOf(first) ?? ''));
  const shown = events.slice(earlier.at(-1)?.isDeletion ? earlier.length - 1 : earlier.length);
  const rows = withEvents(steps, otherEvents(shown, steps)).map((line) => {
    if ('events' in line) return [cells.clock(line.events[0].time), cells.muted('-'), eventCell(line.events, 'the topic', cells)];
    return [cells.clock(timeOf(line.change)), cells.notable(valueText(line.change, line.change.to)), reasonCell(line.change, cells)];
  });

  return {
    title: key,
    note: namesOf(resources) + (steps.every(({ inherited }) => inherited.length > 0) ? ' (inherited value)' : ''),
    columns: [{ heading: '' }, { heading: '' }, { heading: '' }],
    prose: true,
    rows: [...before, ...rows],
  };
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
    [...byFirstStep.keys()],
    events.filter((event) => topics.has(resourceId(event))),
  );
  return {
    title: 'New topics',
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: lines.map((line) => {
      if ('events' in line) return [cells.clock(line.events[0].time), eventCell(line.events, namesOf(line.events), cells)];
      const step = line.change;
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

function reasonCell(row: HistoryRow, cells: Cells): Cell {
  const requests = [
    ...row.by.map((cause) => requestText(cause, actionText(cause, row), cells)),
    ...row.inherited.map((cause) => requestText(cause, inheritedActionText(cause), cells)),
  ];
  const clauses = [requests.length > 0 ? listText(requests) : unrequestedText(row, cells), ...caveatTexts(row, cells)];
  if (hasNewSource(row)) clauses.push(`${hasSameValue(row) ? 'same value, ' : ''}new source: ${originText(row, row.to)}`);

  const text = clauses.join('; ');
  return requests.length === 0 || isUnconfirmed(row) ? cells.notable(text) : cells.plain(text);
}
