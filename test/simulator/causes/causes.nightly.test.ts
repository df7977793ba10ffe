import test from 'ava';
import { firstSeeds } from '../assert-seeds.ts';
import { SEEDS_PER_ROUND } from './cases.ts';
import { brokenLaws } from './laws.ts';

for (const seed of firstSeeds(2 * SEEDS_PER_ROUND)) {
  test.serial(`the laws of causes hold for seed ${seed}`, async (t) => {
    t.deepEqual(await brokenLaws(seed), []);
  });
}
