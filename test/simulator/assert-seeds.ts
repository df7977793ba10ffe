import type { ExecutionContext } from 'ava';
import { checkSeed, failureOf, type Outcome } from './check.ts';
import { ACKS_ALL } from './story.ts';
import { describeTally } from './tally.ts';

export const firstSeeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

/** Fails with one line for each story that breaks a property. */
export async function assertSeedsPass(t: ExecutionContext, seeds: readonly number[], writing = ACKS_ALL): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const seed of seeds) outcomes.push(await checkSeed(seed, { writing }));

  const failures = outcomes.map(failureOf).filter((failure) => failure !== null);
  t.is(failures.length, 0, [...failures, describeTally(outcomes), 'To replay a seed, see test/simulator/README.md.'].join('\n'));
  return outcomes;
}
