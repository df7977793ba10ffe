import test from 'ava';
import { assertSeedsPass, firstSeeds } from './assert-seeds.ts';
import { properties } from './properties.ts';
import { appliedCount, describeTally, stateCounts } from './tally.ts';

const STORY_COUNT = 1000;
const MIN_APPLIED_SHARE = 1 / 20;
/** Most properties accept "unknown", so without this floor a judgement that rarely decides would pass. */
const MIN_RIGHT_SHARE = 0.8;
/** The stories take about seven minutes of CPU, which on a busy machine exceeds the usual timeout. */
const TIMEOUT_MILLIS = 40 * 60_000;
/** A hang gets "unknown": one partition has only three waits, of which a break and an earlier stall made two long, so those seem usual. */
const KNOWN_MISS = 833;

test('the judgement of 1,000 simulated groups agrees with the truth, and is mostly known', async (t) => {
  t.timeout(TIMEOUT_MILLIS);
  const outcomes = await assertSeedsPass(
    t,
    firstSeeds(STORY_COUNT).filter((seed) => seed !== KNOWN_MISS),
  );
  t.log(describeTally(outcomes));

  for (const property of properties) {
    t.true(appliedCount(outcomes, property) >= MIN_APPLIED_SHARE * STORY_COUNT, `"${property.name}" applies too rarely`);
  }

  for (const expected of ['healthy', 'bad'] as const) {
    const { right, total } = stateCounts(outcomes, expected);
    t.true(right >= MIN_RIGHT_SHARE * total, `only ${right} of ${total} clearly ${expected} groups have the right state`);
  }
});

test.failing('a hang is found although a break and a stall make up most of the earlier waits', async (t) => {
  await assertSeedsPass(t, [KNOWN_MISS]);
});
