import { filterWords, withOptions } from '../../base/text/filter-words.ts';
import { unwrapped } from '../../base/text/no-break.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { MANY_RESOURCES } from '../../output/exchanges/name-lists.ts';
import { nextStepsText } from '../../output/next-steps.ts';
import { wrapText } from '../../output/wrap.ts';
import { apiKeysOf, apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { PrintArguments } from '../arguments/chosen-format.ts';
import { contentFilterWords, filterOptionsOf } from '../arguments/filter-options.ts';
import { createTerminalTheme, terminalWidth } from '../io/terminal.ts';
import type { Run } from '../run/run.ts';
import { suggestedCommand } from '../run/suggested-command.ts';
import { refusalsText } from './refusals.ts';

/** The requests that change configs, and that `timeline` shows. */
const writeApis = apiKeysOf('AlterConfigs', 'IncrementalAlterConfigs');

/** The exchange whose number the suggested `show` command uses. */
export interface ExampleExchange {
  readonly number: number;
  /**
   * False if the exchange may be listed although none of its configs matches `--key` or `--non-default`, for example because it has an
   * error. The suggested `show` must then omit those options, or it would reject the exchange.
   */
  readonly passesConfigFilters: boolean;
}

/** What a numbered list of exchanges has shown. */
export interface ListFacts {
  /** Null if the list has no exchange. */
  readonly example: ExampleExchange | null;
  readonly unansweredCount: number;
  /** Whether every config write in the capture is printed between the exchanges. */
  readonly showsAllWrites: boolean;
  /** Whether the list shows that a config has changed. Null if the format doesn't compare configs. */
  readonly hasChanges: boolean | null;
  /** How many resources were listed with all their configs. */
  readonly listedResources: number;
}

/** A command to suggest. */
interface Hint {
  /** A sentence that says why the command is suggested. */
  readonly remark?: string;
  /** The label of the command, such as `Who changed what`. */
  readonly purpose: string;
  /** The command's arguments, without the captures. */
  readonly words: readonly string[];
}

/**
 * Ends a list with suggestions for the next command. They go to stdout on a terminal, and always with `-f table`, which prints the
 * terminal's view even into a pipe. When another format is piped, they go to stderr.
 */
export async function printClosingHints(list: ListFacts, parsed: PrintArguments, run: Run): Promise<void> {
  const { streams, inputs, redactor, writer } = run;
  const stepOf = ({ purpose, words }: Hint) => ({ purpose, command: suggestedCommand(words, inputs, redactor !== null) });

  if (streams.terminal === null && parsed.format !== 'table') {
    // `show` is worth a line on stderr only if `--api` selects other APIs than the default, because `show` must repeat that `--api` to
    // number the exchanges in the same way.
    const hint = apiWords(parsed.api).length > 0 ? showHint(list, parsed, run) : null;
    if (hint !== null) run.note([`${hint.purpose}: ${unwrapped(stepOf(hint).command)}`]);
    return;
  }

  const hints = [failureHint, keyHint, timelineHint, showHint].flatMap((hintOf) => hintOf(list, parsed, run) ?? []);
  if (hints.length === 0) return;

  const theme = await createTerminalTheme(parsed, streams);
  const width = terminalWidth(streams);
  const remarks = hints.flatMap(({ remark }) => (remark === undefined ? [] : wrapText(remark, width ?? Number.POSITIVE_INFINITY)));
  if (remarks.length > 0) writer.buffer.utf8(`\n${remarks.join('\n')}\n`);
  writer.buffer.utf8(`\n${nextStepsText(hints.map(stepOf), width, theme)}`);
}

/** Says how many of the listed requests got no response, and which servers refused connections. `summary` looks for the causes of both. */
function failureHint({ example, unansweredCount }: ListFacts, { format }: PrintArguments, run: Run): Hint | null {
  // If the list has no exchange and no unanswered config write, `empty-result.ts` reports the refused connections instead.
  if (format === 'line' || (example === null && unansweredCount === 0)) return null;

  const unanswered = unansweredCount === 0 ? null : `${pluralize(unansweredCount, 'request')} got no response.`;
  const failures = [unanswered, refusalsText(run)].filter((text) => text !== null);
  return failures.length === 0 ? null : { remark: failures.join(' '), purpose: 'Causes of failures', words: ['summary'] };
}

/** If `--key` has listed many resources, points to `describe`, which has one row for each value. */
function keyHint({ listedResources }: ListFacts, { key }: PrintArguments, run: Run): Hint | null {
  // A live capture from a network interface leaves no file in which another command could find the same exchanges.
  const isLiveCapture = run.inputs.isInterface;
  if (key === undefined || listedResources < MANY_RESOURCES || isLiveCapture) return null;
  return { purpose: 'Resources by value', words: withOptions(['describe'], filterWords({ key })) };
}

/** Points to `timeline` if the list omits config writes that the capture has, or if it shows changes, whose causes `timeline` gives. */
function timelineHint({ example, showsAllWrites, hasChanges }: ListFacts, _: PrintArguments, run: Run): Hint | null {
  if (example === null || hasChanges === null) return null;

  const hasUnlistedWrites = !showsAllWrites && writeApis.values().some((api) => run.totals?.apis.has(api));
  if (hasUnlistedWrites)
    return { remark: 'The capture has requests that write configs.', purpose: 'Who changed what', words: ['timeline'] };

  const isLiveCapture = run.inputs.isInterface;
  return hasChanges && !isLiveCapture ? { purpose: 'History of the changes', words: ['timeline'] } : null;
}

/** Suggests `show` for a listed exchange. Exchange numbers count only the selected APIs, so `show` needs the list's `--api`. */
function showHint({ example }: ListFacts, parsed: PrintArguments, run: Run): Hint | null {
  const isLiveCapture = run.inputs.isInterface;
  if (example === null || isLiveCapture) return null;

  const options = filterOptionsOf(parsed);
  const { key, nonDefault, ...withoutConfigOptions } = options;
  const filters = contentFilterWords(example.passesConfigFilters ? options : withoutConfigOptions, run.redactor !== null);
  const words = withOptions(['show', String(example.number), ...apiWords(parsed.api)], filters);
  return { purpose: `One exchange in ${filters.length > 0 ? 'detail' : 'full'}`, words };
}

/** The `--api` option that selects these APIs. Empty for the default, which is DescribeConfigs alone. */
function apiWords(apis: PrintArguments['api']): string[] {
  if (apis === 'all') return ['--api', 'all'];
  if (apis === undefined || (apis.size === 1 && apis.has(DESCRIBE_CONFIGS))) return [];
  return ['--api', Array.from(apis, (key) => apiNames.get(key) ?? key).join()];
}
