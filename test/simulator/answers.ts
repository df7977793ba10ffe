import type { FindingRow, SummaryRow } from '../../src/contract/rows.ts';
import type { GroupRow, ProgressState, TrafficRow } from '../../src/contract/traffic-rows.ts';
import { summary, traffic } from '../../src/library/analyses.ts';
import type { Capture } from './capture.ts';

/** What one command says about the group. */
export interface Answer {
  readonly groupRows: readonly GroupRow[];
  readonly state: ProgressState | 'absent';
  /** With the symptoms that are listed under them. */
  readonly problems: readonly FindingRow[];
  readonly possibleProblems: readonly FindingRow[];
}

export interface Answers {
  readonly summary: Answer;
  readonly traffic: Answer;
  /** The summary of a file that ends at `--until`, whose findings can't depend on later packets. Without `--until`, it is `summary`. */
  readonly cutSummary: Answer;
  /** The summary of a file that ends at `earlierEnd`, if there is one. */
  readonly earlierSummary: Answer | null;
}

export async function askProduct({ file, until, cutAt }: Capture, earlierEnd: number | null): Promise<Answers> {
  const settings = until ? { filter: { until: until.time } } : {};
  const summaryAnswer = answerOf(await summary(file, settings));
  return {
    summary: summaryAnswer,
    traffic: answerOf(await traffic(file, settings)),
    cutSummary: until ? answerOf(await summary(until.cutFile)) : summaryAnswer,
    earlierSummary: earlierEnd === null ? null : answerOf(await summary(cutAt(earlierEnd))),
  };
}

function answerOf(rows: readonly (SummaryRow | TrafficRow)[]): Answer {
  const groupRows = rows.filter((row) => row.type === 'group');
  const findings = rows.filter((row) => row.type === 'finding');
  // A break is rightly a problem of the capture, but none of the group.
  const problems = findings.filter(({ severity, code }) => severity === 'problem' && code !== 'capture-incomplete');
  const symptoms = findings.filter(({ causedBy }) => problems.some(({ id }) => id === causedBy));
  const possibleProblems = findings.filter(({ isPossibleProblem }) => isPossibleProblem);
  return { groupRows, state: groupRows[0]?.progress ?? 'absent', problems: [...problems, ...symptoms], possibleProblems };
}

export type Verdict = 'healthy' | 'bad' | 'undecided';

export function verdictOf({ state }: Answer): Verdict {
  if (state === 'unknown' || state === 'absent') return 'undecided';
  return state === 'falls-behind' || state === 'no-progress' ? 'bad' : 'healthy';
}
