import { counted } from '../base/text/quantities.ts';
import type { SummaryRecord } from '../contract/records.ts';
import { undecryptedCount } from '../contract/tls-words.ts';
import { countedLosses, edgeBytes } from './losses.ts';

export interface SummaryStyle {
  /** The API whose exchanges are counted, where the output is about other APIs too. */
  readonly countedApi?: string | undefined;
  /** On a terminal, counts that could mislead are omitted. Elsewhere all lines are kept, because scripts parse them. */
  readonly isTerminal?: boolean;
}

/** The closing summary: a headline, and one indented line for each kind of count. */
export function summaryLines(summary: SummaryRecord, { countedApi, isTerminal = false }: SummaryStyle = {}): string[] {
  const { connections, frames, firstTime, lastTime } = summary;
  const span = firstTime === null || lastTime === null ? 'no timestamps' : `${firstTime} to ${lastTime}`;
  const lost = countedLosses(summary.lost).map(
    ({ code, count, bytes }) => `${code} ${count}${bytes === 0 ? '' : ` (${counted(bytes, 'byte')})`}`,
  );
  const edges = edgeBytes(summary.lost);
  const undecrypted = undecryptedCount(summary);
  if (undecrypted > 0) lost.push(`${counted(undecrypted, 'TLS connection')} not decrypted (see --keylog)`);
  const exchanges = `  exchanges    ${exchangesText(summary)}${countedApi === undefined ? '' : ` (${countedApi})`}`;
  const skipped = `  skipped      ${counted(edges, 'byte')} in flight when the capture began or ended`;
  return [
    `read ${counted(summary.packets, 'packet')}, ${counted(summary.bytes, 'byte')}, ${span}`,
    `  connections  ${connections.kafka} Kafka, ${connections.tls} TLS, ${connections.other} other`,
    `  frames       ${counted(frames.requests, 'request')}, ${counted(frames.responses, 'response')}`,
    ...(isTerminal && countedApi !== undefined ? [] : [exchanges]),
    ...(edges === 0 ? [] : [skipped]),
    `  lost         ${lost.join(', ') || (edges === 0 ? 'nothing' : 'nothing, apart from the skipped bytes')}`,
  ];
}

function exchangesText({ exchanges: { complete, partial, unanswered }, filteredOut = 0 }: SummaryRecord): string {
  if (filteredOut > 0 && complete + partial + unanswered === 0) return `none shown, ${filteredOut} left out by filters`;
  return `${complete} complete, ${partial} partial, ${unanswered} unanswered${filteredOut === 0 ? '' : `, ${filteredOut} more left out by filters`}`;
}
