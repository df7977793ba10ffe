import test from 'ava';
import { matchesGoldenFile } from '../helpers/golden-file.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { terminalPicture } from './terminal-picture.ts';

// Needs its own process: it changes the environment.

const COMMAND = ['summary', 'captures/incident-max-message-bytes.pcap.gz'];
const TERMINAL = { columns: 100, rows: 50 };

test.serial("the README's picture shows today's output", async (t) => {
  process.env['FORCE_COLOR'] = '2';
  t.teardown(() => delete process.env['FORCE_COLOR']);

  const { stdout } = await runInProcess(COMMAND, TERMINAL);
  const [beginning = '', findings = ''] = stdout.toString().split('\n\n');
  const lines = [`$ kafka-dissect ${COMMAND.join(' ')}`, ...`${beginning}\n\n${findings}`.split('\n')];

  t.regex(findings, /Cause/);
  matchesGoldenFile(t, 'docs/summary.svg', terminalPicture('The output of kafka-dissect summary', lines, TERMINAL.columns));
});
