import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { breaks, type Correction } from './breaks.ts';
import { argumentsOf, outcomeOf, RELEASED, readRecorded } from './command-lines.ts';

const corrections = JSON.parse(readFileSync('test/released-corrections.json', 'utf8')) as (Correction & { only: string })[];

for (const file of readdirSync(RELEASED).filter((name) => name.endsWith('.commands.ndjson.gz'))) {
  for (const recorded of readRecorded(file)) {
    const commandLine = recorded.args.join(' ').replaceAll('{}', recorded.capture);
    const corrected = corrections.filter(({ only }) => new RegExp(only).test(commandLine));

    test.serial(`as in ${file.split('.')[0]}: kafka-dissect ${commandLine}`, async (t) => {
      const args = argumentsOf(recorded, join(scratchFolder(t), 'output.html'));
      const { code, stdout } = await runInProcess(args);
      t.deepEqual(breaks(recorded, outcomeOf(code, stdout.toString()), corrected), []);
    });
  }
}
