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

/** `--topic orders --since +10s` */
export function filterText(filter: Filter, run: Run): string {
  return unwrapped(commandText(withOptions([], shownOptions(filter, run))));
}

/** The first line of filtered output. It counts the hidden problems, so that a short result isn't mistaken for a healthy cluster. */
export function filterHeading(filter: Filter, hidden: HiddenProblems, run: Run): string {
  const heading = `Filter: ${filterText(filter, run)}`;
  const leftOut = hiddenProblemsText(hidden);
  return leftOut === '' ? heading : `${heading} (leaves out ${leftOut})`;
}

/** {@link filterHeading}, as a caution if the filter hides a problem. */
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

/** Says how to find a record if the capture has records, and `--key` is neither a config in the capture nor close to one of Kafka's. */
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
 * The lines for a `--key` that matched no config. The output may still have exchanges, since `--key` also keeps refused requests. A key
 * that Kafka defines is no typing error, so it gets these lines only with `includesKafkaKeys`, and only if the capture has other keys.
 */
export function unmatchedKeyLines(filter: Filter, run: Run, { includesKafkaKeys = false } = {}): string[] {
  const key = filter.unmatchedKey;
  if (key === undefined) return [];

  const hints = filter.misses.flatMap((each) => each.hints());
  if (isKafkaKey(key) && !(includesKafkaKeys && hints.length > 0)) return [];

  const recordHints = recordKeyHints(filter, run);
  const meant = nearest(key, kafkaKeys());
  if (hints.length === 0 && meant !== null) hints.push(`Kafka has a similar key: ${JSON.stringify(meant)}.`);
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

/** Names may contain spaces, so a list that lost its commas in PowerShell can't be told from one name. */
function spaceHints({ clientId, principal, group, resource, topic, key }: Filter['options']): string[] {
  const hasSpaceBetweenWords = (value: string) => /[^ ,] +[^ ,]/.test(value);
  const isRegex = (value: string) => /\/[a-z]*$/.test(value);
  return filterWords({ clientId, principal, group, resource, topic, key })
    .filter(([, value = '']) => hasSpaceBetweenWords(value) && !isRegex(value))
    .map(([option]) => `The value of ${option} was read as one name with spaces. In PowerShell, a list needs quotes: "a,b".`);
}

/** `--resource broker` selects the resources of any type that are named "broker". */
function resourceTypeHints({ resource = '' }: Filter['options']): string[] {
  const [, type] = /(?:^|,)(topic|group|broker|broker-logger|client-metrics)s?(?:,|$)/i.exec(resource) ?? [];
  return type === undefined ? [] : [`Without a colon, the value is a name. For all resources of that type, write --resource "${type}:*".`];
}

/** The line that an empty result must begin with if connections were not decrypted. The closing text then doesn't repeat it. */
export function undecryptedNote(unread: readonly Unread[], run: Run): string[] {
  const lines = undecryptedLines(unread);
  if (lines.length > 0) run.outcome.markReported(['not-kafka']);
  return lines;
}
