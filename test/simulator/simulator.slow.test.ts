import test from 'ava';
import { sweep } from '../helpers/sweep.ts';
import { assertSeedsPass, firstSeeds } from './assert-seeds.ts';
import { describeWriting, OTHER_WRITINGS } from './story.ts';

// The last of these seeds is a healthy group whose offsets advance in large steps. The nightly test has many more.
test('the judgement of 16 simulated groups agrees with the truth', async (t) => {
  await assertSeedsPass(t, firstSeeds(16));
});

for (const writing of OTHER_WRITINGS) {
  test(`the judgement of simulated groups agrees with the truth, for ${describeWriting(writing)}`, async (t) => {
    await assertSeedsPass(t, sweep(firstSeeds(50)), writing);
  });
}

test('an exit is a problem at a coordinator that no other client uses', async (t) => {
  await assertSeedsPass(t, [593, 731]);
});

test('no lag is counted from the commit of a member that was replaced at an uncaptured coordinator', async (t) => {
  await assertSeedsPass(t, [760, 995]);
});

test("a killed member's stall does not include its time at an uncaptured coordinator", async (t) => {
  await assertSeedsPass(t, [953]);
});

test('a reader that is halfway through a transaction that has just ended raises no alarm', async (t) => {
  await assertSeedsPass(t, [1152]);
});

test('a hang is found although a break and a stall make up most of the earlier waits', async (t) => {
  await assertSeedsPass(t, [833]);
});

test('a growing lag is not hidden under the notice of a short stall', async (t) => {
  await assertSeedsPass(t, [261]);
});

test('a stall with only three waiting offsets is no problem that a longer capture would take back', async (t) => {
  await assertSeedsPass(t, [318]);
});
