import type { FindingRow } from '../../../src/contract/rows.ts';
import { summary } from '../../../src/library/analyses.ts';
import { captureOfView } from '../capture.ts';
import { type Partition, sumOf } from '../partition.ts';
import { play } from '../play.ts';
import { describeStory, type Story, TICK_SECONDS } from '../story.ts';
import type { View } from '../view.ts';
import type { World } from '../world.ts';
import { type Case, drawCase, type Fault } from './cases.ts';

/** All members have joined by then, so the capture lacks their timeouts and assignments. */
const MIDDLE_SECONDS = 30;
/** For how long a group is captured after its cure, besides twice its poll interval. */
const RECOVERY_SECONDS = 180;
/** More than is written between two automatic commits. */
const SMALL_LAG = 50;

export const views = {
  'from the start': {},
  'from the middle': { from: MIDDLE_SECONDS },
  "from the middle, on the member's host": { from: MIDDLE_SECONDS, host: 0 },
} satisfies Record<string, Partial<View>>;

/** Plays a seed's case with and without its cure, in each view. Returns one line for each law that it breaks. */
export async function brokenLaws(seed: number): Promise<string[]> {
  const drawn = drawCase(seed);
  const { story, fault } = drawn;
  const lines = await inEachView(play(story), (findings) => (fault ? faultsOfCause(findings, fault) : faultsOfLookAlike(findings, drawn)));

  if (fault !== null) {
    const cured = play(withCure(drawn, fault));
    if (!hasRecovered(cured)) lines.push('the advice did not cure the fault');
    lines.push(...(await inEachView(cured, (findings) => faultsAfterCure(findings, fault))));
  }
  return lines.map((line) => `seed ${seed} (${drawn.plot}): ${line} | ${describeStory(story)}`);
}

/** The operator follows the advice when the first capture ends. */
export function withCure({ story, faultyHosts }: Case, { cure }: Fault): Story {
  const { events, view, members } = story;
  return {
    ...story,
    events: [...events, ...faultyHosts.map((host) => ({ at: view.to, host, kind: cure }))],
    view: { ...view, to: view.to + 2 * members.pollIntervalSeconds + RECOVERY_SECONDS },
  };
}

export function captureOf(world: World, view: Partial<View>): Uint8Array {
  const { story } = world;
  return captureOfView({ ...world, story: { ...story, view: { ...story.view, ...view } } }, story.view.to).file;
}

async function inEachView(world: World, faultsOf: (findings: FindingRow[]) => Iterable<string>): Promise<string[]> {
  const lines: string[] = [];
  for (const [name, view] of Object.entries(views)) {
    const findings = (await summary(captureOf(world, view))).filter((row) => row.type === 'finding');
    for (const fault of faultsOf(findings)) lines.push(`${name}, ${fault}`);
  }
  return lines;
}

const isProblem = ({ severity, causedBy }: FindingRow) => severity === 'problem' && causedBy === null;
const isAbout = ({ code, title, text }: FindingRow, fault: Fault) => code === fault.code && fault.cause.test(`${title} ${text}`);

function* faultsOfCause(findings: readonly FindingRow[], fault: Fault): Generator<string> {
  const first = findings.find(isProblem);
  if (first === undefined || !isAbout(first, fault)) {
    yield `the first problem is not the cause: ${first?.title ?? 'there is none'}`;
    return;
  }

  if (first.hasEnded) yield 'the fault has ended without a cure';
  if (!fault.advice.test(first.advice ?? '')) yield `the advice lacks the cure: ${first.advice}`;
  if (findings.some(({ advice }) => /raise[^.]* \S*session\.timeout\.ms/.test(advice ?? ''))) yield 'a longer session is advised';
}

function* faultsOfLookAlike(findings: readonly FindingRow[], { isHealthy }: Case): Generator<string> {
  for (const finding of findings) {
    const { code, title } = finding;
    if (isHealthy && isProblem(finding)) yield `a healthy group has a problem: ${title}`;
    else if (code === 'commits-went-back' || title?.includes('max.poll.interval.ms')) yield `a false cause is named: ${title}`;
  }
}

function* faultsAfterCure(findings: readonly FindingRow[], fault: Fault): Generator<string> {
  const cause = findings.find((finding) => isAbout(finding, fault));
  if (cause === undefined) yield 'the cure hides the cause';
  else if (isProblem(cause) && !cause.hasEnded) yield `the cured fault has not ended: ${cause.title}`;

  for (const { title, isOngoing } of findings) if (isOngoing) yield `a problem goes on after the cure: ${title}`;
}

/** In the last minute, every partition had a working member, no committed offset went back, and the lag fell or was small. */
function hasRecovered({ partitions, story: { view } }: World): boolean {
  const from = view.to - 60;
  const isSteady = (partition: Partition) =>
    partition
      .samplesBetween(from, view.to)
      .every(({ at, isBlocked, committed }) => !isBlocked && committed >= partition.sampleAt(at - TICK_SECONDS).committed);
  const lagAt = (time: number) => sumOf(partitions, (partition) => partition.sampleAt(time).lag);
  return partitions.every(isSteady) && lagAt(view.to) < Math.max(lagAt(from), SMALL_LAG);
}
