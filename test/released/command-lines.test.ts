import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { grouped } from '../../src/base/collections.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { breaks, type Correction } from './breaks.ts';
import { argumentsOf, type Outcome, outcomeOf, RELEASED, readRecorded } from './command-lines.ts';

const corrections = JSON.parse(readFileSync('test/released-corrections.json', 'utf8')) as (Correction & { only: string })[];

const recordedRuns = readdirSync(RELEASED)
  .filter((name) => name.endsWith('.commands.ndjson.gz'))
  .flatMap((file) => readRecorded(file).map((recorded) => ({ ...recorded, release: file.split('.')[0] })));

// Most command lines were recorded with several releases. Each runs once, and its outcome is compared with that of every release.
for (const sameCommandLine of grouped(recordedRuns, ({ args, capture }) => JSON.stringify([args, capture]))) {
  let outcome: Outcome | undefined;
  for (const recorded of sameCommandLine) {
    const commandLine = recorded.args.join(' ').replaceAll('{}', recorded.capture);
    const corrected = corrections.filter(({ only }) => new RegExp(only).test(commandLine));

    test.serial(`as in ${recorded.release}: kafka-dissect ${commandLine}`, async (t) => {
      outcome ??= await run(argumentsOf(recorded, join(scratchFolder(t), 'output.html')));
      t.deepEqual(breaks(recorded, outcome, corrected), []);
    });
  }
}

async function run(args: readonly string[]): Promise<Outcome> {
  const { code, stdout } = await runInProcess(args);
  return outcomeOf(code, stdout.toString());
}
