// The words for an entry of `timeline`: who sent the write, and a line for each thing that it did.

import { groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import { configText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { followsAncestorLogger } from '../../configs/levels/change.ts';
import { loggersText } from '../../configs/levels/loggers.ts';
import { effectMessage, readBackMessage } from '../../configs/wording/changes.ts';
import { inheritorsMessage } from '../../configs/wording/inheritors.ts';
import type { AccessChangeRow } from '../../contract/access-rows.ts';
import type { AlterationRow, HistoryRow } from '../../contract/rows.ts';
import { periodText } from '../../wording/change-time.ts';
import { literal, messageText } from '../../wording/message.ts';
import { resourceText, resourceTypeName } from '../../wording/resources.ts';
import type { TopicEventRow } from '../../wording/table-rows/topic-event-row.ts';
import { accessText } from './access-words.ts';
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
import { changeOf, isInitial, isOfFirstCreation, resourceId } from './config-history.ts';
import { type NamesOf, senderText } from './row-words.ts';
import type { Cell, StatementLine } from './table.ts';
import { blindDeletions, type EntryRow, isHistory, isInherited, outcomeOf, type TimelineEntry } from './timeline-entries.ts';
import { attemptText, brokerMessageText } from './write-tables.ts';

/** A write that left more keys than this unchanged has them counted. */
const MAX_NAMED_KEYS = 2;

export type EntryLine = Omit<StatementLine, 'depth'>;

export interface LineOptions {
  readonly namesOf: NamesOf;
  /** For grep: each changed resource gets a line of its own, which names what was done. Otherwise, equal changes share a line. */
  readonly isOneLinePerChange: boolean;
  /** Keys that show no change are listed, however many there are. */
  readonly listsAllKeys: boolean;
  readonly hasClusters: boolean;
}

/** Words the entries of one timeline. */
export class EntryLines {
  readonly #options: LineOptions;
  readonly #cells: Cells;
  #hasCounted = false;

  constructor(options: LineOptions, cells: Cells) {
    this.#options = options;
    this.#cells = cells;
  }

  /** Whether a line so far has counted inheriting resources, keys or repeats instead of listing them. */
  get hasCounted(): boolean {
    return this.#hasCounted;
  }

  /** Who sent the write and in which packet, or what is known instead. */
  author({ request, rows, count, lastTime }: TimelineEntry): Cell[] {
    const cells = this.#cells;
    if (request === null) return [cells.notable(missingRequestText(rows, cells))];

    const author = [cells.plain(senderText(request)), cells.muted(nonBreaking(`packet ${cells.packetText(request)}`))];
    if (count === 1) return author;

    this.#hasCounted = true;
    return [...author, cells.plain(`${pluralize(count, 'request')} until ${cells.times.clock(lastTime)}`)];
  }

  /** The changes come first, then the refusals, and last what shows no change. */
  lines({ rows, inheritors }: TimelineEntry): EntryLine[] {
    const history = rows.filter(isHistory);
    const blind = this.#options.listsAllKeys ? new Set<HistoryRow>() : blindDeletions(history);
    const effective = history.filter((row) => outcomeOf(row) === 'change' && !blind.has(row));
    const isOfCreation = (row: HistoryRow) => isInitial(row) && !row.conflictingRead;
    const changes = effective.filter((row) => !isOfCreation(row));
    const ordered = [...changes.filter((row) => !isInherited(row)), ...changes.filter(isInherited)];

    return [
      ...this.#eventLines(rows.filter((row) => row.type === 'topic-event')),
      ...this.#creationLines(effective.filter(isOfCreation)),
      ...this.#changeLines(ordered, inheritors),
      ...this.#accessLines(rows.filter((row) => row.type === 'aclChange' || row.type === 'quotaChange')),
      ...this.#attemptLines(rows.filter((row) => row.type === 'alteration')),
      ...this.#unchangedLines([...blind]),
      ...this.#unchangedLines(history.filter((row) => outcomeOf(row) === 'reload')),
      ...this.#unchangedLines(history.filter((row) => outcomeOf(row) === 'none')),
    ];
  }

  #eventLines(events: readonly TopicEventRow[]): EntryLine[] {
    return groupByFields(events, (event) => [this.#lineOf(event), event.isDeletion]).map((alike) => ({
      subject: [this.#subject(alike)],
      clauses: [this.#cells.notable(alike[0].isDeletion ? 'deleted' : 'created again')],
    }));
  }

  #creationLines(rows: readonly HistoryRow[]): EntryLine[] {
    const configsOf = (ofTopic: readonly HistoryRow[]) => ofTopic.map(({ key, to }) => configText(key, to.value)).join(', ');
    const caveatsOf = (ofTopic: readonly HistoryRow[]) => [...new Set(ofTopic.flatMap((row) => caveatTexts(row, this.#cells)))];
    const topics = groupByFields(rows, resourceId);

    return groupByFields(topics, (ofTopic) => [this.#lineOf(ofTopic[0]), configsOf(ofTopic), caveatsOf(ofTopic)]).map((alike) => ({
      subject: [this.#subject(alike.flat())],
      clauses: [this.#cells.plain(`created with ${configsOf(alike[0])}`), ...caveatsOf(alike[0]).map((text) => this.#cells.notable(text))],
    }));
  }

  #changeLines(rows: readonly HistoryRow[], inheritors: TimelineEntry['inheritors']): EntryLine[] {
    const worded = rows.map((row) => ({ row, clauses: [...this.#changeClauses(row), ...this.#inheritorClauses(inheritors.get(row))] }));
    const groups = groupByFields(worded, ({ row, clauses }) => {
      const isFollower = followsAncestorLogger(changeOf(row)) && !this.#options.listsAllKeys;
      return [isFollower ? resourceId(row) : [this.#lineOf(row), row.key], clauses.map(({ text }) => text)];
    });

    return groups.map((alike) => {
      const keys = unique(alike, ({ row }) => row.key);
      this.#hasCounted ||= keys.length > 1;
      const key = this.#cells.plain(keys.length > 1 ? loggersText(keys) : alike[0].row.key);
      // The space makes the gap between the resource and the key as wide as that before the values.
      const { text, style } = this.#subject(alike.map(({ row }) => row));
      return { subject: [{ text: `${text} `, style }, key], clauses: alike[0].clauses };
    });
  }

  #changeClauses(row: HistoryRow): Cell[] {
    const cells = this.#cells;
    const [cause] = row.by;
    // The entry names the author of the first request.
    const otherCauses = row.inherited.slice(cause ? 0 : 1);
    const [inheritedCause] = cause ? [] : row.inherited;

    const actions = otherCauses.map((other) => `also ${requestText(other, inheritedActionText(other), cells)}`);
    if (inheritedCause) actions.unshift(`inherited: ${inheritedActionText(inheritedCause)}`);
    // Below its author, the new value says all about a plain SET.
    const isImplied = cause?.op === 'SET' && cause.apiName !== 'CreateTopics' && !this.#options.isOneLinePerChange;
    if (cause && !isImplied) actions.unshift(actionText(cause, row));

    return [
      cells.notable(valuesText(row)),
      ...actions.map((text) => cells.muted(text)),
      ...caveatTexts(row, cells).map((text) => cells.notable(text)),
    ];
  }

  #inheritorClauses(inheritors: readonly HistoryRow[] | undefined): Cell[] {
    if (inheritors === undefined) return [];

    this.#hasCounted = true;
    const words = inheritorsMessage(inheritors.map(changeOf), ({ type, name }) => literal(resourceText(resourceTypeName(type), name)));
    return [this.#cells.plain(messageText(words))];
  }

  #accessLines(rows: readonly AccessChangeRow[]): EntryLine[] {
    const cells = this.#cells;
    const textOf = (row: AccessChangeRow) =>
      accessText(row) + (this.#options.hasClusters && row.clusterId ? ` in cluster ${row.clusterId}` : '');

    return groupByFields(rows, (row) => [textOf(row), row.effect]).map(([row]) => ({
      subject: [row.effect === 'none' ? cells.muted(`${textOf(row)}; nothing changed`) : cells.notable(textOf(row))],
      clauses: [],
    }));
  }

  #attemptLines(rows: readonly AlterationRow[]): EntryLine[] {
    const cells = this.#cells;
    return groupByFields(rows, (row) => [attemptText(row), row.errorCode, row.validateOnly]).map((alike) => {
      const [row] = alike;
      const subject = [this.#subject(alike)];
      if (row.errorCode === 0) return { subject, clauses: [cells.muted(attemptText(row)), cells.muted('only a validation, which passed')] };

      const result = `${row.validateOnly ? 'only a validation, which failed' : 'refused'} with ${row.errorName}`;
      const explanation = brokerMessageText(alike);
      return { subject, clauses: [cells.plain(attemptText(row)), cells.bad(result), ...(explanation ? [cells.plain(explanation)] : [])] };
    });
  }

  /** For keys that show no change. Resources share a line if the same keys were written to each. */
  #unchangedLines(rows: readonly HistoryRow[]): EntryLine[] {
    const resources = groupByFields(rows, resourceId).map((ofResource) => groupByFields(ofResource, editText).map(([first]) => first));

    return groupByFields(resources, (edits) => edits.map(editText)).map((alike) => {
      const edits = alike[0] as NonEmpty<HistoryRow>;
      const effect = effectMessage(changeOf(edits[0]), edits.length) ?? literal('the capture does not show whether any was set');
      const spelling = edits.map((row) => readBackMessage(changeOf(row))).find(Boolean);
      const texts = [this.#editsText(edits), messageText(effect), ...(spelling ? [messageText(spelling)] : [])];

      const isReload = outcomeOf(edits[0]) === 'reload';
      return { subject: [this.#subject(alike.flat())], clauses: texts.map((text) => this.#cells[isReload ? 'plain' : 'muted'](text)) };
    });
  }

  /** `set retention.ms=9 and deleted 25 keys` */
  #editsText(rows: readonly HistoryRow[]): string {
    const texts = groupByFields(rows, verbOf).map((alike) => {
      const isCounted = alike.length > MAX_NAMED_KEYS && !this.#options.listsAllKeys;
      this.#hasCounted ||= isCounted;
      return `${verbOf(alike[0])} ${isCounted ? pluralize(alike.length, 'key') : alike.map(editText).join(', ')}`;
    });
    return texts.join(' and ');
  }

  #subject(rows: Parameters<NamesOf>[0]): Cell {
    return this.#cells.subject(this.#options.namesOf(rows));
  }

  /** Equal for rows whose resources may share a line. */
  #lineOf(row: HistoryRow | TopicEventRow): string | null {
    return this.#options.isOneLinePerChange ? resourceId(row) : null;
  }
}

/** `2000000 (1.9 MiB) → 1048588 (1 MiB, Kafka's default)` */
function valuesText(row: HistoryRow): string {
  const { from, to } = row;
  const newValue = valueText(row, to, hasNewSource(row) ? originText(row, to) : '');
  if (isOfFirstCreation(row)) return newValue;

  // Without the old source, such a change would seem to be none.
  return `${valueText(row, from, hasNewSource(row) && hasSameValue(row) ? originText(row, from) : '')} → ${newValue}`;
}

/** The rows were first seen in the same second. The earliest of their `notBefore` holds for all. */
function missingRequestText(rows: NonEmpty<EntryRow>, cells: Cells): string {
  const [first] = rows;
  if (first.type === 'topic-event' || first.type === 'alteration') return `the request is not in the capture; ${IN_LOG}`;

  const [notBefore = null] = rows.flatMap((row) => ('notBefore' in row ? (row.notBefore ?? []) : [])).sort();
  if (first.type === 'history') return unrequestedText({ ...first, notBefore }, cells);
  return `changed by a request that is not in the capture, ${periodText(cells.times.clock(notBefore), cells.times.clock(first.notAfter))}`;
}

function verbOf({ by: [cause], to }: HistoryRow): string {
  if (cause?.op === 'APPEND') return 'appended to';
  if (cause?.op === 'SUBTRACT') return 'subtracted from';
  return cause?.op === 'DELETE' || to.isSet === false ? 'deleted' : 'set';
}

/** The key, and for one that was set, the value that it has. */
function editText(row: HistoryRow): string {
  return verbOf(row) === 'deleted' || row.to.value === null ? row.key : configText(row.key, row.to.value);
}
