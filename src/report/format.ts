import { unwrapped } from '../base/text/no-break.ts';
import { countText } from '../base/text/quantities.ts';
import type { Report } from '../output/report/report.ts';
import { commandText } from '../output/shell.ts';
import { changeTimeText } from '../wording/change-time.ts';
import type { FindingSpan } from '../wording/report.ts';

const NAMED_FILES = 3;
const fraction = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 });

export function titleOf({ files, isRedacted }: Report): string {
  if (isRedacted) return files.length === 1 ? 'Redacted capture' : 'Redacted captures';
  return files.length > NAMED_FILES ? `${files[0]} and ${files.length - 1} more files` : files.join(', ');
}

/** `0.25`, `1.3`, `7,180` */
export function amount(value: number): string {
  return value < 10 ? fraction.format(value) : countText(Math.round(value));
}

/** `2026-11-29`, in UTC. */
export function day(time: number): string {
  return new Date(time).toISOString().slice(0, -'T00:00:00.000Z'.length);
}

/** `18:14:47`, in UTC, with `decimals` decimal places. */
export function clock(time: number | string | null, decimals = 0): string {
  if (time === null) return 'unknown';
  const [, text = ''] = (typeof time === 'string' ? time : new Date(time).toISOString()).split('T');
  return text.slice(0, decimals === 0 ? 8 : 9 + decimals);
}

/** `18:14:47 to 18:14:59` */
export function spanText({ start, end, notBefore }: FindingSpan): string {
  const until = day(start) === day(end) ? clock(end) : `${day(end)} ${clock(end)}`;
  return changeTimeText({ notBefore: notBefore === undefined ? null : clock(notBefore), first: clock(start), last: until });
}

/** A command line that reads the report's input. Null if there are no `words`, or the report has no input arguments. */
export function commandOf({ inputArguments }: Report, words: readonly string[]): string | null {
  return inputArguments === null || words.length === 0 ? null : unwrapped(commandText(['kafka-dissect', ...words, ...inputArguments]));
}
