import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { checkSeed, cure, playUntilAsked } from './laws.ts';
import { describeStory, drawStory } from './story.ts';

const USAGE = `Usage: node test/simulator/transactions/run.ts (SEED | FIRST-LAST)..
       node test/simulator/transactions/run.ts SEED --write FILE [--cure] [--host NUMBER]`;

function parseSeeds(text: string): number[] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index);
}

const { values, positionals } = parseArgs({
  options: { write: { type: 'string' }, cure: { type: 'boolean' }, host: { type: 'string' } },
  allowPositionals: true,
});
const seeds = positionals.flatMap(parseSeeds);

if (seeds[0] === undefined) {
  console.error(USAGE);
  process.exitCode = 2;
} else if (values.write === undefined) {
  let failedCount = 0;
  for (const seed of seeds) {
    const failure = await checkSeed(seed);
    if (failure === null) continue;

    console.log(failure);
    failedCount++;
  }
  console.log(`${seeds.length - failedCount} passed, ${failedCount} failed`);
  process.exitCode = failedCount === 0 ? 0 : 1;
} else {
  const story = drawStory(seeds[0]);
  const simulation = playUntilAsked(story);
  if (values.cure) await cure(simulation);

  writeFileSync(values.write, simulation.capture(values.host === undefined ? null : Number(values.host)));
  console.log(describeStory(story));
}
