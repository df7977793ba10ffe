import test from 'ava';
import { range } from '../../helpers/group-lab.ts';
import { checkSeed } from './laws.ts';

// Each plot with each start of the capture.
test('the laws hold for 33 simulated transactional producers', async (t) => {
  for (const seed of range(33)) t.is(await checkSeed(seed), null);
});
