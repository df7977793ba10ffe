// The peak of a line must be at least each lag that the text gives, and equal the peak of a replay of the commits and log ends.

import { maxOf, sumOf } from '../../../src/base/collections.ts';
import { unwrapped } from '../../../src/base/text/no-break.ts';
import type { FindingCode } from '../../../src/contract/findings.ts';
import type { GroupRow } from '../../../src/contract/traffic-rows.ts';
import { type LinkedText, unlinked, type Values } from '../../../src/wording/report.ts';
import { type Facts, keyOf, type PlacedChart } from './facts.ts';
import { replayedLags } from './lag-replay.ts';

/** The replay knows neither of missing commits nor of a log end that falls. */
const NOT_REPLAYED: readonly FindingCode[] = ['capture-incomplete', 'records-lost', 'topic-replaced'];

const peakOf = (values: Values) => maxOf(values, (value) => value ?? 0);
const numberOf = (text: string) => Number(text.replaceAll(',', ''));
const keysOfRow = ({ group, topic, clusterId }: GroupRow) => [keyOf('group', group, clusterId), keyOf('topic', topic, clusterId)];

export function* lagViolations(facts: Facts, { series, page }: PlacedChart): Generator<string> {
  for (const { name, subject, values } of series) {
    const keys = page === null ? [subject] : [subject, page[0]];
    const rows = facts.groups.filter((row) => !row.isShareGroup && keys.every((key) => keysOfRow(row).includes(key)));
    const peak = peakOf(values);

    for (const [source, lag] of statedLags(facts, rows)) {
      if (peak < lag) yield `${name} has a peak of ${peak}, but ${source} has ${lag}`;
    }

    const disagreement = disagreementWithReplay(facts, rows, values);
    if (disagreement !== null) yield `${name} ${disagreement}`;
  }
}

function disagreementWithReplay({ report, findings, exchanges }: Facts, rows: readonly GroupRow[], values: Values): string | null {
  if (rows.length === 0 || !rows.every(isWhollyKnown) || findings.some(({ code }) => NOT_REPLAYED.includes(code))) return null;

  // The replay knows only the simplest sources of offsets. It has those that matter if it ends with the lag of the rows.
  const replayed = replayedLags(exchanges, rows);
  if (replayed.completeAtMillis === 0 || replayed.last !== sumOf(rows, ({ lag }) => lag ?? 0)) return null;
  if (peakOf(values) < replayed.peak) return `has a peak of ${peakOf(values)}, but the exchanges have ${replayed.peak}`;

  // Before that, the chart counts each unknown partition with its first known lag.
  const laterPeak = peakOf(values.filter((_, index) => (report.edges[index] ?? 0) > replayed.completeAtMillis));
  return laterPeak > replayed.peak ? `reaches ${laterPeak}, but the exchanges only ${replayed.peak}` : null;
}

function isWhollyKnown({ lastKnown, withoutCommit }: GroupRow): boolean {
  return lastKnown === null && withoutCommit === null;
}

/** The lags that these rows and the list of topics give, and those in the findings about their group and no other topics. */
function* statedLags({ report, findings }: Facts, rows: readonly GroupRow[]): Generator<[source: string, lag: number]> {
  // Without a commit, a lag is a lower bound that counts from the first log end. That may be another one in the report, which reads
  // ahead for the names of topic ids.
  for (const { lag, firstLag, measuredLag, lagOverTime } of rows.filter(({ withoutCommit }) => withoutCommit === null)) {
    yield ['the row', Math.max(lag ?? 0, firstLag ?? 0)];
    yield ['the trend', Math.max(measuredLag?.first ?? 0, measuredLag?.latest ?? 0)];
    yield ['the sparkline', peakOf(lagOverTime ?? [])];
  }

  const keys = rows.flatMap(keysOfRow);
  for (const lag of listedLags(report, keys)) yield ['the list of topics', lag];

  for (const { id, code, subjects } of report.findings) {
    const names = subjects.filter((subject) => /^(group|topic) /.test(subject));
    const isAboutRows = names.some((name) => name.startsWith('group ')) && names.every((name) => keys.includes(name));
    const text = findings.find((row) => row.id === id)?.text ?? '';
    const [, lag] = /lag (?:there reached (?:at least )?|grew from [\d,]+ to )([\d,]+) record/.exec(text) ?? [];
    if (isAboutRows && lag !== undefined) yield [code, numberOf(lag)];
  }
}

/** The numbers in `lag 5 → 3` and `lag ≥ 8`, in the lines of these groups under these topics. */
function* listedLags({ body }: Facts['report'], keys: readonly string[]): Generator<number> {
  const isNamed = (name: LinkedText) => name.some((part) => typeof part !== 'string' && keys.includes(part[1]));
  const blocks = body.filter(({ kind }) => kind === 'topics').flatMap((section) => section.blocks);

  for (const block of blocks) {
    const [topic, ...users] = block.filter((line) => 'name' in line);
    if (topic === undefined || !isNamed(topic.name)) continue;

    for (const { text } of users.filter(({ name }) => isNamed(name)).flatMap(({ clauses }) => clauses)) {
      const [, ...lags] = /^lag (?:≥ )?(\d[\d,]*)(?: → (?:≥ )?(\d[\d,]*))?/.exec(unwrapped(unlinked(text))) ?? [];
      yield* lags.filter(Boolean).map(numberOf);
    }
  }
}
