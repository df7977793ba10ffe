import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { cliPath, ended } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';
import { manyPartitions } from './many-partitions.ts';
import { worstCaptures, worstForAnswers } from './worst-captures.ts';

/** The limits of this file catch a leak. Each is about half above the highest peak, which here is about 250 MiB. */
const MAX_RESIDENT_KIB = 375 * 1024;
/** So that garbage doesn't count as need. The most that stays in use is about 98 MiB, for the profiles of clients with long ids. */
const HEAP_MIB = 144;
/** For 100,000 partitions, of which `traffic` keeps about 300 MiB in use. */
const MAX_LIVE_KIB = 350 * 1024;
/** What one command may take on a slow machine. */
const MAX_CPU_SECONDS = 100;
/** The elapsed time depends on what else is running, so this only ends a command that hangs. */
const TIMEOUT_MILLIS = 20 * 60_000;

const MEASURE_RESIDENT = ['--import', import.meta.resolve('./report-usage.js')];
const MEASURE_LIVE = ['--expose-gc', '--import', import.meta.resolve('./report-live-memory.js')];

interface Run {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
  readonly peakKib: number;
}

async function run(words: readonly string[], flags: readonly string[]): Promise<Run> {
  const child = spawn('prlimit', [`--cpu=${MAX_CPU_SECONDS}`, process.execPath, ...flags, cliPath, ...words], {
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
    // Coverage costs time and memory that nobody else spends.
    env: { ...process.env, NODE_V8_COVERAGE: '' },
  });
  const [{ code, signal, stderr }, said] = await Promise.all([ended(child), text(child.stdio[3] as NodeJS.ReadableStream)]);
  return { code, signal, stderr, peakKib: Number(said) };
}

async function assertBounded(t: ExecutionContext, args: readonly string[], exitCodes: readonly number[]): Promise<void> {
  t.timeout(TIMEOUT_MILLIS);
  const { code, signal, stderr, peakKib } = await run(args, [`--max-old-space-size=${HEAP_MIB}`, ...MEASURE_RESIDENT]);
  const command = args.join(' ');
  t.is(signal, null, command);
  t.true(code !== null && exitCodes.includes(code), `${command}: ${stderr.slice(-2000)}`);
  t.true(peakKib > 0 && peakKib < MAX_RESIDENT_KIB, `${command}: ${Math.round(peakKib / 1024)} MiB`);
}

for (const { name, title, write } of worstCaptures) {
  linuxTest.serial(`${title}: read within ${MAX_RESIDENT_KIB / 1024} MiB`, async (t) => {
    const path = join(scratchFolder(t), name);
    write(path);
    await assertBounded(t, ['-f', 'ndjson', path], [0, 1]);
    // This one has the largest tree, which must be written as it grows.
    if (name === 'tape') for (const more of [[], ['--hex']]) await assertBounded(t, ['-f', 'tree', ...more, path], [0]);
  });
}

for (const { name, title, write } of worstForAnswers) {
  linuxTest.serial(`${title}: analysed within ${MAX_RESIDENT_KIB / 1024} MiB`, async (t) => {
    const path = join(scratchFolder(t), name);
    write(path);
    await assertBounded(t, ['summary', '-f', 'ndjson', path], [0]);
    await assertBounded(t, ['describe', '-f', 'table', path], [0]);
    await assertBounded(t, ['timeline', '-f', 'ndjson', '--key', '*', path], [0]);
    // There may be nothing to compare, which is a usage error.
    await assertBounded(t, ['diff', '-f', 'ndjson', path, path], [0, 2]);
  });
}

// With a limit on the heap, the analysis would drop most partitions. Without one, V8 lets the heap double between collections, so the
// resident size depends on when the last one happened to run.
linuxTest.serial(`the traffic of 100,000 partitions in 50,000 topics keeps less than ${MAX_LIVE_KIB / 1024} MiB in use`, async (t) => {
  t.timeout(TIMEOUT_MILLIS);
  const path = scratchFile(t, 'partitions.pcap', manyPartitions(50_000));
  for (const words of [['traffic'], ['traffic', '-f', 'csv', '--rows', 'lag']]) {
    const { code, stderr, peakKib } = await run([...words, path], MEASURE_LIVE);
    t.is(code, 0, stderr);
    t.true(peakKib > 0 && peakKib < MAX_LIVE_KIB, `${words.join(' ')}: ${Math.round(peakKib / 1024)} MiB`);
  }

  // With a small heap, `summary` drops what doesn't fit, and still answers.
  const { code, stderr } = await run(['summary', path], ['--max-old-space-size=330']);
  t.is(code, 0, stderr);
});
