import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import type { Streams } from '../../src/cli/io/streams.ts';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { columnsOf } from '../../src/output/text.ts';
import { UNSAFE } from '../fuzz/judge.ts';
import { firstMistake } from '../helpers/record-schema.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { parseLines } from '../released/command-lines.ts';
import { type Case, type Command, type Dissect, readCases } from './cases.ts';
import { type ExpectedExchange, exchangeMismatches, textMismatches } from './mismatches.ts';

const TERMINAL = { columns: 100, rows: 50 };
const MAX_REPORT_LINES = 120;

for (const known of readCases()) {
  test.serial(`known answers: ${known.name}`, async (t) => {
    if (known.dissect !== undefined) await checkExchanges(t, known, known.dissect);
    for (const command of known.commands ?? []) await checkCommand(t, known, command);
    if (known.page !== undefined) await checkPage(t, known, known.page);
  });
}

/** The output has no paths of captures, since their names often give the answer away. */
async function run({ folder, captures }: Case, args: readonly string[], terminal: Streams['terminal'] = null) {
  const paths = captures.map((name) => join(folder, name));
  const { code, stdout, stderr } = await runInProcess([...args, ...paths], terminal);
  const textOf = (bytes: Buffer) =>
    paths.reduce((text, path) => text.replaceAll(path, ''), new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  return { code, stdout: textOf(stdout), stderr: textOf(stderr), commandLine: ['kafka-dissect', ...args, ...paths].join(' ') };
}

async function checkExchanges(t: ExecutionContext, known: Case, { keyLog, exit = 0, stderr: message, exchanges }: Dissect) {
  const keyLogArgs = keyLog === undefined ? [] : ['--keylog', join(known.folder, keyLog)];
  const { code, stdout, stderr, commandLine } = await run(known, ['-f', 'ndjson', '--show-copies', ...keyLogArgs]);
  const expected = exchanges === undefined ? '' : gunzipSync(readFileSync(join(known.folder, exchanges))).toString();
  t.is(code, exit, `${commandLine}\n${stderr}`);
  t.deepEqual(exchangeMismatches(parseLines<ExchangeRecord>(stdout), parseLines<ExpectedExchange>(expected)), [], commandLine);
  t.is(firstMistake(stdout), null, commandLine);
  t.notRegex(stdout + stderr, UNSAFE, commandLine);
  t.notRegex(stderr, /^\s+at .+:\d+:\d+/m, `${commandLine} prints no stack trace`);
  if (exit !== 0) t.not(stderr.trim(), '', commandLine);
  if (message !== undefined) t.regex(stderr, new RegExp(message, 'i'), commandLine);
}

async function checkCommand(t: ExecutionContext, known: Case, command: Command) {
  const { code, stdout, stderr, commandLine } = await run(known, command.args);
  t.is(code, command.exit ?? 0, `${commandLine}\n${stderr}`);
  t.deepEqual(textMismatches(`${stdout}\n${stderr}`, command), [], `${commandLine}\n${known.answer ?? ''}`);
}

async function checkPage(t: ExecutionContext, known: Case, page: Command) {
  const { code, stdout, stderr, commandLine } = await run(known, ['describe', '-q', '--no-color', ...page.args], TERMINAL);
  const lines = stdout.trimEnd().split('\n');
  const tooWide = lines.filter((line) => columnsOf(line) > TERMINAL.columns);
  t.is(code, page.exit ?? 0, `${commandLine}\n${stderr}`);
  t.deepEqual(textMismatches(stdout.replaceAll(/\s+/g, ' '), page), [], `${commandLine}\n${known.answer ?? ''}`);
  t.deepEqual(tooWide, [], commandLine);
  t.true(lines.length <= MAX_REPORT_LINES, `${commandLine} prints ${lines.length} lines`);
}
