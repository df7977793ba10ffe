// Checks "N of them were fetched again" and "its oldest record was N min old", which only the text of `summary` has.

import type { ExecutionContext } from 'ava';
import { range } from '../helpers/group-lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { captureOfView, endOf } from './capture.ts';
import { type Partition, sumOf } from './partition.ts';
import { play } from './play.ts';
import { drawStory } from './plots.ts';
import { describeStory } from './story.ts';
import { showsHost, showsTime, type View } from './view.ts';

/** `summary` prints no lower age. */
const OLD_SECONDS = 300;
/** Ages are rounded to a tenth of a minute, and a Fetch is sent a little after its tick begins. */
const AGE_MARGIN_SECONDS = 4;
/** Most stories have neither number, so only one in this many checks that none is printed. */
const CONTROL_INTERVAL = 10;

interface FetchNumbers {
  readonly repeats: number;
  /** At least {@link OLD_SECONDS}. */
  readonly ageSeconds: number;
}

/** Compares the printed numbers with the truth. Also fails if no story has repeats, or none has old records. */
export async function assertFetchNumbers(t: ExecutionContext, seeds: readonly number[]): Promise<void> {
  const truths: FetchNumbers[] = [];
  for (const story of seeds.map((seed) => drawStory(seed))) {
    const world = play(story);
    const end = endOf(world);
    const truth = trueNumbers(world.partitions, story.view);
    const isChecked = truth.repeats > 0 || truth.ageSeconds > OLD_SECONDS || story.seed % CONTROL_INTERVAL === 0;
    if (end === null || !isChecked) continue;

    // Without `--until`, since a filter leaves out the repeats.
    const path = scratchFile(t, `${story.seed}.pcap`, captureOfView(world, end).file);
    const { stdout } = await runCli(['summary', '--full', '-f', 'table', path]);
    const printed = printedNumbers(stdout);
    truths.push(truth);

    const context = `seed ${story.seed}: ${JSON.stringify({ printed, truth })} | ${describeStory(story)}`;
    t.is(printed.repeats, truth.repeats, context);
    t.true(Math.abs(printed.ageSeconds - truth.ageSeconds) <= AGE_MARGIN_SECONDS, context);
    for (const repeats of numbersIn(stdout, /([\d,]+) records? (?:was|were) fetched again/g)) t.is(repeats, truth.repeats, context);
  }

  const withRepeats = truths.filter(({ repeats }) => repeats > 0).length;
  const withOldRecords = truths.filter(({ ageSeconds }) => ageSeconds > OLD_SECONDS).length;
  t.log(`${truths.length} stories, ${withRepeats} with repeats, ${withOldRecords} with old records`);
  t.true(withRepeats > 0 && withOldRecords > 0);
}

function trueNumbers(partitions: readonly Partition[], view: View): FetchNumbers {
  let repeats = 0;
  let ageSeconds = OLD_SECONDS;
  for (const partition of partitions) {
    const deliveries = partition.deliveries.filter(({ at, host }) => showsTime(view, at) && showsHost(view, host));
    const offsets = deliveries.flatMap(({ from, to }) => range(to - from).map((index) => from + index));
    repeats += offsets.length - new Set(offsets).size;
    ageSeconds = Math.max(ageSeconds, ...deliveries.map(({ at, from }) => at - partition.writeTimeOf(from)));
  }
  return { repeats, ageSeconds };
}

/** Combines the lines of all topics. */
function printedNumbers(text: string): FetchNumbers {
  const repeats = numbersIn(text, /([\d,]+) of them (?:was|were) fetched again/g);
  const minutes = numbersIn(text, /oldest record was ([\d.]+)\smin old/g);
  return { repeats: sumOf(repeats, (count) => count), ageSeconds: Math.max(OLD_SECONDS, 60 * Math.max(...minutes)) };
}

function numbersIn(text: string, pattern: RegExp): number[] {
  return Array.from(text.matchAll(pattern), ([, digits = '']) => Number(digits.replaceAll(',', '')));
}
