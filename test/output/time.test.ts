import test from 'ava';
import { clockTime, readableTime } from '../../src/output/time.ts';

const START = { seconds: 1_795_910_400, nanos: 0, fine: false };
const LATER = { seconds: START.seconds + 75, nanos: 123_999_000, fine: true };

test('a readable time is cut after its milliseconds, and keeps its zone or unit', (t) => {
  t.is(readableTime('utc', LATER, START), '2026-11-29 00:01:15.123 UTC');
  t.regex(readableTime('local', LATER, START) ?? '', /^2026-11-2\d \d\d:\d\d:15\.123 [+-]\d\d:\d\d$/);
  t.is(readableTime('relative', LATER, START), '+75.123s');
  t.is(readableTime('relative', START, LATER), '-75.123s');
  t.is(readableTime('utc', { ...START, seconds: 1e12 }, null), '+033658-09-27 01:46:40.000 UTC');
});

test('an unknown time has no readable form', (t) => {
  t.is(readableTime('utc', { ...START, seconds: Number.NaN }, START), null);
  t.is(clockTime('relative', LATER, null), null);
});
