import type { Model } from '../../analysis/model/model.ts';
import { missingTopicHints } from '../../analysis/scope/missing-topic.ts';
import type { Scope } from '../../analysis/scope/scope.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type { Filter } from '../../filters/filter.ts';
import { wrapAdvice } from '../../output/wrap-advice.ts';
import { fillPlaceholders } from '../../wording/filled-commands.ts';
import { type Message, messageText } from '../../wording/message.ts';
import { hasCommand } from '../../wording/passages.ts';
import { inReadPart } from '../../wording/unread.ts';
import { terminalWidth } from '../io/terminal.ts';
import type { Run } from '../run/run.ts';
import { filterHints, filterText, undecryptedNote } from './filter-notes.ts';

/** On standard error, the lines after the first are indented. */
const NOTE_INDENT = 2;

/** The message for a filter that matched nothing. Empty if something matched. A hint that contains a command is wrapped at `columns`. */
export function noMatchLines(scope: Scope, run: Run, columns = noteColumns(run)): string[] {
  const { filter, model } = scope;
  const { record } = model.capture;
  if (filter === null || !record?.packets || !scope.matchesNothing) return [];

  const isNameMissing = filter.misses.some(({ hasMatched }) => !hasMatched);
  const hints = isNameMissing ? missingNameHints(filter, model, scope.missingGroupHints()) : [];
  return [...nothingMatches(filter, record, run, []), ...hintLines(hints, run, columns)];
}

/** The lines "Nothing matches …", with hints, for a caller that already knows that nothing matched. `asked` is the text for the "…". */
export function nothingMatches(
  filter: Filter,
  record: SummaryRecord,
  run: Run,
  hints: readonly Message[],
  asked = filterText(filter, run),
): string[] {
  const undecrypted = filter.isNetworkOnly ? [] : undecryptedNote(record.unread, run);
  return [
    ...undecrypted,
    `Nothing matches ${asked}${inReadPart(undecrypted.length > 0)}.`,
    ...filterHints(filter, record, run),
    ...hintLines(hints, run),
  ];
}

/** Why the capture may lack the group or the topic that a filter names. */
export function missingNameHints({ options }: Filter, model: Model, groupHints: readonly Message[]): Message[] {
  const asksFor = (kind: 'group' | 'topic') => options[kind] !== undefined || new RegExp(`(^|,)${kind}:`, 'i').test(options.resource ?? '');
  const hints = [...(asksFor('group') ? groupHints : []), ...(asksFor('topic') ? missingTopicHints(model) : [])];
  return hints.map((hint) => fillPlaceholders(hint, { topic: options.topic, group: options.group }));
}

/**
 * Turns hints into redacted lines of text. A hint that contains a command is wrapped here, because a line break in a command needs a
 * backslash, which the caller's wrapping would not add. Any other hint stays one line.
 */
export function hintLines(hints: readonly Message[], run: Run, columns = noteColumns(run)): string[] {
  const textOf = (words: Message) => run.redactor?.message(words) ?? messageText(words);
  return hints.flatMap((hint) => (hasCommand(hint) ? wrapAdvice(hint, columns, textOf) : textOf(hint)));
}

function noteColumns({ streams }: Run): number {
  return (terminalWidth(streams) ?? Number.POSITIVE_INFINITY) - NOTE_INDENT;
}
