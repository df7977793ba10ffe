import { sumOf } from '../../base/collections.ts';
import { countText, durationText, pluralize } from '../../base/text/quantities.ts';
import type { BodyRow } from '../../contract/block-rows.ts';
import type { SummaryRow } from '../../contract/rows.ts';
import { hidesTraffic } from '../../contract/unread.ts';
import { clauses } from '../../phrases/words.ts';
import { noFaultText } from '../../wording/verdict.ts';
import type { Cells } from './cells.ts';
import type { Cell } from './table.ts';

/** Several checks need this long to see a trend, or to rule out a normal pause such as a session timeout. */
const ENOUGH_SECONDS = 60;

/** The first line of a summary without findings. */
export function verdictText(rows: readonly (SummaryRow | BodyRow)[], cells: Cells): Cell {
  const hasUnread = rows.some((row) => row.type === 'capture' && row.unread.some(hidesTraffic));
  return cells.plain(noFaultText(hasUnread));
}

/** The last lines of a summary without findings: what was checked, and how to go on. `hasPage`: a page has been suggested above. */
export function verdictFooters(rows: readonly (SummaryRow | BodyRow)[], hasPage: boolean, cells: Cells): Cell[] {
  const checked = checkedText(rows);
  const seconds = rows.find((row) => row.type === 'capture')?.seconds ?? ENOUGH_SECONDS;
  const tooShort = `${durationText(seconds * 1000)} is too short for some checks: capture for at least a minute.`;
  const needsPage = !hasPage && rows.some(({ type }) => type === 'api');
  return [
    ...(checked ? [cells.muted(`Checked for known faults: ${checked}.`)] : []),
    ...(seconds < ENOUGH_SECONDS ? [cells.plain(tooShort)] : []),
    ...(needsPage ? [cells.exactCommand(['describe'], 'Choose a topic, group or client to check: ')] : []),
  ];
}

/** How many requests, topics, groups and network paths were checked for findings. Empty if there were none. */
function checkedText(rows: readonly (SummaryRow | BodyRow)[]): string {
  const requests = sumOf(rows, (row) => (row.type === 'api' ? row.requests : 0));
  const totals = rows.find((row) => row.type === 'capture');
  // The totals count topics with traffic and groups with commits. The rows may also name topics without traffic, and groups that only rebalanced.
  const named = (names: readonly string[]) => new Set(names).size;
  const blocks = sumOf(rows, (row) => (row.type === 'blocks' && row.kind === 'topics' ? row.blocks.length + row.omitted : 0));
  const topics = Math.max(
    totals?.topics ?? 0,
    blocks,
    named(rows.flatMap((row) => (row.type === 'topic' || row.type === 'created' || row.type === 'group' ? row.topic : []))),
  );
  const groups = Math.max(
    totals?.groups ?? 0,
    named(rows.flatMap((row) => (row.type === 'group' || row.type === 'rebalance' ? row.group : []))),
  );
  const measuredPaths = rows.filter((row) => row.type === 'path' && (row.toServer.segments ?? row.toClient.segments) !== null);
  const counted = (count: number, noun: string) => count > 0 && pluralize(count, noun);
  return clauses(
    counted(requests, 'request'),
    // A topic that was only replicated or created has no block.
    blocks > 0 && blocks < topics ? `${pluralize(topics, 'topic')} (${countText(blocks)} with client traffic)` : counted(topics, 'topic'),
    counted(groups, 'group'),
    counted(measuredPaths.length, 'network path'),
  );
}
