import test from 'ava';
import { range } from '../../helpers/group-lab.ts';
import { checkSeed } from './laws.ts';

// Each plot once. The nightly test has the other starts of the capture.
test('the laws hold for 11 simulated transactional producers', async (t) => {
  for (const seed of range(11)) t.is(await checkSeed(seed), null);
});
