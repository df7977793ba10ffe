import test from 'ava';
import { figure } from './figure.ts';
import { confirmedMemoryFailures, confirmedRatio, isSlowdown, memoryFailures } from './regression.ts';

for (const [title, ratios, expected] of [
  ['a command as fast as the last release passes in one run', [1.02], false],
  ['a command that is slow in a few runs passes', [1.3, 1.01, 1.2, 0.99, 1.03, 1.4], false],
  ['a command that is slow in most runs fails', [1.2, 1.15, 1.05, 1.12, 1.2, 1.08], true],
  ['a command that could not be measured fails', Array(6).fill(Number.NaN), true],
] as const) {
  test(title, async (t) => {
    const left = [...ratios];
    t.is(isSlowdown(await confirmedRatio(async () => left.shift())), expected);
    t.deepEqual(left, []);
  });
}

test('a figure of memory fails above its limit, and without one', (t) => {
  const figures = [
    figure('gz', 'peak memory', 100, 'MB', null),
    figure('zst', 'peak memory', 101, 'MB', null),
    figure('new', 'peak memory', 1, 'MB', null),
    figure('gz', 'CPU / gzip', 500, '×', null),
  ];
  t.deepEqual(memoryFailures(figures, { 'gz: peak memory': 100, 'zst: peak memory': 100 }), [
    '"zst: peak memory" is 101 MB, and its limit is 100 MB',
    '"new: peak memory" has no limit in test/bench/memory-limits.json',
  ]);
});

for (const [title, peaks, expected] of [
  ['a peak within its limit passes in one run', [100], []],
  ['a peak that is too high in a few runs passes', [130, 90, 120, 95, 100, 140], []],
  ['a peak that is too high in most runs fails', [101, 110, 90, 105, 120, 99], ['"gz: peak memory" is 105 MB, and its limit is 100 MB']],
] as const) {
  test(title, async (t) => {
    const left = [...peaks];
    const measureRow = async () => [
      figure('gz', 'peak memory', left.shift() as number, 'MB', null),
      figure('gz', 'CPU / gzip', 500, '×', null),
    ];
    t.deepEqual(await confirmedMemoryFailures(await measureRow(), measureRow, { 'gz: peak memory': 100 }), [...expected]);
    t.deepEqual(left, []);
  });
}
