import { commandText } from '../../base/text/shell.ts';
import { safeText } from '../../output/safe-text.ts';
import { paint } from '../../output/theme.ts';
import { wrapCommand } from '../../output/wrap.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { Parsed } from '../arguments/command.ts';
import type { dissectOptions } from '../arguments/options.ts';
import { createTerminalTheme, terminalWidth } from '../io/terminal.ts';
import type { Run } from '../run/run.ts';

type PrintArguments = Parsed<typeof dissectOptions>;

/** With more captures than this, the suggested command has the placeholder CAPTURE instead of their names. */
const MAX_NAMED_CAPTURES = 3;

/**
 * Ends a numbered list with an example `show` command. Exchange numbers count only the selected APIs, so `show` needs the same `--api`. If
 * stdout is not a terminal, the hint goes to stderr, and only if `--api` selects other APIs than the default.
 */
export async function printShowHint(number: number, parsed: PrintArguments, run: Run): Promise<void> {
  const { streams, inputs, writer } = run;
  const api = apiWords(parsed.api);
  if (inputs.isInterface || (streams.terminal === null && api.length === 0)) return;
  const isNamed = inputs.canReadAgain && inputs.captureWords.length <= MAX_NAMED_CAPTURES;
  const captures = isNamed ? inputs.words : [...inputs.keyLogs.flatMap((name) => ['--keylog', name]), 'CAPTURE'];
  const command = safeText(
    commandText(['kafka-dissect', 'show', String(number), ...api, ...(run.redactor ? ['--redact'] : []), ...captures]),
  );
  const lead = 'To see one exchange in full:';
  if (streams.terminal === null) {
    run.note([[lead, ...wrapCommand(command, Number.POSITIVE_INFINITY)].join(' ')]);
    return;
  }
  const { about } = await createTerminalTheme(parsed, streams);
  const commandLines = wrapCommand(command, (terminalWidth(streams) ?? Number.POSITIVE_INFINITY) - 2).map((line) => `  ${line}`);
  writer.buffer.utf8(`\n${[lead, ...commandLines].map((line) => `${paint(about, line)}\n`).join('')}`);
}

function apiWords(apis: PrintArguments['api']): string[] {
  if (apis === 'all') return ['--api', 'all'];
  if (apis === undefined || (apis.size === 1 && apis.has(DESCRIBE_CONFIGS))) return [];
  return ['--api', Array.from(apis, (key) => apiNames.get(key) ?? key).join()];
}
