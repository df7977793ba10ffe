import { readFileSync, writeFileSync } from 'node:fs';
import type { Figure } from './rows.ts';

const BASELINES = 'test/bench/ratios.json';
/** The factor by which a figure may exceed its baseline: the noise of a busy machine is below it, a lost fast path above. */
const MARGIN = 1.8;
/** A latency includes the wait for a processor. */
const SCHEDULING_MILLIS = 50;

/** Figures of the short run, by row and name. */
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

/** What is wrong with a row, by the name of the figure. Whatever cannot be compared fails too. */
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

/** Ratios of CPU time, memory and latency: other times depend on the machine, and on what else runs on it. */
function isComparable({ unit, what }: Figure): boolean {
  return unit === 'MB' || unit === 'ms' || (unit === '×' && what.includes('CPU'));
}

function nameOf({ row, what }: Figure): string {
  return `${row}: ${what}`;
}
