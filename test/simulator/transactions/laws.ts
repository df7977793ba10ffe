import type { FindingCode } from '../../../src/contract/findings.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { summary } from '../../../src/library/analyses.ts';
import { CONSUMER_HOST } from './consumer.ts';
import { followAdvice } from './operator.ts';
import { Simulation } from './simulation.ts';
import { causesOf, describeStory, drawStory, type Story } from './story.ts';

/** A hanging transaction in a capture from the middle takes two: one to run find-hanging, and one to abort what the capture then shows. */
const MAX_ROUNDS_OF_ADVICE = 2;
/** How long the operator waits after a step. A producer that timed out needs several of its long transactions to prove a cure. */
const WAIT_SECONDS = 120;

/** Plays a seed's story. Returns one line with the laws that it breaks and the story, or null if all hold. */
export async function checkSeed(seed: number): Promise<string | null> {
  const story = drawStory(seed);
  const faults = await Array.fromAsync(faultsOf(story));
  return faults.length === 0 ? null : `seed ${seed}: ${faults.join('; ')} | ${describeStory(story)}`;
}

/** The simulation at the time at which the operator first asks. */
export function playUntilAsked(story: Story): Simulation {
  const simulation = new Simulation(story);
  simulation.run(story.askedAt);
  return simulation;
}

/** Follows the advice of the first problem until the story is healthy. Returns a fault if that fails. */
export async function cure(simulation: Simulation): Promise<string | null> {
  for (let round = 0; round < MAX_ROUNDS_OF_ADVICE; round++) {
    const [first] = await problemsIn(simulation);
    const advice = first?.advice ?? '';
    if (!followAdvice(simulation, advice)) return `[the advice cures it] nothing to do in "${advice}"`;

    simulation.run(WAIT_SECONDS);
    if (simulation.isHealthy) return null;
  }
  return '[the advice cures it] the fault goes on';
}

async function* faultsOf(story: Story): AsyncGenerator<string> {
  const causes = causesOf(story);
  const simulation = playUntilAsked(story);
  const problems = await problemsIn(simulation);
  yield* faultsAtHosts(simulation, causes);
  if (causes.length === 0) {
    if (problems.length > 0) yield `[a healthy story has no problem] ${listOf(problems)}`;
    return;
  }

  if (simulation.isHealthy) throw new Error(`seed ${story.seed} has no fault`);
  const [first] = problems;
  if (first === undefined || !causes.includes(first.code)) {
    yield `[the true cause is the first problem] ${listOf(problems)}`;
    return;
  }
  // Only the TxnOffsetCommit shows that the transaction with the pending offsets is the one that blocks the consumer.
  const lacksLink = story.plot === 'is replaced under another id' && story.capturedFrom > story.plotAt;
  if (problems.length > (lacksLink ? 2 : 1)) yield `[one cause is one problem] ${listOf(problems)}`;
  if (!first.isOngoing) yield `[without a cure, it is still going on] ${listOf([first])}`;

  const failedCure = await cure(simulation);
  if (failedCure !== null) {
    yield failedCure;
    return;
  }

  const laterProblems = await problemsIn(simulation);
  const isCauseKept = laterProblems.some(({ code }) => causes.includes(code));
  if (!isCauseKept || !laterProblems.every(({ hasEnded }) => hasEnded)) yield `[after a cure, it has ended] ${listOf(laterProblems)}`;
}

/** A host may show too little to name the cause. That of a fenced producer has only its errors. */
async function* faultsAtHosts(simulation: Simulation, causes: readonly FindingCode[]): AsyncGenerator<string> {
  const isFalse = ({ code, severity }: FindingRow) => severity === 'problem' && code !== 'request-refused' && !causes.includes(code);
  for (const host of [simulation.producers[0].deployment.host, CONSUMER_HOST]) {
    const others = (await problemsIn(simulation, host)).filter(isFalse);
    if (others.length > 0) yield `[a client's host blames nothing else] host ${host}: ${listOf(others)}`;
  }
}

/** The problems and possible problems that are no symptoms. */
async function problemsIn(simulation: Simulation, host: number | null = null): Promise<FindingRow[]> {
  const findings = (await summary(simulation.capture(host))).filter((row) => row.type === 'finding');
  return findings.filter(({ severity, isPossibleProblem, causedBy }) => (severity === 'problem' || isPossibleProblem) && causedBy === null);
}

function listOf(problems: readonly FindingRow[]): string {
  return problems.map(({ code, title, hasEnded }) => `${code}${hasEnded ? ' (ended)' : ''}: ${title}`).join(', ') || 'no problem';
}
