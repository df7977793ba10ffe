import { groupBy } from '../base/collections.ts';
import { alternativesText, pluralizeRaw } from '../base/text/quantities.ts';
import type { SummaryRecord } from '../contract/records.ts';
import { hidesTraffic, totalOf, type Unread } from '../contract/unread.ts';
import { withoutResponseCounts } from '../wording/reasons.ts';
import { skippedText } from '../wording/unread.ts';

export interface SummaryStyle {
  /** The names of the APIs whose exchanges are counted; null if all are. */
  readonly countedApis?: readonly string[] | null;
  /** The output is about other APIs too, so a count of the exchanges would mislead. */
  readonly isAnalysis?: boolean;
}

/** The closing summary: a headline, and one indented line for each kind of count. */
export function summaryLines(summary: SummaryRecord, style: SummaryStyle = {}): string[] {
  const { connections, frames } = summary;
  const lost = lossCounts(summary.unread);
  const skipped = skippedText(summary.unread, (bytes) => pluralizeRaw(bytes, 'byte'));
  return [
    headline(summary),
    `  connections  ${connections.kafka} Kafka, ${connections.tls} TLS, ${connections.other} other`,
    `  frames       ${pluralizeRaw(frames.requests, 'request')}, ${pluralizeRaw(frames.responses, 'response')}`,
    ...(style.isAnalysis ? [] : [`  exchanges    ${exchangesText(summary, style)}`]),
    ...(summary.duplicatesSkipped === undefined ? [] : [`  copies       ${summary.duplicatesSkipped} left out`]),
    ...(skipped === null ? [] : [`  skipped      ${skipped}`]),
    `  lost         ${lost.join(', ') || (skipped === null ? 'nothing' : 'nothing, apart from the skipped bytes')}`,
  ];
}

/** With a time range, the record counts only the packets in it, but all connections that were read. */
function headline({ packets, bytes, firstTime, lastTime, filter }: SummaryRecord): string {
  const hasTimeRange = /--(since|until)\b/.test(filter ?? '');
  if (hasTimeRange && packets === 0) return 'found no packets in the time range';

  const span = firstTime === null || lastTime === null ? 'no timestamps' : `${firstTime} to ${lastTime}`;
  return `read ${pluralizeRaw(packets, 'packet')}, ${pluralizeRaw(bytes, 'byte')}, ${span}`;
}

/** `tcp-gap 3 (1448 bytes)` for each diagnostic code, and then the TLS connections. */
function lossCounts(unread: readonly Unread[]): string[] {
  // A malformed subscription hides no traffic, but it has a warning, and makes `--strict` fail.
  const losses = unread.filter((each) => hidesTraffic(each) || each.reason === 'consumer-data');
  const byDiagnostic = groupBy(losses, ({ diagnostic }) => diagnostic);
  return Array.from(byDiagnostic, ([diagnostic, all]) => {
    const { count, bytes } = totalOf(all);
    if (diagnostic === 'not-kafka') return `${pluralizeRaw(count, 'TLS connection')} not decrypted`;
    return `${diagnostic} ${count}${bytes === 0 ? '' : ` (${pluralizeRaw(bytes, 'byte')})`}`;
  });
}

function exchangesText(record: SummaryRecord, { countedApis = null }: SummaryStyle): string {
  const counts = exchangeCounts(record);
  const { complete, partial, unanswered } = record.exchanges;
  const hasNone = complete + partial + unanswered === 0 && !record.filteredOut;
  if (countedApis === null || !hasNone) return counts;

  // A count of 0 must not read as a capture without Kafka traffic.
  return `${counts} (only ${alternativesText(countedApis)} is counted here; "frames" has all APIs)`;
}

function exchangeCounts(record: SummaryRecord): string {
  const { filteredOut = 0 } = record;
  const { complete, partial, unanswered } = record.exchanges;
  if (filteredOut > 0 && complete + partial + unanswered === 0) return `none shown, ${filteredOut} left out by filters`;

  const others = withoutResponseCounts(record).flatMap(([count, words], at) => (at === 0 || count > 0 ? `${count} ${words}` : []));
  return `${complete} complete, ${partial} partial, ${others.join(', ')}${filteredOut === 0 ? '' : `, ${filteredOut} more left out by filters`}`;
}
