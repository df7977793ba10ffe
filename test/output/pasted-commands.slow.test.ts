// A command of Kafka's tools can be pasted from any advice, at any width of the terminal.

import test from 'ava';
import { Chalk } from 'chalk';
import { labelledRow } from '../../src/analysis/queries/shared/findings/finding-rows.ts';
import { rules } from '../../src/analysis/rules/index.ts';
import { codePage, errorDocs } from '../../src/output/explain/code-docs.ts';
import { diagnosticDocs } from '../../src/output/explain/diagnostic-docs.ts';
import { Cells } from '../../src/output/tables/cells.ts';
import { showFindings } from '../../src/output/tables/finding-table.ts';
import { RowTimes } from '../../src/output/tables/row-times.ts';
import { TablePrinter } from '../../src/output/tables/table.ts';
import { createTheme } from '../../src/output/theme.ts';
import { errorNames } from '../../src/protocol/schema/error-codes.ts';
import { analysed } from '../analysis/rules/scene.ts';
import { scenes } from '../analysis/rules/scenes.ts';
import { findingRecordings } from '../helpers/finding-recordings.ts';
import { range } from '../helpers/group-lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { sweep } from '../helpers/sweep.ts';

const WIDTHS = range(61).map((index) => 80 + index);
const theme = createTheme(new Chalk({ level: 0 }));
const cells = new Cells(theme, new RowTimes('utc', { firstTime: null, lastTime: null }), { captures: [], keyLogs: [], isRedacted: false });

const SUBCOMMAND = '(?:abort|list|describe|describe-producers|find-hanging|format)';
const OPTION_WITH_VALUE =
  '--(?:add-config|allow-principal|bootstrap-server|broker|cluster-id|config|delete-config|entity-type|files|group|operation|partition|' +
  'max-transaction-timeout|start-offset|' +
  'allow-host|client|deny-host|deny-principal|resource-pattern-type|time|topic|topic-id|transactional-id|user|user-principal)';
/** Reads a command as a shell would: a word ends only at a space. A parenthesis ends it too. */
const COMMAND = new RegExp(
  `kafka-(?!dissect)[a-z-]+(?= (?:--|format))(?: (?:${OPTION_WITH_VALUE} [^\\s)]+|--[^\\s)]+|${SUBCOMMAND}(?![\\w-])))+`,
  'g',
);
const CONTINUATION = new RegExp(`^(?:--|${SUBCOMMAND}\\b)`);

/** A semicolon separates two commands, as in a shell. */
function commandsIn(text: string): string[] {
  return text.split(/; (?=kafka-)/).flatMap((part) => part.match(COMMAND) ?? []);
}

/** What is wrong with the commands on a screen that shows this text. */
function* faultsOf(text: string, screenAt: (width: number) => string): Generator<string> {
  const commands = commandsIn(text);
  for (const command of commands) if (/[.,:;](?: |$)/.test(command)) yield `punctuation sticks to ${command}`;
  if (commands.length === 0) return;

  for (const width of WIDTHS) {
    const screen = screenAt(width);
    const lines = screen.split('\n').map((line) => line.replace(/^ +(?:Do +)?/, ''));
    const pasted = lines.join('\n').replaceAll(' \\\n', ' ').split('\n');
    for (const command of commands) if (!pasted.includes(command)) yield `${width} columns: no line is ${command}`;

    const continuations = lines.filter((_, index) => lines[index - 1]?.endsWith('\\'));
    for (const line of continuations) if (!CONTINUATION.test(line)) yield `${width} columns: a line begins with a value: ${line}`;
    for (const line of screen.split('\n')) if (line.length > width && /--|kafka-/.test(line)) yield `${width} columns: too long: ${line}`;
  }
}

test("Kafka's commands can be pasted from the advice of all scenes and recordings", async (t) => {
  const faults = new Set<string>();
  const commands = new Set<string>();
  const captures = [...sweep([...scenes.map(({ trigger }) => trigger), ...findingRecordings]), 'test/data/configs/write-denied.pcap.gz'];

  for (const capture of captures) {
    for (const row of (await analysed(capture)).map(labelledRow)) {
      const advice = row.advice ?? '';
      const onlyAdvice = { ...row, see: [], lines: row.lines?.filter(({ label }) => label === 'Do') ?? [] };
      const screenAt = (width: number) => showFindings('', [onlyAdvice], new TablePrinter(width, theme), cells, true);
      for (const fault of faultsOf(advice, screenAt)) faults.add(fault);
      for (const command of commandsIn(advice)) commands.add(command);
    }
  }

  t.log(`${commands.size} different commands`);
  t.deepEqual([...faults], []);
  t.true(commands.size > 0);
});

test("Kafka's commands can be pasted from the pages of explain for all findings, diagnostics and errors", (t) => {
  const pages = [...rules.map(({ docs }) => docs), ...Object.values(diagnosticDocs), ...Array.from(errorNames.keys(), errorDocs)];
  const faults = pages.flatMap((docs) => [...faultsOf(codePage('', docs, null, theme), (width) => codePage('', docs, width, theme))]);
  t.deepEqual([...new Set(faults)], []);
});

test.serial('a Kafka command in the advice has the pseudonyms of --redact', async (t) => {
  const words = ['summary', '--no-color', '--redact=k', 'test/data/configs/write-denied.pcap.gz'];
  const { stdout } = await runInProcess(words, { columns: 140, rows: 50 });
  t.regex(stdout.toString(), /^ +kafka-acls .* --allow-principal User:\S+ --operation AlterConfigs [\\\s]*--topic topic-\w+$/m);
  t.notRegex(stdout.toString(), /invoices|reader/);
});

test.serial('the command that locates a missing group can be pasted', async (t) => {
  const words = ['describe', '--no-color', '--group', 'some-absent-group', 'test/data/progress/not-the-coordinator.pcap.gz'];
  const { stdout, stderr } = await runInProcess(words, { columns: 80, rows: 50 });
  t.regex(`${stdout}${stderr}`, /^ *kafka-consumer-groups .* \\\n *--group some-absent-group$/m);
});
