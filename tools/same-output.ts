// Prints a hash of what each command prints for each capture: `node tools/same-output.ts CAPTURE..`
// Build first, for the report. To check a refactoring, run it in the old and the new checkout, and compare the two lists.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { execute } from '../src/cli/execute.ts';
import type { Streams } from '../src/cli/io/streams.ts';
import type { PrintedRecord } from '../src/contract/json-schema/printed-record.ts';
import { withStreams } from '../test/helpers/run-cli.ts';
import { parseLines } from '../test/released/command-lines.ts';

const PIPE = null;
const NARROW_TERMINAL = { columns: 80, rows: 50 };
const WIDE_TERMINAL = { columns: 120, rows: 50 };

/** The lines of the report's own program, which change with every build. */
const reportTemplate = new Set(readFileSync('dist/report.html', 'utf8').split('\n'));

const API_VERSIONS_REQUEST = '0000000d0012000000000001000361646d';

for (const terminal of [PIPE, NARROW_TERMINAL]) await printHash(['decode', API_VERSIONS_REQUEST], terminal);
for (const name of ['DescribeConfigs', 'NOT_ENOUGH_REPLICAS', 'retention.ms']) await printHash(['explain', name], NARROW_TERMINAL);
for (const capture of process.argv.slice(2)) await runCommands(capture);

async function runCommands(capture: string): Promise<void> {
  const keyLog = capture.replace(/(\.pcap.*)?$/, '.keys');
  const input = existsSync(keyLog) ? ['--keylog', keyLog, capture] : [capture];
  const run = (terminal: Streams['terminal'], ...args: string[]) => printHash([...args, ...input], terminal);

  const summaryRows = parseLines(await run(PIPE, 'summary'));
  await run(NARROW_TERMINAL, 'summary');
  await run(WIDE_TERMINAL, 'summary', '--full', '--redact=same-output');
  await run(WIDE_TERMINAL, 'summary', '--since', '+5s');

  const findingCodes = new Set(summaryRows.filter(({ type }) => type === 'finding').map(({ code }) => String(code)));
  for (const code of findingCodes) await printHash(['explain', code], NARROW_TERMINAL);

  const records = parseLines<PrintedRecord>(await run(PIPE, '--events'));
  await run(NARROW_TERMINAL);
  await run(WIDE_TERMINAL, '--api', 'all', '--format', 'line', '--count', '200');
  await run(WIDE_TERMINAL, 'show', '1', '--api', 'all');
  await run(PIPE, 'report');

  // `diff` needs a DescribeConfigs response for each side.
  const responseTimes = records.flatMap((record) => (record.type === 'exchange' ? (record.responseFrame?.time ?? []) : [])).sort();
  if (responseTimes.length > 1) {
    const sides = ['--left', `@${responseTimes[0]}`, '--right', `@${responseTimes.at(-1)}`];
    await run(PIPE, 'diff', ...sides);
    await run(WIDE_TERMINAL, 'diff', ...sides);
  }

  for (const command of ['trace', 'traffic', 'timeline']) {
    await run(PIPE, command);
    await run(WIDE_TERMINAL, command);
  }

  // The report has the pages of all subjects, so one of each kind is enough here.
  const rows = [...parseLines(await run(PIPE, 'describe')), ...summaryRows];
  await run(NARROW_TERMINAL, 'describe');
  for (const [kind, member] of Object.entries({ topic: 'topic', group: 'group', client: 'clientId', broker: 'broker' })) {
    const name = rows.map((row) => row[member]).find((value) => typeof value === 'string' || typeof value === 'number');
    if (name === undefined) continue;

    await run(PIPE, 'describe', kind, String(name), '--since', '+2s');
    await run(WIDE_TERMINAL, 'describe', kind, String(name));
  }
}

/** Runs a command line, prints one line about it, and returns its standard output. */
async function printHash(args: readonly string[], terminal: Streams['terminal']): Promise<string> {
  // A progress bar, which depends on timing, draws nothing on a stream that is not a TTY.
  const errorTerminal = (terminal && { ...terminal, isTTY: false, cursorTo() {}, clearLine() {} }) as unknown as Streams['errorTerminal'];
  const { code, stdout, stderr } = await withStreams((streams) => execute(args, { ...streams, terminal, errorTerminal }));
  const output = args[0] === 'report' ? reportData(stdout.toString()) : stdout.toString();
  const hash = createHash('sha1').update(output).update(stderr).digest('hex').slice(0, 12);

  console.log(`${hash} ${code} ${terminal?.columns ?? 'pipe'} ${JSON.stringify(args)}`);
  return output;
}

function reportData(html: string): string {
  const filledLines = html.split('\n').filter((line) => !reportTemplate.has(line));
  return filledLines.join('\n');
}
