// Says which findings of a whole recording agree with a finding of one host's part.

import type { FindingCode } from '../../../src/contract/findings.ts';
import type { Reported } from '../cuts/recording.ts';

/** The codes under which the whole may report the same harm, because it shows more of the event. */
const FULLER_CODES: Partial<Record<FindingCode, readonly FindingCode[]>> = {
  // Only the requests of several clients show that the broker answered nobody.
  'answers-slow': ['broker-unresponsive'],
  // Another host's request shows why: it created the topic again, replaced all its configs, or had made the change that was undone.
  'records-deleted': ['topic-replaced'],
  'retention-cut': ['topic-replaced', 'configs-reset', 'change-undone'],
  'safety-lowered': ['topic-replaced', 'configs-reset'],
};

export function isSameFault({ row, linked }: Reported, other: Reported): boolean {
  const hasCode = other.row.code === row.code || FULLER_CODES[row.code]?.includes(other.row.code) === true;
  const groups = linked.finding.about.groups ?? [];
  const otherGroups = other.linked.finding.about.groups ?? [];
  const isOtherGroup = groups.length > 0 && otherGroups.length > 0 && !groups.some(({ id }) => otherGroups.some((each) => each.id === id));
  return hasCode && !isOtherGroup;
}

/** Probable causes of a part, each with what the whole says if it knows more and agrees. */
const CONFIRMATIONS: readonly (readonly [suspected: RegExp, confirmed: RegExp])[] = [
  [/^The change caused this/, /^Client "[^"]*" changed /],
  [/^The broker went down/, /stopped abruptly/],
  [/^The broker came back at another address/, /had cached the old address/],
  [/^Nothing listens on that address/, /^advertised-unreachable/],
  [/, or the client's host was unreachable/, /the client's host was unreachable/],
  [/^The listener has no TLS/, /so it has no TLS/],
  [/^The listener requires a SASL login/, /The listener requires a SASL login/],
  [/^The coordinator aborted the transaction/, /The coordinator aborted the transaction/],
  [/^It is transaction "/, /^Transaction "/],
];

/** Whether the whole gives the same probable cause, or proves it. */
export function isConfirmedBy({ row }: Reported, other: Reported): boolean {
  const suspected = row.probableCause ?? '';
  if (withoutValues(suspected) === withoutValues(other.row.probableCause ?? '')) return true;

  const statements = [other.row.cause, other.row.text, other.linked.cause?.rule.code];
  return CONFIRMATIONS.some(([cause, confirmation]) => cause.test(suspected) && statements.some((each) => confirmation.test(each ?? '')));
}

/** A part may have other counts, and know a broker only by its address or a topic only by its id. */
const withoutValues = (text: string) => text.replaceAll(/(id )?"[^"]*"|\d[\d.:,]*/g, '');
