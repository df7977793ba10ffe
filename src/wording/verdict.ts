// The words for how serious findings are, which the summary and the report share.

import { pluralize } from '../base/text/quantities.ts';
import type { LabelledFindingRow } from './finding-lines.ts';

/** The checks detect only known faults, so the verdict must not read as a healthy cluster. */
export const NO_KNOWN_PROBLEM = 'no known problem';
export const PARTLY_CHECKED = 'part of the traffic could not be checked';

/** The most serious first. In NDJSON and for `--fail-on`, a possible problem is a notice. */
const LEVELS = ['problem', 'possible problem', 'notice'] as const;

export type FindingLevel = (typeof LEVELS)[number];

type JudgedFinding = Pick<LabelledFindingRow, 'severity' | 'isPossibleProblem'>;

export function levelOf({ severity, isPossibleProblem }: JudgedFinding): FindingLevel {
  return isPossibleProblem ? 'possible problem' : severity;
}

/** Precedes a finding that is shown without its "Unsure" line, and would otherwise look like a notice. */
export const POSSIBLE_PROBLEM_MARK = '[possible problem]';

/** `['1 problem', '3 notices']`, or with an adjective `['1 more problem', '3 more notices']`. */
export function levelCounts(findings: readonly JudgedFinding[], adjective?: 'more'): string[] {
  return LEVELS.flatMap((level) => {
    const { length } = findings.filter((finding) => levelOf(finding) === level);
    return length === 0 ? [] : pluralize(length, adjective ? `${adjective} ${level}` : level);
  });
}

/** How many problems a filter leaves out. */
export interface HiddenProblems {
  readonly proven: number;
  readonly possible: number;
}

/** `2 problems and 1 possible problem`. Empty if there are none. */
export function hiddenProblemsText({ proven, possible }: HiddenProblems): string {
  const counts = [proven > 0 && pluralize(proven, 'problem'), possible > 0 && pluralize(possible, 'possible problem')];
  return counts.filter(Boolean).join(' and ');
}

/** The verdict as whole sentences. */
export function noProblemText(isPartlyChecked: boolean): string {
  const limit = isPartlyChecked ? PARTLY_CHECKED : 'that does not rule out other faults';
  return `The checks found ${NO_KNOWN_PROBLEM}, but ${limit}.`;
}
