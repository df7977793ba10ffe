import test from 'ava';
import { Liveness, STRICT_PACE } from '../../src/dissection/time/liveness.ts';

const NOW_SECONDS = 1_700_000_000;
const HOUR = 3600;

/** The second in which a pipe first counts as live; null if it doesn't within a minute. `timeAt` gives the latest packet's time. */
function liveFrom(timeAt: (second: number) => number): number | null {
  const liveness = new Liveness(STRICT_PACE);
  const millisAt = (second: number) => (NOW_SECONDS + second) * 1000;

  for (let second = 0; second < 60; second++) {
    liveness.add({ now: millisAt(second), firstPacketAt: millisAt(timeAt(0)), latestPacketAt: millisAt(timeAt(second)), hasWaited: true });
    if (liveness.isLive) return second;
  }
  return null;
}

const CASES: [source: string, timeAt: (second: number) => number, expected: number | null][] = [
  ['a capture on this host', (second) => second - 1, 0],
  ['a host whose clock is behind', (second) => second - HOUR, 10],
  ['a host whose clock is ahead', (second) => second + HOUR, 10],
  ['a host with another clock, whose packets are held back at times', (second) => second - HOUR - (second % 2), 10],
  ['a growing file, once reading has caught up', (second) => Math.min(second, 1000 * second - HOUR), 14],
  ['an old file', (second) => 30 * second - HOUR, null],
  ['a file with times in the future', (second) => 30 * second + HOUR, null],
  ['a file that comes a little faster than it was captured', (second) => 1.25 * second - HOUR, null],
  ['a file that comes slower than it was captured', (second) => 0.75 * second - HOUR, null],
  ['a file that ends just now', (second) => Math.min(0, 30 * second - 60), null],
  ['a file without times', () => Number.NaN, null],
];

for (const [source, timeAt, expected] of CASES)
  test(`a pipe from ${source} ${expected === null ? 'is not live' : `is live from second ${expected}`}`, (t) => {
    t.is(liveFrom(timeAt), expected);
  });
