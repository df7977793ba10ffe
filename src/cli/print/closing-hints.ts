import { filterWords, withOptions } from '../../base/text/filter-words.ts';
import { MANY_RESOURCES } from '../../output/exchanges/name-lists.ts';
import type { UnknownWrites } from '../../output/exchanges/terminal-printer.ts';
import { paint } from '../../output/theme.ts';
import { wrapCommand, wrapText } from '../../output/wrap.ts';
import { apiKeysOf, apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { Parsed } from '../arguments/command.ts';
import type { dissectOptions } from '../arguments/options.ts';
import { createTerminalTheme, terminalWidth } from '../io/terminal.ts';
import type { Run } from '../run/run.ts';
import { suggestedCommand } from '../run/suggested-command.ts';

type PrintArguments = Parsed<typeof dissectOptions>;

/** The requests that change configs, and that `timeline` shows. */
const writeApis = apiKeysOf('AlterConfigs', 'IncrementalAlterConfigs');

/** Points to `timeline` for the writes that were not printed, or else for the causes of the changes that were. */
export async function printTimelineHint(
  view: { showsAllWrites: boolean; hasChanges: boolean },
  parsed: PrintArguments,
  run: Run,
): Promise<void> {
  if (run.streams.terminal === null) return;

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

/** Points to a list of the writes that have no line. `timeline` has such a write only if a later response shows its effect. */
export async function printUnknownWritesHint({ apis, statuses }: UnknownWrites, parsed: PrintArguments, run: Run): Promise<void> {
  if (apis.size === 0) return;
  const words = ['-f', 'line', ...apiWords(apis), ...(statuses.has('complete') ? [] : ['--status', [...statuses].join()])];
  await printHint('Config writes whose values or result are unknown are not shown above. To see them:', words, parsed, run);
}

/**
 * Ends a numbered list with an example `show` command. Exchange numbers count only the selected APIs, so `show` needs the same `--api`. If
 * stdout is not a terminal, the hint goes to stderr, and only if `--api` selects other APIs than the default.
 */
export async function printShowHint(number: number, parsed: PrintArguments, run: Run): Promise<void> {
  const api = apiWords(parsed.api);
  if (run.inputs.isInterface || (run.streams.terminal === null && api.length === 0)) return;
  await printHint('To see one exchange in full:', ['show', String(number), ...api], parsed, run);
}

async function printHint(lead: string, words: readonly string[], parsed: PrintArguments, run: Run): Promise<void> {
  const { streams, inputs, redactor, writer } = run;
  const command = suggestedCommand(words, inputs, redactor !== null);
  if (streams.terminal === null) {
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
