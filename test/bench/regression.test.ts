import test from 'ava';
import { failures } from './regression.ts';

const baselines = { 'gz: CPU / gzip': 2 };

for (const [title, what, value, expected] of [
  ['a figure within the margin passes', 'CPU / gzip', 3.5, /^$/],
  ['a figure beyond the margin fails', 'CPU / gzip', 3.7, /3.70 is more than 1.8 times the baseline of 2/],
  ['a figure that is not a number fails', 'CPU / gzip', Number.NaN, /NaN/],
  ['a figure without a baseline fails', 'CPU / pigz', 1, /no baseline/],
  ['a row with only wall times fails', 'wall / gzip', 1, /no figure to compare/],
] as const) {
  test(title, (t) => {
    t.regex([...failures('gz', [{ row: 'gz', what, value, unit: '×', target: null }], baselines).values()].join(), expected);
  });
}
