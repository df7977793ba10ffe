import type { PathRow } from '../../../src/contract/path-row.ts';
import type { ExchangeRecord } from '../../../src/contract/records.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import type { FlowRow, GroupRow } from '../../../src/contract/traffic-rows.ts';
import { contentOf, type Report } from '../../../src/output/report/report.ts';
import { safeText } from '../../../src/output/safe-text.ts';
import type { Chart, SubjectPage } from '../../../src/wording/report.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { unpackPage } from '../incident.ts';

/** A capture's report, and what the other commands print for it. */
export interface Facts {
  readonly report: Report;
  readonly findings: readonly FindingRow[];
  readonly flows: readonly FlowRow[];
  readonly groups: readonly GroupRow[];
  readonly paths: readonly PathRow[];
  /** Without the copies that a proxy forwarded. */
  readonly exchanges: readonly ExchangeRecord[];
}

/** A chart of the overview, or of the page with these keys. */
export interface PlacedChart extends Chart {
  readonly page: SubjectPage['subjects'] | null;
}

type Row = FindingRow | FlowRow | GroupRow | PathRow | ExchangeRecord;

async function rowsOf(...words: string[]): Promise<Row[]> {
  const { stdout } = await runCli([...words, '-q']);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : (JSON.parse(line) as Row)));
}

/** Null if the file is no capture, or its packets have no timestamps. */
export async function factsOf(file: string): Promise<Facts | null> {
  // A damaged capture has a report too, but another exit code.
  const { stdout: html } = await runCli(['report', '-q', file]);
  if (html === '') return null;

  const { report } = unpackPage(html);
  if (report.edges.length === 0) return null;

  const summary = await rowsOf('summary', '--full', file);
  const traffic = await rowsOf('traffic', file);
  const exchanges = await rowsOf('--api', 'all', file);
  return {
    report,
    findings: summary.filter((row) => row.type === 'finding'),
    paths: summary.filter((row) => row.type === 'path'),
    flows: traffic.filter((row) => row.type === 'flow'),
    groups: traffic.filter((row) => row.type === 'group'),
    exchanges: exchanges.filter((row) => row.type === 'exchange').filter(({ duplicateOf }) => duplicateOf === undefined),
  };
}

export function chartsOf({ charts, pages }: Report): PlacedChart[] {
  const ofPages = pages.flatMap((page) => contentOf(page)?.charts.map((chart) => ({ ...chart, page: page.subjects })) ?? []);
  return [...charts.map((chart) => ({ ...chart, page: null })), ...ofPages];
}

/** The key of a subject in the report. */
export function keyOf(kind: 'topic' | 'group' | 'client' | 'host', name: string | null, clusterId?: string): string {
  return `${kind} ${name ? safeText(name) : `(no ${kind} id)`}${clusterId === undefined ? '' : ` of "${clusterId}"`}`;
}
