import test from 'ava';
import { type EpochInterval, IntervalIndex } from '../../../../src/analysis/inference/statistics/intervals.ts';
import { fc } from '../../../helpers/seeded.ts';

const end = fc.oneof(fc.nat(30), fc.constantFrom(Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY));
const interval = fc.tuple(end, end).map((ends): EpochInterval => [Math.min(...ends), Math.max(...ends)]);

test('finds the intervals that a scan finds, in the order of their beginning', (t) => {
  const agrees = (all: EpochInterval[], [from, to]: EpochInterval) => {
    const scanned = all.filter((each) => each[0] <= to && each[1] >= from).sort((one, other) => one[0] - other[0] || 0);
    t.deepEqual(new IntervalIndex(all, (each) => each).overlapping([from, to]), scanned);
  };
  fc.assert(fc.property(fc.array(interval, { maxLength: 40 }), interval, agrees));
});
