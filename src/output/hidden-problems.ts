// What the summary and the report say in place of "no known problem" if a filter leaves out problems.

import { type HiddenProblems, hiddenProblemsText } from '../wording/verdict.ts';

export const NO_HIDDEN_PROBLEMS: HiddenProblems = { proven: 0, possible: 0 };

/** `1 problem outside the filter`; null if there is none. */
export function outsideFilterText(hidden: HiddenProblems): string | null {
  const counts = hiddenProblemsText(hidden);
  return counts === '' ? null : `${counts} outside the filter`;
}

/** The verdict if no problem matches the filter; null if the capture has no other problem either. */
export function outsideFilterVerdict(hidden: HiddenProblems): string | null {
  const counts = hiddenProblemsText(hidden);
  if (counts === '') return null;

  const pronoun = hidden.proven + hidden.possible === 1 ? 'that problem' : 'them';
  return `No problem matches the filter, but the capture has ${counts} outside it. Run the command without the filter to see ${pronoun}.`;
}
