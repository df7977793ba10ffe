import { isDeepStrictEqual } from 'node:util';
import type { GroupRow } from '../../src/contract/traffic-rows.ts';
import { type Answer, type Answers, type Verdict, verdictOf } from './answers.ts';
import { storyTimeOf } from './capture.ts';
import { HEARTBEAT_INTERVAL_SECONDS } from './client-models.ts';
import { MARGIN_RECORDS, type Truth } from './truth.ts';
import type { Period } from './view.ts';

export interface Property {
  readonly name: string;
  /** Doesn't see the answers, so that the product can't escape a property by saying less. */
  appliesTo(truth: Truth): boolean;
  /** What is wrong, or null if the property holds. */
  faultOf(answers: Answers, truth: Truth): string | null;
}

export const properties: readonly Property[] = [
  {
    name: 'a visible stall is not healthy',
    appliesTo: (truth) => truth.showsStall,
    faultOf: ({ summary }) => forbid('healthy', summary),
  },
  { name: 'a healthy group raises no alarm', appliesTo: (truth) => truth.isHealthyStream, faultOf: falseAlarm },
  { name: 'no lag exceeds the truth', appliesTo: () => true, faultOf: excessiveLag },
  { name: 'summary and traffic have the same group rows', appliesTo: () => true, faultOf: differenceInRows },
  { name: 'a long stall is a bad state', appliesTo: (truth) => truth.showsLongStall, faultOf: missingBadState },
  {
    name: '--until agrees with a cut file',
    appliesTo: (truth) => truth.story.view.until !== null,
    faultOf({ summary, cutSummary }) {
      // Later packets, such as a Metadata response, may settle a doubt or raise one.
      if (verdictOf(summary) === 'undecided' || verdictOf(cutSummary) === 'undecided') return null;
      return summary.state === cutSummary.state ? null : `${summary.state}, but ${cutSummary.state} in the cut file`;
    },
  },
  {
    name: 'health beside a hidden stall is partial',
    appliesTo: (truth) => truth.isStalled && !truth.showsStall,
    faultOf: ({ summary }) => (summary.groupRows.every((row) => row.isProgressPartial) ? null : forbid('healthy', summary)),
  },
  { name: 'a long stall is a problem', appliesTo: (truth) => truth.showsLongStall, faultOf: missingProblem },
  {
    name: 'a shrinking lag is not a bad state',
    appliesTo: (truth) => truth.showsShrinkingLag,
    faultOf: ({ summary }) => forbid('bad', summary),
  },
  {
    name: 'a lasting consumer-stopped problem goes with no-progress',
    appliesTo: (truth) => truth.isStalled,
    faultOf({ cutSummary: { problems, state } }, truth) {
      const stalls = problems.filter(({ code, severity }) => code === 'consumer-stopped' && severity === 'problem');
      const reportsLastingStall = stalls.some(({ lastTime }) => lastTime !== null && truth.isAfterPastStalls(storyTimeOf(lastTime)));
      return reportsLastingStall && state !== 'no-progress' ? state : null;
    },
  },
  {
    name: 'a bad state has a finding, and an ongoing stall has a bad state',
    appliesTo: () => true,
    faultOf({ cutSummary }) {
      const { state, problems, possibleProblems } = cutSummary;
      if (verdictOf(cutSummary) === 'bad') return problems.length + possibleProblems.length > 0 ? null : `${state} without a finding`;

      const stall = problems.find(
        ({ code, isOngoing }) => isOngoing && ['consumer-stopped', 'consumer-stuck', 'lag-growing'].includes(code),
      );
      return stall ? `${state} beside an ongoing ${stall.code}` : null;
    },
  },
  { name: 'a consumer that exits or is killed is a problem', appliesTo: (truth) => truth.showsAbandonedGroup, faultOf: missingProblem },
  { name: 'a second stall is a bad state', appliesTo: (truth) => truth.showsSecondStall, faultOf: missingBadState },
  { name: 'a finished job raises no alarm', appliesTo: (truth) => truth.showsFinishedJob, faultOf: falseAlarm },
  { name: 'regular long batches raise no alarm', appliesTo: (truth) => truth.showsHealthyBatches, faultOf: falseAlarm },
  {
    name: 'a longer capture keeps a reported stall',
    appliesTo: (truth) => truth.earlierStallTime !== null && !truth.hidesSuccessor,
    faultOf: lostStall,
  },
  { name: 'no reported stall includes a commit', appliesTo: () => true, faultOf: inventedStall },
  { name: 'long transactions and whole files raise no alarm', appliesTo: (truth) => truth.isHealthyWithLargeSteps, faultOf: falseAlarm },
  { name: "a stall's lag was reached at one time", appliesTo: () => true, faultOf: excessivePeakLag },
  { name: "a stalled group's lag is whole, or marked as a lower bound", appliesTo: (truth) => truth.isStalled, faultOf: understatedLag },
];

