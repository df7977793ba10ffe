import test from 'ava';
import { brokenLaws } from './laws.ts';

for (const [seed, about] of [
  [2, 'a static member that hangs'],
  [43, 'a deliberate reset'],
] as const) {
  test(`the laws of causes hold for ${about}`, async (t) => {
    t.deepEqual(await brokenLaws(seed), []);
  });
}
