import test from 'ava';
import { assertSeedsPass, firstSeeds } from './assert-seeds.ts';

test('the judgement of 100 simulated groups agrees with the truth', async (t) => {
  await assertSeedsPass(t, firstSeeds(100));
});
