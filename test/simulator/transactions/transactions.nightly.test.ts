import test from 'ava';
import { range } from '../../helpers/group-lab.ts';
import { checkSeed } from './laws.ts';

// Each plot with each start of the capture, ten times.
test('the laws hold for 330 simulated transactional producers', async (t) => {
  for (const seed of range(330)) t.is(await checkSeed(seed), null);
});
