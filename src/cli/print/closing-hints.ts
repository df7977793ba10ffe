import { filterWords, withOptions } from '../../base/text/filter-words.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { MANY_RESOURCES } from '../../output/exchanges/name-lists.ts';
import { paint } from '../../output/theme.ts';
import { wrapCommand, wrapText } from '../../output/wrap.ts';
import { apiKeysOf, apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { PrintArguments } from '../arguments/chosen-format.ts';
import { contentFilterWords, filterOptionsOf } from '../arguments/filter-options.ts';
import { createTerminalTheme, terminalWidth } from '../io/terminal.ts';
import type { Run } from '../run/run.ts';
import { suggestedCommand } from '../run/suggested-command.ts';
import { refusalsText } from './refusals.ts';

/** The requests that change configs, and that `timeline` shows. */
const writeApis = apiKeysOf('AlterConfigs', 'IncrementalAlterConfigs');

/** Points to `timeline` for the writes that were not printed, or else for the causes of the changes that were. */
export async function printTimelineHint(
  view: { showsAllWrites: boolean; hasChanges: boolean },
  parsed: PrintArguments,
  run: Run,
): Promise<void> {
  if (!hasHintsInOutput(parsed, run)) return;

  const hasWrites = [...writeApis].some((api) => run.totals?.apis.has(api));
  if (hasWrites && !view.showsAllWrites)
    await printHint('The capture has requests that write configs. To see who changed what:', ['timeline'], parsed, run);
  else if (view.hasChanges && !run.inputs.isInterface)
    await printHint('To see the history of each changed config:', ['timeline'], parsed, run);
}

/** After a long list of the keys that `--key` selects, points to `describe`, which has a row for each value. */
export async function printKeyHint(resourceCount: number, parsed: PrintArguments, run: Run): Promise<void> {
  if (resourceCount < MANY_RESOURCES || run.inputs.isInterface) return;
  const words = withOptions(['describe'], filterWords({ key: parsed.key }));
  await printHint('To see each value once, with the resources that have it:', words, parsed, run);
}

/** Says how many of the listed requests got no response, and which servers refused connections. `summary` looks for the causes of both. */
export async function printFailureHint(unanswered: number, parsed: PrintArguments, run: Run): Promise<void> {
  if (!hasHintsInOutput(parsed, run)) return;

  const failures = [unanswered === 0 ? null : `${pluralize(unanswered, 'request')} got no response.`, refusalsText(run)].filter(
    (text) => text !== null,
  );
  if (failures.length > 0) await printHint(`${failures.join(' ')} To look for the cause:`, ['summary'], parsed, run);
}

/** The exchange that the example of `show` names. */
export interface ExampleExchange {
  readonly number: number;
  /** False if the list may have it for another reason, such as an error. `show` would then reject it with `--key` or `--non-default`. */
  readonly hasSelectedConfig: boolean;
}

/**
 * Ends a numbered list with an example `show` command. Exchange numbers count only the selected APIs, so `show` needs the same `--api`. A
 * hint that would go to stderr is given only if `--api` selects other APIs than the default.
 */
export async function printShowHint(example: ExampleExchange, parsed: PrintArguments, run: Run): Promise<void> {
  const api = apiWords(parsed.api);
  if (run.inputs.isInterface || (!hasHintsInOutput(parsed, run) && api.length === 0)) return;

  const options = filterOptionsOf(parsed);
  const { key, nonDefault, ...withoutConfigOptions } = options;
  const filters = contentFilterWords(example.hasSelectedConfig ? options : withoutConfigOptions, run.redactor !== null);
  const words = withOptions(['show', String(example.number), ...api], filters);
  await printHint(`To see one exchange in ${filters.length > 0 ? 'detail' : 'full'}:`, words, parsed, run);
}

/** `-f table` is a copy of the screen. Scripts may read the other formats, so in a pipe their hints go to stderr. */
function hasHintsInOutput({ format }: PrintArguments, { streams }: Run): boolean {
  return streams.terminal !== null || format === 'table';
}

async function printHint(lead: string, words: readonly string[], parsed: PrintArguments, run: Run): Promise<void> {
  const { streams, inputs, redactor, writer } = run;
  const command = suggestedCommand(words, inputs, redactor !== null);
  if (!hasHintsInOutput(parsed, run)) {
    run.note([[lead, ...wrapCommand(command, Number.POSITIVE_INFINITY)].join(' ')]);
    return;
  }
  const { about } = await createTerminalTheme(parsed, streams);
  const width = terminalWidth(streams) ?? Number.POSITIVE_INFINITY;
  const lines = [...wrapText(lead, width), ...wrapCommand(command, width - 2).map((line) => `  ${line}`)];
  writer.buffer.utf8(`\n${lines.map((line) => `${paint(about, line)}\n`).join('')}`);
}

function apiWords(apis: PrintArguments['api']): string[] {
  if (apis === 'all') return ['--api', 'all'];
  if (apis === undefined || (apis.size === 1 && apis.has(DESCRIBE_CONFIGS))) return [];
  return ['--api', Array.from(apis, (key) => apiNames.get(key) ?? key).join()];
}
