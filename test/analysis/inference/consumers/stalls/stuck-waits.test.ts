import test from 'ava';
import { traffic } from '../../../../../src/index.ts';
import { commits, consumerConnection, endAt, everySecond, reads, writerFor } from '../../../../helpers/consumer-lab.ts';
import { captureOf } from '../../../../helpers/lab.ts';

const OLD_OFFSET = 10;

/** Every other commit goes back to the same offset. `fetchOffsetAt` is null if the capture has no fetches. */
async function progressAfter(seconds: number, fetchOffsetAt: ((second: number) => number) | null) {
  const script = everySecond(seconds, (n) => [
    ...(fetchOffsetAt ? [reads(n + 0.2, { offset: fetchOffsetAt(n), count: 10, highWatermark: endAt(n) })] : []),
    commits(n + 0.5, n % 2 === 1 ? OLD_OFFSET : endAt(n)),
  ]);
  const rows = await traffic(captureOf(writerFor(seconds), consumerConnection(script)));
  return rows.find((row) => row.type === 'group')?.progress;
}

for (const seconds of [60, 61])
  test(`commits that go back and forth for ${seconds} s are a stall only if the fetches go back too`, async (t) => {
    t.is(await progressAfter(seconds, () => OLD_OFFSET), 'no-progress');
    t.is(await progressAfter(seconds, null), 'unknown');
    t.true(['keeps-up', 'unknown'].includes((await progressAfter(seconds, (second) => 10 * second)) ?? ''));
  });
