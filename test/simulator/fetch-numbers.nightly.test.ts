import test from 'ava';
import { firstSeeds } from './assert-seeds.ts';
import { assertFetchNumbers } from './fetch-numbers.ts';

test('the repeats and record ages of 500 simulated groups agree with the truth', async (t) => {
  await assertFetchNumbers(t, firstSeeds(500));
});
