import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { play } from '../play.ts';
import { parseSeeds } from '../seeds.ts';
import { describeStory } from '../story.ts';
import { drawCase } from './cases.ts';
import { brokenLaws, captureOf, views, withCure } from './laws.ts';

const USAGE = 'Usage: node test/simulator/causes/run.ts (SEED | FIRST-LAST).. [--write PREFIX]';

/** Writes a file for each view, with and without the cure. */
function writeCaptures(seed: number, prefix: string): void {
  const drawn = drawCase(seed);
  const stories = drawn.fault ? { fault: drawn.story, cured: withCure(drawn, drawn.fault) } : { healthy: drawn.story };
  for (const [name, story] of Object.entries(stories)) {
    console.log(describeStory(story));
    const world = play(story);
    for (const [index, [about, view]] of Object.entries(views).entries()) {
      const path = `${prefix}-${seed}-${name}-${index + 1}.pcap`;
      writeFileSync(path, captureOf(world, view));
      console.log(`  ${path}: ${about}`);
    }
  }
}

const { values, positionals } = parseArgs({ allowPositionals: true, options: { write: { type: 'string' } } });
const seeds = parseSeeds(positionals);
if (seeds === null) {
  console.error(USAGE);
  process.exit(2);
}

for (const seed of seeds) {
  if (values.write !== undefined) writeCaptures(seed, values.write);
  for (const line of await brokenLaws(seed)) {
    console.log(line);
    process.exitCode = 1;
  }
}
