import { readFileSync } from 'node:fs';
import { cachedFolder, execute } from '../helpers/tool-cache.ts';
import { LAST_RELEASE } from '../released/command-lines.ts';
import type { Figure } from './figure.ts';
import { median } from './measure.ts';

/** The highest acceptable CPU time, as a multiple of the last release's. */
const MAX_RATIO = 1.1;
const CONFIRMING_RUNS = 5;

/** The highest acceptable peak memory of each figure in a `--short` run, in MB. */
const MEMORY_LIMITS: Readonly<Record<string, number>> = JSON.parse(readFileSync('test/bench/memory-limits.json', 'utf8'));

/** The folder of a build of the last release. It needs the repository's history. */
export function builtRelease(): string {
  return cachedFolder(`release-${LAST_RELEASE}`, (folder) => {
    execute('bash', ['-o', 'pipefail', '-c', 'git archive "$1" | tar -x -C "$2"', 'bash', LAST_RELEASE, folder]);
    execute('npm', ['ci', '--no-audit', '--no-fund'], { cwd: folder });
  });
}

/** A measurement that failed gives NaN, which counts as a slowdown. */
export function isSlowdown(ratio: number): boolean {
  return !(ratio <= MAX_RATIO);
}

/** Measures a ratio. If it is too high, the median of further runs decides, which separates a slowdown from noise. */
export async function confirmedRatio(measureRatio: () => Promise<number>): Promise<number> {
  const first = await measureRatio();
  if (!isSlowdown(first)) return first;

  const ratios = [];
  for (let run = 0; run < CONFIRMING_RUNS; run++) ratios.push(await measureRatio());
  return median(ratios);
}

/**
 * Checks the figures of a row. If one is too high, the median of further runs decides, because V8's optimising compilers add a varying
 * amount to a peak: 30 to 80 MB in the row `chatty`, compared with `node --no-maglev --max-optimized-bytecode-size=0`.
 */
export async function confirmedMemoryFailures(
  figures: readonly Figure[],
  measureRow: () => Promise<readonly Figure[]>,
  limits = MEMORY_LIMITS,
): Promise<string[]> {
  if (memoryFailures(figures, limits).length === 0) return [];

  const repeated: Figure[] = [];
  for (let run = 0; run < CONFIRMING_RUNS; run++) repeated.push(...(await measureRow()));

  const medians = figures.map((figure) => {
    const values = repeated.filter(({ what }) => what === figure.what).map(({ value }) => value);
    return { ...figure, value: median(values) };
  });
  return memoryFailures(medians, limits);
}

/** A sentence for each figure of memory that exceeds its limit, or has none. */
export function memoryFailures(figures: readonly Figure[], limits = MEMORY_LIMITS): string[] {
  return figures.flatMap(({ row, what, value, unit }) => {
    if (unit !== 'MB') return [];

    const name = `${row}: ${what}`;
    const limit = limits[name];
    if (limit === undefined) return `"${name}" has no limit in test/bench/memory-limits.json`;
    return value <= limit ? [] : `"${name}" is ${Math.round(value)} MB, and its limit is ${limit} MB`;
  });
}
