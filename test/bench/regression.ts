import { readFileSync, writeFileSync } from 'node:fs';
import type { Figure } from './figure.ts';

const BASELINES = 'test/bench/ratios.json';
/** The factor by which a figure may exceed its baseline. It tolerates the noise of a busy machine but detects the loss of a fast path. */
const MARGIN = 1.8;
/** An extra allowance for latency figures, which include the time spent waiting for a processor. */
const SCHEDULING_MILLIS = 50;

/** The figures of a `--short` run, keyed by row and figure name. A ratio to tshark must hold with both tshark 4.0 and 4.4. */
type Baselines = Readonly<Record<string, number>>;

export function readBaselines(): Baselines {
  return JSON.parse(readFileSync(BASELINES, 'utf8')) as Baselines;
}

/** Replaces the baselines of one row. */
export function record(row: string, figures: readonly Figure[]): void {
  const others = Object.entries(readBaselines()).filter(([name]) => !name.startsWith(`${row}: `));
  const measured = figures.filter(isComparable).map((figure) => [nameOf(figure), Number(figure.value.toPrecision(3))]);
  writeFileSync(BASELINES, `${JSON.stringify(Object.fromEntries([...others, ...measured].sort()), null, 2)}\n`);
}

/**
 * Returns a message for each figure of a row that exceeds its baseline by more than the margin, keyed by the figure's name. A missing
 * baseline is a failure too, and so is a row without any comparable figure.
 */
export function failures(row: string, figures: readonly Figure[], baselines: Baselines): Map<string, string> {
  const failed = new Map<string, string>();
  if (!figures.some(isComparable)) failed.set(row, 'no figure to compare with a baseline');
  for (const figure of figures.filter(isComparable)) {
    const name = nameOf(figure);
    const baseline = baselines[name];
    if (baseline === undefined) failed.set(name, `no baseline: run npm run bench -- --short --record --only ${row}`);
    else if (!(figure.value <= baseline * MARGIN + (figure.unit === 'ms' ? SCHEDULING_MILLIS : 0))) {
      failed.set(name, `${figure.value.toPrecision(3)} is more than ${MARGIN} times the baseline of ${baseline}`);
    }
  }
  return failed;
}

/** Only CPU time ratios, memory and latency are compared with baselines. Other times depend on the machine and its load. */
function isComparable({ unit, what }: Figure): boolean {
  return unit === 'MB' || unit === 'ms' || (unit === '×' && what.includes('CPU'));
}

function nameOf({ row, what }: Figure): string {
  return `${row}: ${what}`;
}
