// Runs the tests of the tier in `TEST_TIER`, and prints the CPU time of each group, and of the heaviest files and tests.
// It leaves out child processes, and the files that have their own process.
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { WeighedTest } from '../test/groups/stopwatch.ts';

const LISTED = 30;

function printHeaviest(heading: string, tests: readonly WeighedTest[], nameOf: (test: WeighedTest) => string): void {
  const totals = [...Map.groupBy(tests, nameOf)]
    .map(([name, members]) => ({ name, seconds: members.reduce((sum, { seconds }) => sum + seconds, 0) }))
    .sort((one, other) => other.seconds - one.seconds);

  console.log(`\nCPU seconds of the ${heading}`);
  for (const { name, seconds } of totals.slice(0, LISTED)) console.log(`${seconds.toFixed(1).padStart(8)}  ${name}`);
}

using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-dissect-'));
const env = { ...process.env, TEST_SECONDS: join(folder.path, 'seconds.ndjson') };
const { status } = spawnSync(process.execPath, ['tools/quiet-ava.ts', '--config', 'test/groups/ava.config.js'], { env, stdio: 'inherit' });
process.exitCode = status ?? 1;

const lines = readFileSync(env.TEST_SECONDS, 'utf8').trimEnd().split('\n');
const tests: WeighedTest[] = lines.map((line) => JSON.parse(line));
printHeaviest('groups', tests, ({ group }) => group);
printHeaviest('heaviest files', tests, ({ file }) => file);
printHeaviest('heaviest tests', tests, ({ file, title }) => `${file}: ${title}`);
