import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { firstSeeds } from '../assert-seeds.ts';
import { SEEDS_PER_ROUND } from './cases.ts';
import { brokenLaws } from './laws.ts';

for (const seed of sweep(firstSeeds(2 * SEEDS_PER_ROUND))) {
  test.serial(`the laws of causes hold for seed ${seed}`, async (t) => {
    t.deepEqual(await brokenLaws(seed), []);
  });
}

test.serial('a hang is named if the host of the member has seen only one or two waiting records', async (t) => {
  t.deepEqual(await brokenLaws(52), []);
});
