import { readdirSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { sumOf } from '../../../../src/base/collections.ts';
import { countText, millisText } from '../../../../src/base/text/quantities.ts';
import type { SummaryRow } from '../../../../src/contract/rows.ts';
import type { LagMembers, TrafficRow } from '../../../../src/contract/traffic-rows.ts';
import { exactPattern } from '../../../../src/wording/exact-pattern.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { sweep } from '../../../helpers/sweep.ts';
import { pageOf, tableOf } from './page.ts';

// For each recording: a page's numbers equal those of the rows of `traffic` and `summary`, two time windows add up to the whole, and no
// number contradicts another on its page.

type Cells = Record<string, string>;

const recordings = ['test/data/findings', 'test/data/cluster'].flatMap((folder) =>
  readdirSync(folder).flatMap((name) => (name.endsWith('.pcap.gz') ? `${folder}/${name}` : [])),
);

async function rowsOf<Row extends { readonly type: string }>(words: readonly string[]) {
  const { stdout } = await runCli([...words, '-q']);
  const rows: Row[] = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
  return <Type extends Row['type']>(type: Type) => rows.filter((row): row is Extract<Row, { type: Type }> => row.type === type);
}

const wholePage = (words: readonly string[], file: string) => pageOf([...words, '--full'], file, null);

/** The number in a cell such as `≥ 1,500`, `3 → 15 at 12:03:10` or `15 each`; null if it has none. */
function numberIn(cell: string | undefined): number | null {
  const digits = /^(?:.* → )?(?:[≥≤] )?([\d,]+)/.exec(cell ?? '')?.[1];
  return digits === undefined ? null : Number(digits.replaceAll(',', ''));
}

const totalOf = (rows: readonly Cells[], heading: string) => sumOf(rows, (row) => numberIn(row[heading]) ?? 0);
const knownLag = ({ measuredLag, withoutCommit }: LagMembers) => (measuredLag?.latest ?? 0) + (withoutCommit?.lagAtLeast ?? 0);

/** The row of a partition, which it may share with others: `0 to 3, 7`. */
function rowOfPartition(rows: readonly Cells[], index: number): Cells | undefined {
  const ranges = (row: Cells) => (row['partition'] ?? '').split(', ').map((part) => part.split(' to ').map(Number));
  return rows.find((row) => ranges(row).some(([first = -1, last = first]) => first <= index && index <= last));
}

async function checkTopic(t: ExecutionContext, file: string, topic: string, traffic: Awaited<ReturnType<typeof rowsOf<TrafficRow>>>) {
  const page = await wholePage(['--topic', exactPattern(topic)], file);
  const isOwn = (row: { readonly topic: string | null }) => row.topic === topic;
  for (const { partition, leader, highWatermark, recordsProduced, recordsUnconfirmed } of traffic('partition').filter(isOwn)) {
    const row = rowOfPartition(tableOf(page, 'Partitions'), partition);
    if (leader !== null) t.is(row?.['leader'] === 'none' ? -1 : numberIn(row?.['leader']), leader);
    if (highWatermark !== null) t.is(numberIn(row?.['log end']), highWatermark);
    t.is(numberIn(row?.['written']) ?? 0, recordsProduced ?? 0);
    if (recordsProduced && recordsUnconfirmed) t.regex(row?.['written'] ?? '', /^≥/);
  }
  for (const group of traffic('group').filter((row) => isOwn(row) && row.lag !== null)) {
    const cell = tableOf(page, 'Groups').find((row) => row['group'] === group.group)?.['lag'] ?? '';
    t.is(numberIn(cell), knownLag(group));
    if (group.partitionsKnown + (group.withoutCommit?.partitions ?? 0) < group.partitions)
      t.regex(cell, new RegExp(` \\(known for ${group.partitionsKnown} (of ${group.partitions} )?partition`));
  }
  const reads = traffic('flow').filter((row) => isOwn(row) && row.role === 'consumer');
  const [consumers, fetched] = [tableOf(page, 'Readers'), sumOf(reads, ({ records }) => records ?? 0)];
  // A topic's page decodes records, and so stops at the first gap in a response. `traffic` skips to the next batch header.
  if (consumers.some((row) => row['records']?.startsWith('≥'))) t.true(totalOf(consumers, 'records') <= fetched);
  else if (reads.length > 0) t.is(totalOf(consumers, 'records'), fetched);
  for (const row of tableOf(page, 'Writers'))
    t.true(
      sumOf(['acknowledged', 'refused', 'refused, then retried'], (heading) => totalOf([row], heading)) <= totalOf([row], 'sent'),
      page,
    );
  for (const row of tableOf(page, 'Readers'))
    for (const part of ['discarded', 'read again', 'aborted']) t.true(totalOf([row], part) <= totalOf([row], 'records'), page);
  for (const row of tableOf(page, 'Records')) t.true(totalOf([row], 'appended') <= totalOf([row], 'acknowledged'), page);
}

async function checkGroup(t: ExecutionContext, file: string, group: string, traffic: Awaited<ReturnType<typeof rowsOf<TrafficRow>>>) {
  const page = await wholePage(['--group', exactPattern(group)], file);
  const rows = tableOf(page, 'Offsets');
  for (const lag of traffic('lag').filter((row) => row.group === group)) {
    const row = rowOfPartition(
      rows.filter(({ topic }) => topic?.replace(/^id /, '') === lag.topic),
      lag.partition,
    );
    t.is(numberIn(row?.['committed'] ?? row?.['start offset']), lag.committed, page);
    if (lag.lag !== null) t.is(numberIn(row?.['lag']), knownLag(lag), page);
  }
  for (const row of rows.filter((each) => 'committed' in each && numberIn(each['lag']) !== null))
    t.is(totalOf([row], 'committed') + totalOf([row], 'lag') + totalOf([row], 'written since'), totalOf([row], 'log end'), page);
}

async function checkClient(t: ExecutionContext, file: string, clientId: string) {
  const words = ['--client-id', exactPattern(clientId)];
  const page = await wholePage(words, file);
  const summary = await rowsOf<SummaryRow>(['summary', ...words, file]);
  t.deepEqual(
    tableOf(page, 'Requests')
      .map((row) => [row['API']?.split(' ')[0], row['count'], numberIn(row['no response']) ?? 0, row['p50 latency'] ?? '-'])
      .sort(),
    summary('api')
      .map(({ apiName, requests, unanswered, latencyMs }) => [
        apiName,
        countText(requests),
        unanswered,
        latencyMs ? millisText(latencyMs.p50) : '-',
      ])
      .sort(),
  );
  const middle = `+${Math.round((summary('capture')[0]?.seconds ?? 0) * 500)}ms`;
  const halves = [await wholePage([...words, '--until', middle], file), await wholePage([...words, '--since', middle], file)];
  const sums = [
    ['Requests', 'count'],
    ['Writes', 'sent'],
    ['Writes', 'acknowledged'],
    ['Reads', 'records'],
    ['Reads', 'discarded'],
  ] as const;
  for (const [section, heading] of sums)
    t.is(
      sumOf(halves, (half) => totalOf(tableOf(half, section), heading)),
      totalOf(tableOf(page, section), heading),
      `${section}: ${heading}`,
    );
}

for (const [index, file] of sweep(recordings.entries())) {
  test.serial(`the numbers on the pages of ${file} agree with its rows and with each other`, async (t) => {
    const traffic = await rowsOf<TrafficRow>(['traffic', file]);
    const [flows, [group]] = [traffic('flow').filter(({ clusterId }) => clusterId === undefined), traffic('group')];
    const flow = flows[index % flows.length];
    if (flow?.topic) await checkTopic(t, file, flow.topic, traffic);
    if (group && group.clusterId === undefined) await checkGroup(t, file, group.group, traffic);
    const profiles = (await rowsOf<SummaryRow>(['summary', '--rows', 'profile', file]))('profile');
    const clientId = flow?.clientId ?? profiles.find((profile) => profile.clientId)?.clientId;
    if (clientId) await checkClient(t, file, clientId);
    else t.deepEqual(tableOf(await wholePage([], file), 'Groups'), []);
  });
}
