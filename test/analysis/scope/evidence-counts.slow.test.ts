import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { commandLabel } from '../../../src/base/text/filter-words.ts';
import type { ExchangeRecord } from '../../../src/contract/records.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { strictSummary } from '../../helpers/strict-summary.ts';
import { sweep } from '../../helpers/sweep.ts';

const FOLDERS = ['captures', ...['findings', 'cluster', 'configs', 'consumers', 'network'].map((name) => join('test/data', name))];
const recordings = FOLDERS.flatMap((folder) =>
  readdirSync(folder).flatMap((name) => (/\.pcap(ng)?(\.gz)?$/.test(name) ? join(folder, name) : [])),
);

const findingsOf = async (path: string) => (await strictSummary([path])).filter((row) => row.type === 'finding');

/** Runs a finding's command with NDJSON in place of `-f line`. */
async function listedBy<Row>({ see }: FindingRow, path: string, ...options: string[]): Promise<Row[]> {
  const words = see[0] === '-f' ? see.slice(2) : see;
  const { stdout } = await runCli([...words.filter((word) => word !== '--full'), ...options, '-q', path]);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

/** The numbers that a finding gives for its exchanges. The `count` of errors is higher if a response has several. */
function statedNumbers({ code, title = '', text, count }: FindingRow): number[] {
  const numbersIn = (words: string, pattern: RegExp) => (words.match(pattern) ?? []).map((each) => Number(each.replaceAll(',', '')));
  if (code === 'answers-slow') return numbersIn(title, /[\d,]+(?= response)/g);
  return [count, ...numbersIn(text.replace(' once', ' 1 times').replace(' twice', ' 2 times'), /[\d,]+(?= times)/g)];
}

for (const path of sweep(recordings)) {
  test.serial(`each Evidence command lists what its finding counted: ${path}`, async (t) => {
    for (const row of await findingsOf(path)) {
      const isEvidence = commandLabel(row) === 'Evidence';
      const about = `${row.title}: ${row.see.join(' ')}`;
      if (row.code === 'records-lost' || row.code === 'offsets-went-back') {
        const { length } = await listedBy(row, path, '--rows', 'record');
        t.true(isEvidence ? length === row.count : length >= row.count, `${length} records for ${about}`);
      } else if (isEvidence) {
        const { length } = await listedBy(row, path);
        t.true(statedNumbers(row).includes(length), `${length} exchanges for ${about}`);
      }
    }
    t.pass();
  });
}

test.serial('the Evidence of slow responses has the delay of their title, and no idle long poll', async (t) => {
  const path = 'test/data/cluster/broker-frozen.pcap.gz';
  const rows = (await findingsOf(path)).filter(({ code }) => code === 'answers-slow');
  t.not(rows.length, 0);
  for (const row of rows) {
    const listed = await listedBy<ExchangeRecord>(row, path);
    const delays = listed.map(({ delayMs }) => delayMs ?? 0);
    t.is(commandLabel(row), 'Evidence');
    t.true(Math.min(...delays) >= 1000);
    t.is(Number(row.title?.match(/([\d.]+) s\b/)?.[1]), Math.round(Math.max(...delays) / 100) / 10);
  }
});

test.serial('a command that shows only the context of a finding is labelled Details', async (t) => {
  const rows = await findingsOf('test/data/cluster/broker-killed.pcap.gz');
  t.deepEqual(rows.filter(({ code }) => code === 'broker-stopped').map(commandLabel), ['Details']);
});

test.serial('the command that prints lost records is labelled Details, since it cannot select offsets', async (t) => {
  const rows = await findingsOf('test/data/findings/acknowledged-then-lost.pcap.gz');
  t.deepEqual(rows.filter(({ code }) => code === 'records-lost').map(commandLabel), ['Details']);
});
