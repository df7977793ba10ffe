import { join } from 'node:path';
import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { breaks } from './breaks.ts';
import { argumentsOf, outcomeOf, RELEASES, readRecorded } from './command-lines.ts';
import { correctionsFor } from './corrections.ts';

for (const release of RELEASES) {
  for (const recorded of readRecorded(`${release}.commands.ndjson.gz`)) {
    const commandLine = recorded.args.join(' ').replaceAll('{}', recorded.capture);
    const corrected = correctionsFor(release, commandLine);

    test.serial(`as in ${release}: kafka-dissect ${commandLine}`, async (t) => {
      const args = argumentsOf(recorded, join(scratchFolder(t), 'output.html'));
      const { code, stdout } = await runInProcess(args);
      t.deepEqual(breaks(recorded, outcomeOf(code, stdout.toString()), corrected), []);
    });
  }
}
