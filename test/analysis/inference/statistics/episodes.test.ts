import test from 'ava';
import { burstsOf } from '../../../../src/analysis/inference/statistics/episodes.ts';
import type { PacketPosition } from '../../../../src/pipeline/capture/packet.ts';

const packetAt = (seconds: number, number: number) => ({ seconds, nanos: 0, number, capture: 0 }) as PacketPosition;

// biome-ignore format: a table
const cases: readonly (readonly [about: string, seconds: number[], bursts: number[][]])[] = [
  ['too few events', [0, 1], []],
  ['events that are too rare', [0, 6, 12, 18, 24], []],
  ['events at both ends of the window', [0, 5, 10], [[0, 5, 10]]],
  ['overlapping windows', [0, 4, 8, 12, 16], [[0, 4, 8, 12, 16]]],
  ['two bursts and a single event', [0, 1, 2, 50, 100, 101, 102], [[0, 1, 2], [100, 101, 102]]],
  ['events out of order', [2, 50, 0, 1], [[0, 1, 2]]],
  ['events without timestamps', [NaN, NaN, NaN], [[NaN, NaN, NaN]]],
];

for (const [about, seconds, expected] of cases) {
  test(`the bursts of three events in 10 s: ${about}`, (t) => {
    const bursts = burstsOf(seconds.map(packetAt), 3, 10_000);
    t.deepEqual(
      bursts.map((burst) => burst.map((at) => at.seconds)),
      expected,
    );
  });
}
