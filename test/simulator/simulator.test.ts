import test from 'ava';
import { assertSeedsPass } from './assert-seeds.ts';

test('the judgement of 3 simulated groups agrees with the truth', async (t) => {
  // Short stories: a job, a healthy group with a break, and a member that hangs in a topic of its own.
  await assertSeedsPass(t, [24, 90, 98]);
});
