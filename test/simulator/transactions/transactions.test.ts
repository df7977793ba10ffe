import test from 'ava';
import { checkSeed } from './laws.ts';
import { drawStory } from './story.ts';

// A healthy story, an abort storm, and a hanging transaction that began before the capture.
for (const seed of [2, 26, 30]) {
  test(`the laws hold for a simulated producer that ${drawStory(seed).plot}`, async (t) => {
    t.is(await checkSeed(seed), null);
  });
}
