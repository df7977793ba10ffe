import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { CaptureError } from '../../src/errors.ts';
import type { FilterOptions } from '../../src/filters/filter-options.ts';
import { dissect } from '../../src/library/dissect.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';
import { sweep } from '../helpers/sweep.ts';

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configurationKeys?: readonly string[] | null;
  readonly errorCode?: number;
}

const recordings = ['captures', 'test/data'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.pcap(ng)?(\.gz|\.zst)?$/.test(name))
    .map((name) => join(folder, name))
    .sort(),
);

const FILTERS: readonly (readonly [words: readonly string[], options: FilterOptions])[] = [
  [['--key', 'cleanup.policy'], { key: 'cleanup.policy' }],
  [['--non-default'], { nonDefault: true }],
];

async function exchangesOf(file: string, filter: FilterOptions = {}): Promise<ExchangeRecord[]> {
  const exchanges: ExchangeRecord[] = [];
  try {
    for await (const exchange of dissect(file, { filter })) exchanges.push(exchange);
  } catch (error) {
    // Some recordings are damaged on purpose.
    if (!(error instanceof CaptureError)) throw error;
  }
  return exchanges;
}

function refusedResources({ response }: ExchangeRecord): Resource[] {
  const { results = [] } = (response ?? {}) as { results?: readonly Resource[] };
  return results.filter(({ errorCode = 0, resourceName }) => errorCode !== 0 && resourceName !== undefined);
}

/** Whether a refused resource was asked for this key, or may have been. Without a key, any refusal counts. */
function mayHide(exchange: ExchangeRecord, key: string | undefined): boolean {
  const { resources } = (exchange.request ?? {}) as { resources?: readonly Resource[] };
  return refusedResources(exchange).some(({ resourceType, resourceName }) => {
    if (resources === undefined || key === undefined) return true;
    const asked = resources.filter((each) => each.resourceType === resourceType && each.resourceName === resourceName);
    return asked.some(({ configurationKeys }) => !configurationKeys?.length || configurationKeys.includes(key));
  });
}

/** The first group of each match, as a number. */
function numbersIn(output: string, pattern: RegExp): number[] {
  return Array.from(output.matchAll(pattern), ([, number]) => Number(number));
}

/** The number of exchanges that the closing summary counts as printed. A terminal merges repeats, and a tree has no number. */
function printedCount(stderr: string): number {
  const [, counts = ''] = /^ {2}exchanges +(.*)/m.exec(stderr) ?? [];
  return numbersIn(counts, /(\d+) (?:complete|partial|unanswered)/g).reduce((sum, count) => sum + count, 0);
}

for (const file of sweep(recordings)) {
  test.serial(`all formats and the library select the same refusals in ${file}`, async (t) => {
    const refusals = (await exchangesOf(file)).filter((exchange) => refusedResources(exchange).length > 0);
    if (refusals.length === 0) {
      t.deepEqual(await exchangesOf(file, { error: true, nonDefault: true }), []);
      return;
    }

    for (const [filterWords, options] of FILTERS) {
      const selected = await exchangesOf(file, { ...options, error: true });
      const numbers = selected.map(({ number }) => number);
      const missing = refusals.filter((exchange) => mayHide(exchange, options.key) && !numbers.includes(exchange.number));
      t.deepEqual(missing, []);

      const words = [...filterWords, '--error', file];
      const piped = await runCli(words);
      t.deepEqual(numbersIn(piped.stdout, /^\{"type":"exchange".*?"number":(\d+)/gm), numbers);

      t.deepEqual(numbersIn((await runCli(['-f', 'line', ...words])).stdout, /^ *(\d+) /gm), numbers);
      for (const format of ['tree', 'configs']) t.is(printedCount((await runCli(['-f', format, ...words])).stderr), numbers.length, format);

      // With --hex, a terminal merges no exchanges.
      const screen = await runInProcess(['--no-color', '--hex', ...words], { columns: 200, rows: 24 });
      t.deepEqual(numbersIn(screen.stdout.toString(), /^#(\d+) {2}/gm), numbers);
    }
  });
}
