import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { firstSeeds } from '../assert-seeds.ts';
import { SEEDS_PER_ROUND } from './cases.ts';
import { brokenLaws } from './laws.ts';

/** It shares no factor with the number of kinds, so these seeds have every plot and every kind of member. */
const SEED_STEP = 3;

for (const seed of sweep(firstSeeds(SEEDS_PER_ROUND).filter((each) => each % SEED_STEP === 0))) {
  test.serial(`the laws of causes hold for seed ${seed}`, async (t) => {
    t.deepEqual(await brokenLaws(seed), []);
  });
}

test.serial('a hang is named if the host of the member has seen only one or two waiting records', async (t) => {
  t.deepEqual(await brokenLaws(52), []);
});
