import { askProduct, type Verdict, verdictOf } from './answers.ts';
import { captureOfView, endOf } from './capture.ts';
import { play } from './play.ts';
import { drawStory } from './plots.ts';
import { expectedVerdict, type Property, properties } from './properties.ts';
import { ACKS_ALL, describeStory, type Story } from './story.ts';
import { Truth } from './truth.ts';

export interface Outcome {
  readonly story: Story;
  readonly applied: readonly Property[];
  readonly faults: ReadonlyMap<Property, string>;
  /** Null unless the group is clearly stalled or clearly healthy. */
  readonly verdict: { readonly expected: Verdict; readonly actual: Verdict } | null;
}

/** Plays a seed's story, and compares the product's answers with the truth. A dry run only finds the properties that apply. */
export async function checkSeed(seed: number, { isDryRun = false, writing = ACKS_ALL } = {}): Promise<Outcome> {
  const story = drawStory(seed, writing);
  const world = play(story);
  const end = endOf(world);
  const faults = new Map<Property, string>();
  if (end === null) return { story, applied: [], faults, verdict: null };

  const truth = new Truth(world, end);
  const applied = properties.filter((property) => property.appliesTo(truth));
  if (isDryRun) return { story, applied, faults, verdict: null };

  const answers = await askProduct(captureOfView(world, end), truth.earlierStallTime).catch((cause: unknown) => {
    throw new Error(`seed ${seed}: ${cause} | ${describeStory(story)}`, { cause });
  });
  for (const property of applied) {
    const fault = property.faultOf(answers, truth);
    if (fault !== null) faults.set(property, fault);
  }

  const expected = expectedVerdict(truth);
  return { story, applied, faults, verdict: expected === null ? null : { expected, actual: verdictOf(answers.summary) } };
}

/** One line with the seed, its faults and its story, or null if all properties hold. */
export function failureOf({ story, faults }: Outcome): string | null {
  if (faults.size === 0) return null;

  const descriptions = [...faults].map(([{ name }, fault]) => `[${name}] ${fault}`);
  return `seed ${story.seed}: ${descriptions.join('; ')} | ${describeStory(story)}`;
}
