import { filterWords, type OptionWords, withOptions, withPlaceholders } from '../../base/text/filter-words.ts';
import { nearest } from '../../base/text/nearest.ts';
import { unwrapped } from '../../base/text/no-break.ts';
import type { Unread } from '../../contract/unread.ts';
import type { Filter } from '../../filters/filter.ts';
import { parseTexts } from '../../filters/pattern.ts';
import { commandText } from '../../output/shell.ts';
import type { Cells } from '../../output/tables/cells.ts';
import { type IsoTimeSpan, RowTimes } from '../../output/tables/row-times.ts';
import type { Cell } from '../../output/tables/table.ts';
import { recordApis } from '../../protocol/schema/api-keys.ts';
import { brokerKeyNames, otherKeyNames } from '../../protocol/schema/generated/key-names.ts';
import { undecryptedLines } from '../../wording/unread.ts';
import { type HiddenProblems, hiddenProblemsText } from '../../wording/verdict.ts';
import type { Run } from '../run/run.ts';

/** The filter's options for display. With `--redact`, names become placeholders such as TOPIC. */
export function shownOptions(filter: Filter | null, { redactor }: Run): OptionWords[] {
  const options = filterWords(filter?.options ?? {});
  return redactor === null ? options : withPlaceholders(options);
}

/** The filter as command-line text, such as `--topic orders --since +10s`. */
export function filterText(filter: Filter, run: Run): string {
  return unwrapped(commandText(withOptions([], shownOptions(filter, run))));
}

/** The first line of filtered output. It counts the hidden problems, so that a short result isn't mistaken for a healthy cluster. */
export function filterHeading(filter: Filter, hidden: HiddenProblems, run: Run): string {
  const heading = `Filter: ${filterText(filter, run)}`;
  const leftOut = hiddenProblemsText(hidden);
  return leftOut === '' ? heading : `${heading} (leaves out ${leftOut})`;
}

/** The line of {@link filterHeading} as a table cell, which is highlighted if the filter hides a problem. */
export function filterCell(filter: Filter, hidden: HiddenProblems, run: Run, cells: Cells): Cell {
  const text = filterHeading(filter, hidden, run);
  return hidden.proven + hidden.possible > 0 ? cells.notable(text) : cells.plain(text);
}

/** Hints for correcting a filter that matched nothing: the capture's time range, and the most similar names. */
export function filterHints(filter: Filter, span: IsoTimeSpan, run: Run): string[] {
  const times = new RowTimes(filter.options.localTime ? 'local' : 'utc', span);
  const covered = span.lastTime === null && span.firstTime !== null ? `begins at ${times.beginning()}` : `covers ${times.span()}`;
  return [
    ...(filter.window === null ? [] : [`The capture ${covered}.`]),
    ...spaceHints(filter.options),
    ...resourceTypeHints(filter.options),
    ...(run.redactor ? [] : filter.misses.flatMap((each) => each.hints())),
    ...recordKeyHints(filter, run),
  ];
}

/**
 * Says how to find a record by its key, for a user who may have taken `--key` for that. This is assumed if the capture has records, and the
 * value matches no config in the capture and resembles none that Kafka defines.
 */
function recordKeyHints(filter: Filter, run: Run): string[] {
  const key = filter.unmatchedKey;
  const hasRecords = recordApis.values().some((api) => run.totals?.apis.has(api));
  if (key === undefined || !hasRecords || resemblesConfig(key)) return [];

  const needsNoQuotes = /^\w[\w.:@-]*$/.test(key);
  return [
    '--key selects configs, not records. To find a record by its key:',
    `kafka-dissect --rows record --show-records CAPTURE | grep ${needsNoQuotes ? key : 'KEY'}`,
  ];
}

/**
 * The note for a `--key` that matched no config. The output may still have exchanges, since `--key` also keeps refused requests.
 *
 * A key that Kafka defines is no typing error, so by default it gets no note. With `includesKafkaKeys`, it gets the note if the capture has
 * other names to suggest.
 */
export function unmatchedKeyLines(filter: Filter, run: Run, { includesKafkaKeys = false } = {}): string[] {
  const key = filter.unmatchedKey;
  if (key === undefined) return [];

  const hints = filter.misses.flatMap((each) => each.hints());
  if (isKafkaKey(key) && !(includesKafkaKeys && hints.length > 0)) return [];

  const recordHints = recordKeyHints(filter, run);
  const similarKey = nearest(key, kafkaKeys());
  if (hints.length === 0 && similarKey !== null) hints.push(`Kafka has a similar key: ${JSON.stringify(similarKey)}.`);
  if (hints.length === 0) return recordHints;
  return [`No config matches ${filterText(filter, run)}.`, ...(run.redactor ? [] : hints), ...recordHints];
}

function resemblesConfig(key: string): boolean {
  return isKafkaKey(key) || nearest(key, kafkaKeys()) !== null;
}

function isKafkaKey(pattern: string): boolean {
  return kafkaKeys().some(parseTexts('--key', pattern));
}

function kafkaKeys(): string[] {
  return `${brokerKeyNames}${otherKeyNames}`.split('\n');
}

/** Warns of a value with spaces. PowerShell may pass an unquoted `a,b` as `a b`, which is read as one name, since names may have spaces. */
function spaceHints({ clientId, principal, group, resource, topic, key }: Filter['options']): string[] {
  const hasSpaceBetweenWords = (value: string) => /[^ ,] +[^ ,]/.test(value);
  const isRegex = (value: string) => /\/[a-z]*$/.test(value);
  return filterWords({ clientId, principal, group, resource, topic, key })
    .filter(([, value = '']) => hasSpaceBetweenWords(value) && !isRegex(value))
    .map(([option]) => `The value of ${option} was read as one name with spaces. In PowerShell, a list needs quotes: "a,b".`);
}

/** Warns of a resource type without a colon: `--resource broker` selects the resources that are named "broker", not all brokers. */
function resourceTypeHints({ resource = '' }: Filter['options']): string[] {
  const [, type] = /(?:^|,)(topic|group|broker|broker-logger|client-metrics)s?(?:,|$)/i.exec(resource) ?? [];
  return type === undefined ? [] : [`Without a colon, the value is a name. For all resources of that type, write --resource "${type}:*".`];
}

/** The lines that begin an empty result if connections were not decrypted. Marks them as reported, so that they are printed only once. */
export function undecryptedNote(unread: readonly Unread[], run: Run): string[] {
  const lines = undecryptedLines(unread);
  if (lines.length > 0) run.outcome.markReported(['not-kafka']);
  return lines;
}
