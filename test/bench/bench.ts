import { cpus } from 'node:os';
import yargs from 'yargs';
import { CAPACITY_ROWS, isCapacityRow, measureCapacity } from './capacity/capacity.ts';
import type { Figure } from './figure.ts';
import { type Command, commandOf, measure, pairedRatio, type ReadCommand } from './measure.ts';
import { builtRelease, confirmedMemoryFailures, confirmedRatio, isSlowdown } from './regression.ts';
import { investigation, rows } from './rows.ts';

const SHORT_FRACTION = 0.1;
const RUNS = 3;
const ALL_ROWS = [...Object.keys(rows), ...Object.keys(CAPACITY_ROWS)];

const options = await yargs(process.argv.slice(2))
  .scriptName('npm run bench --')
  .option('only', { choices: ALL_ROWS, array: true, describe: 'These rows alone' })
  .option('fraction', { type: 'number', default: 1, describe: 'Size of the captures, as a fraction of the usual one' })
  .option('runs', { type: 'number', describe: `Runs of each command, whose median is printed (${RUNS}; 1 with --check)` })
  .option('seed', { type: 'number', default: 1, describe: 'Row jobs: varies the names, sizes and order in its captures' })
  .option('short', { type: 'boolean', describe: `The same as --fraction ${SHORT_FRACTION}` })
  .option('check', {
    type: 'boolean',
    implies: 'short',
    describe: 'Fail if a command is slower than in the last release, or exceeds its memory limit',
  })
  .option('capture', {
    type: 'string',
    implies: 'topic',
    conflicts: ['only', 'short'],
    describe: 'Measure this uncompressed capture instead of the rows',
  })
  .option('topic', { type: 'string', implies: 'capture', describe: 'The topic in that capture whose page is measured' })
  .option('port', { type: 'number', default: 9092, describe: "The broker's port in that capture, for tshark" })
  .option('rate', {
    type: 'number',
    implies: 'only',
    conflicts: 'short',
    describe: 'Live rows: try only this many requests a second, and fail if that is too many',
  })
  .option('seconds', { type: 'number', describe: 'Live rows: how long each rate lasts (15; 60 with --rate)' })
  .option('connections', { type: 'number', default: 200, describe: 'Live rows: the connections that share the requests' })
  .check(({ rate = 1, seconds = 1, connections }) => {
    return (rate > 0 && seconds > 0 && connections > 0) || '--rate, --seconds and --connections must be positive numbers';
  })
  .strict()
  .parseAsync();

const fraction = options.short ? SHORT_FRACTION : options.fraction;
const runs = options.runs ?? (options.check ? 1 : RUNS);
const scale = { fraction, runs, seed: options.seed, measure: options.check ? measureAndCompare : measure };
console.log(`Node ${process.version}, ${cpus().length} processors (${cpus()[0]?.model.trim()}), runs of each command: ${scale.runs}`);
const { capture: file, topic, port } = options;
if (file !== undefined && topic !== undefined) print(await investigation({ file, topic, port }, scale));
else {
  for (const row of options.only ?? ALL_ROWS) {
    if (isCapacityRow(row)) {
      if (options.short) console.log(`${row} skipped: --short leaves it out, since it depends on an idle machine`);
      else if (!(await measureCapacity(row, options))) process.exitCode = 1;
      continue;
    }

    const figures = (await rows[row]?.(scale)) ?? [];
    print(figures);
    if (!options.check) continue;

    const measureAgain = async () => (await rows[row]?.({ ...scale, measure })) ?? [];
    for (const failure of await confirmedMemoryFailures(figures, measureAgain)) fail(failure);
  }
}

/** Measures the commands, and fails those of kafka-dissect that are slower than in the last release. */
async function measureAndCompare<Name extends string>(commands: Readonly<Record<Name, Command | ReadCommand>>, runs: number) {
  const costs = await measure(commands, runs);

  for (const job of Object.values<Command | ReadCommand>(commands)) {
    const [program, ...words] = commandOf(job);
    if (program !== process.execPath) continue;

    const ratio = await confirmedRatio(() => pairedRatio(job, builtRelease()));
    const result = `${amount(ratio, '×')} the CPU time of the last release: node ${words.join(' ')}`;
    if (isSlowdown(ratio)) fail(result);
    else console.log(`  ${result}`);
  }
  return costs;
}

function fail(reason: string): void {
  console.log(`FAILED: ${reason}`);
  process.exitCode = 1;
}

function print(figures: readonly Figure[]): void {
  for (const figure of figures) console.log(line(figure));
}

/** Formats a figure. It is compared with its target only at full capture size, where the startup time is negligible. */
function line({ row, what, value, unit, target }: Figure): string {
  const verdict = target === null || scale.fraction < 1 ? '' : `${value <= target ? 'met   ' : 'MISSED'}  at most ${amount(target, unit)}`;
  return `${row.padEnd(10)} ${what.padEnd(48)} ${amount(value, unit).padStart(10)}  ${verdict}`.trimEnd();
}

function amount(value: number, unit: Figure['unit']): string {
  if (unit === '×') return `${value.toFixed(2)}×`;
  return `${value.toFixed(unit === 's' ? 2 : unit === 'ms' ? 1 : 0)} ${unit}`;
}
