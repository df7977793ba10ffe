import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { breaks, type Correction } from './breaks.ts';
import { argumentsOf, outcomeOf, readRecorded } from './command-lines.ts';

/** What differs from the last release on purpose. test/data/released/README.md explains the members. */
const corrections: (Correction & { only: string })[] = JSON.parse(readFileSync('test/released-corrections.json', 'utf8'));

for (const recorded of readRecorded()) {
  const commandLine = recorded.args.join(' ');
  const corrected = corrections.filter(({ only }) => new RegExp(only).test(commandLine));

  test.serial(`as in the last release: kafka-dissect ${commandLine}`, async (t) => {
    const args = argumentsOf(recorded, join(scratchFolder(t), 'output.html'));
    const { code, stdout } = await runInProcess(args);
    t.deepEqual(breaks(recorded, outcomeOf(code, stdout.toString()), corrected), []);
  });
}
