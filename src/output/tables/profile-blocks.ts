import { sumOf } from '../../base/collections.ts';
import { countText, many, plural } from '../../base/text/quantities.ts';
import { exactPattern } from '../../contract/exact-pattern.ts';
import type { ProfileRow } from '../../contract/profile-row.ts';
import { identityTexts, profileTitle, settingsText, unusualFirst } from '../../contract/profile-words.ts';
import type { SummaryRow } from '../../contract/rows.ts';
import { clauses } from '../../phrases/words.ts';
import type { Cells } from './cells.ts';
import type { ProfileSample } from './profile-sample.ts';
import type { TablePrinter } from './table.ts';

/** Lines available for profiles. With the heading of `summary` above and two commands below, they fit a terminal of 24 lines. */
const SCREEN_LINES = 11;
const MAX_RARE_PROFILES = 2;

/** `short` omits minor settings and usual values. `title` is only the first line. */
type Form = 'full' | 'short' | 'title';

/** Who a client is, what it did, and its settings. In a pipe it is one line. */
export function profileBlock(row: ProfileRow, printer: TablePrinter, cells: Cells, form: Form = 'full'): string {
  const span = cells.times.clockRange(row);
  const settings = settingsText(row, form === 'full' ? form : 'short');
  const label = form === 'full' ? 'Settings' : 'Settings (usual values omitted)';
  const details = [
    cells.muted([span, ...identityTexts(row)].filter(Boolean).join('  ')),
    ...row.lines.map(({ text, isUnusual }) => (isUnusual ? cells.notable(text) : cells.plain(text))),
    cells.muted(settings && `${label}: ${settings}`),
  ].filter(({ text }) => form !== 'title' && text !== '');
  return printer.item(cells.plain('•'), [cells.heading(profileTitle(row)), ...details], 0);
}

/** All profiles in full, for `--rows profile`. */
export function allProfiles(rows: readonly ProfileRow[], printer: TablePrinter, cells: Cells): string {
  if (rows.length === 0) return '';
  const blocks = unusualFirst(rows).map((row) => profileBlock(row, printer, cells));
  return printer.text(cells.heading(headingOf('Clients', cells))) + blocks.join(printer.width === null ? '' : '\n');
}

/** For a summary without problems: as many unusual clients as fit on a screen, and a count of the others. */
export function unusualProfiles(sample: ProfileSample, printer: TablePrinter, cells: Cells): string {
  if (sample.clients === 0) return '';
  const candidates = sample.candidates();
  const blocks = blocksThatFit(candidates, printer, cells);
  const [first] = candidates;
  const choice = first && (first.clientId ? ['--client-id', exactPattern(first.clientId)] : ['--client', first.client]);
  const [trace = cells.command(['trace'], 'Step by step: ')] = choice
    ? cells.commandUnlessRedacted(['trace', ...choice], 'Step by step: ')
    : [];
  const rest = restText(sample.clients - blocks.length, Math.max(0, sample.unusualClients - blocks.length), blocks.length > 0);
  // A pseudonym can't be given as a client id.
  const page = cells.isRedacted
    ? cells.command(['summary', '--rows', 'profile'], `${rest}All profiles: `)
    : cells.exactCommand(['describe', '--client-id', 'ID'], `${rest}A client's page: `);
  const footers = [page, trace].map((cell) => printer.text(cell));
  const heading = blocks.length > 0 ? printer.text(cells.heading(headingOf('Clients, unusual ones first', cells))) : '';
  return heading + blocks.join('') + footers.join('');
}

/** For a summary of many clients without problems: the titles of the few that differ from all others. */
export function rareProfiles(sample: ProfileSample, printer: TablePrinter, cells: Cells): string {
  const rare = sample.rare();
  if (rare.length === 0) return '';
  const count = rare.length > MAX_RARE_PROFILES ? ` (the first ${MAX_RARE_PROFILES})` : '';
  const titles = rare.slice(0, MAX_RARE_PROFILES).map((row) => profileBlock(row, printer, cells, 'title'));
  return printer.text(cells.heading(headingOf(`Clients unlike the others${count}`, cells))) + titles.join('');
}

/**
 * The first profile in short form, and the titles of as many others as fit. These are expanded to the short form too while there is room.
 */
function blocksThatFit(rows: readonly ProfileRow[], printer: TablePrinter, cells: Cells): string[] {
  const fits = (blocks: readonly string[]) => printer.width === null || blocks.join('').split('\n').length - 1 <= SCREEN_LINES;
  let blocks = rows.map((row, index) => profileBlock(row, printer, cells, index > 0 && row.unusual.length > 0 ? 'title' : 'short'));
  while (blocks.length > 1 && !fits(blocks)) blocks.pop();
  for (const [index, row] of rows.slice(0, blocks.length).entries()) {
    const longer = blocks.with(index, profileBlock(row, printer, cells, 'short'));
    if (fits(longer)) blocks = longer;
  }
  return blocks;
}

/** How many requests, topics, groups and network paths were checked for findings. Empty if there were none. */
export function checkedText(rows: readonly SummaryRow[]): string {
  const requests = sumOf(rows, (row) => (row.type === 'api' ? row.requests : 0));
  const totals = rows.find((row) => row.type === 'capture');
  // The totals count what has traffic or commits, but the tables may also name new topics, and groups that only rebalanced.
  const named = (names: readonly string[]) => new Set(names).size;
  const topics = Math.max(
    totals?.topics ?? 0,
    named(rows.flatMap((row) => (row.type === 'topic' || row.type === 'created' ? row.topic : []))),
  );
  const groups = Math.max(
    totals?.groups ?? 0,
    named(rows.flatMap((row) => (row.type === 'group' || row.type === 'rebalance' ? row.group : []))),
  );
  const measuredPaths = rows.filter((row) => row.type === 'path' && (row.toServer.segments ?? row.toClient.segments) !== null);
  const counted = (count: number, noun: string) => count > 0 && many(count, noun);
  return clauses(
    counted(requests, 'request'),
    counted(topics, 'topic'),
    counted(groups, 'group'),
    counted(measuredPaths.length, 'network path'),
  );
}

function headingOf(title: string, cells: Cells): string {
  return cells.isFiltered ? `${title} (over the whole capture)` : title;
}

/** Counts the clients that aren't shown. It gives no verdict on them: a client can have a problem without any unusual trait. */
function restText(clients: number, unusual: number, isMore: boolean): string {
  if (clients === 0) return '';
  const count = `${countText(clients)} ${isMore ? 'more ' : ''}${plural(clients, 'client')}`;
  return unusual === 0 || unusual === clients ? `${count}. ` : `${count}, ${countText(unusual)} of them unusual. `;
}
