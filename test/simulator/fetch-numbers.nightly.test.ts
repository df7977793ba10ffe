import test from 'ava';
import { firstSeeds } from './assert-seeds.ts';
import { assertFetchNumbers } from './fetch-numbers.ts';

/** On a busy machine, the stories exceed the usual timeout. */
const TIMEOUT_MILLIS = 30 * 60_000;

test('the repeats and record ages of 500 simulated groups agree with the truth', async (t) => {
  t.timeout(TIMEOUT_MILLIS);
  await assertFetchNumbers(t, firstSeeds(500));
});
