// Says which findings of a whole recording agree with a finding of one host's part.

import type { FindingCode } from '../../../src/contract/findings.ts';
import type { Reported } from '../cuts/recording.ts';

/** The codes under which the whole may report the same harm, because it shows more of the event. */
const FULLER_CODES: Partial<Record<FindingCode, readonly FindingCode[]>> = {
  // Only the requests of several clients show that the broker answered nobody.
  'answers-slow': ['broker-unresponsive'],
  // One host deleted the topic, and another created it again with other configs.
  'records-deleted': ['topic-replaced'],
  'retention-cut': ['topic-replaced', 'change-undone'],
  'safety-lowered': ['topic-replaced'],
};

export function isSameFault({ row, linked }: Reported, other: Reported): boolean {
  const hasCode = other.row.code === row.code || FULLER_CODES[row.code]?.includes(other.row.code) === true;
  const groups = linked.finding.about.groups ?? [];
  const otherGroups = other.linked.finding.about.groups ?? [];
  const isOtherGroup = groups.length > 0 && otherGroups.length > 0 && !groups.some(({ id }) => otherGroups.some((each) => each.id === id));
  return hasCode && !isOtherGroup;
}

/** Probable causes of a part, each with what the whole says if it knows more and agrees. */
const CONFIRMATIONS: readonly (readonly [suspected: RegExp, confirmed: RegExp])[] = [];

/** Whether the whole gives the same probable cause, or proves it. */
export function isConfirmedBy({ row }: Reported, other: Reported): boolean {
  const suspected = row.probableCause ?? '';
  if (withoutValues(suspected) === withoutValues(other.row.probableCause ?? '')) return true;
  return CONFIRMATIONS.some(([cause, confirmation]) => cause.test(suspected) && confirmation.test(other.row.text));
}

/** A part may have other counts, and know a broker only by its address or a topic only by its id. */
const withoutValues = (text: string) => text.replaceAll(/(id )?"[^"]*"|\d[\d.:,]*/g, '');