/** The right verdict for a group that is clearly stalled or clearly healthy. Null for all others. */
export function expectedVerdict(truth: Truth): Verdict | null {
  if (!truth.showsGroupOffsets) return null;
  if (truth.showsStall) return 'bad';
  return truth.isHealthyStream || truth.showsShrinkingLag ? 'healthy' : null;
}

function forbid(verdict: Verdict, answer: Answer): string | null {
  return verdictOf(answer) === verdict ? answer.state : null;
}

function missingBadState({ summary }: Answers): string | null {
  return verdictOf(summary) === 'bad' ? null : summary.state;
}

function missingProblem({ cutSummary }: Answers, truth: Truth): string | null {
  if (cutSummary.problems.length === 0) return 'no problem';

  const coversStall = cutSummary.problems.some(({ lastTime }) => lastTime !== null && truth.isInLongStall(storyTimeOf(lastTime)));
  return coversStall ? null : 'only a problem that ended before this stall';
}

function reportedStalls({ problems }: Answer): Period[] {
  return problems
    .filter(({ code }) => code === 'consumer-stopped' || code === 'consumer-stuck')
    .flatMap(({ firstTime, lastTime }) => (firstTime && lastTime ? { from: storyTimeOf(firstTime), to: storyTimeOf(lastTime) } : []));
}

function lostStall({ earlierSummary, cutSummary }: Answers): string | null {
  const longestSeconds = (answer: Answer) => Math.max(0, ...reportedStalls(answer).map(({ from, to }) => Math.round(to - from)));
  const earlierSeconds = earlierSummary === null ? 0 : longestSeconds(earlierSummary);
  const laterSeconds = longestSeconds(cutSummary);
  // A stall that goes out of view ends at its member's last captured heartbeat.
  const isKept = laterSeconds >= earlierSeconds - HEARTBEAT_INTERVAL_SECONDS;
  return isKept ? null : `${earlierSeconds} s in a shorter capture, but ${laterSeconds} s in this one`;
}

function inventedStall({ cutSummary }: Answers, truth: Truth): string | null {
  const stall = reportedStalls(cutSummary).find((period) => !truth.hasUnchangedOffset(period));
  return stall ? `all offsets advanced between ${Math.round(stall.from)} and ${Math.round(stall.to)}` : null;
}

function falseAlarm({ summary }: Answers): string | null {
  if (summary.problems.length === 0) return forbid('bad', summary);
  return `${summary.state}, with the problem ${summary.problems.map(({ code }) => code).join(', ')}`;
}

function excessiveLag({ summary, traffic }: Answers, truth: Truth): string | null {
  for (const { topic, lag, measuredLag, withoutCommit, lastKnown } of [...summary.groupRows, ...traffic.groupRows]) {
    const highestLag = Math.max(lag ?? 0, (measuredLag?.latest ?? 0) + (withoutCommit?.lagAtLeast ?? 0));
    const maxLag = truth.maxLagSince(topic, lastKnown ? storyTimeOf(lastKnown.time) : truth.end);
    if (highestLag > maxLag + MARGIN_RECORDS) return `lag ${highestLag} in ${topic}, but truly at most ${maxLag}`;
  }
  return null;
}

function understatedLag({ summary }: Answers, truth: Truth): string | null {
  for (const { topic, measuredLag, withoutCommit, lastKnown, partitions, partitionsKnown, isPartitionCountKnown } of summary.groupRows) {
    const isOfAllPartitions = isPartitionCountKnown && partitionsKnown === partitions;
    if (measuredLag === null || measuredLag.isLowerBound || withoutCommit || lastKnown || !isOfAllPartitions) continue;

    const minLag = truth.minLagAtEnd(topic);
    if (measuredLag.latest < minLag - MARGIN_RECORDS) return `lag ${measuredLag.latest} in ${topic}, but truly at least ${minLag}`;
  }
  return null;
}

function excessivePeakLag({ cutSummary }: Answers, { peakLag }: Truth): string | null {
  const stall = cutSummary.problems.find(({ code, count }) => code === 'consumer-stopped' && count > peakLag);
  return stall ? `its lag reached ${stall.count}, but truly at most ${peakLag}` : null;
}

function differenceInRows({ summary, traffic }: Answers): string | null {
  if (summary.groupRows.length !== traffic.groupRows.length) {
    return `${summary.groupRows.length} rows, but ${traffic.groupRows.length} in traffic`;
  }

  for (const row of summary.groupRows) {
    const other = traffic.groupRows.find(({ topic }) => topic === row.topic);
    const keys = Object.keys({ ...row, ...other }) as (keyof GroupRow)[];
    const differingKeys = keys.filter((key) => !isDeepStrictEqual(row[key], other?.[key]));
    if (differingKeys.length > 0) return `the rows of ${row.topic} differ in ${differingKeys.join(', ')}`;
  }
  return null;
}
