import test from 'ava';
import { describe } from '../../../../src/library/analyses.ts';
import { exactPattern } from '../../../../src/wording/exact-pattern.ts';
import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { pageOf, sectionOf } from './page.ts';

// At 100 columns, the header and each row of a table take one line, as they do on a terminal without limits.

const TABLES = [
  ...['Members', 'Members of its group', 'Last requests of the members', 'Offsets', 'Rebalances', 'Groups'],
  ...['Partitions', 'Followers', 'Writers', 'Readers', 'Writes', 'Reads', 'Requests', 'Connections'],
  ...['Leaders and load', 'Topics', 'Replication', 'Disks', 'Clients', 'Brokers'],
];

const recordings = [
  'findings/group-has-no-coordinator',
  'findings/handler-outlasts-the-session',
  'findings/one-log-dir-is-offline',
  'findings/record-in-another-format',
  'findings/rewind-while-a-member-runs',
  'cluster/healthy-connect',
];

/** The header, the rows and their continuations. Unlike sentences and notes, they are indented further or have gaps between cells. */
function tableLines(page: string, title: string): string[] {
  return sectionOf(page, title).filter((line) => /^ {2}.* {2}\S/.test(line));
}

for (const file of recordings.map((name) => `test/data/${name}.pcap.gz`)) {
  test.serial(`no table on the pages of ${file} wraps at 100 columns`, async (t) => {
    const rows = await describe(file);
    const { group = '', topic = '' } = rows.find((row) => row.type === 'lag') ?? {};
    const { clientId } = rows.find((row) => row.type === 'flow') ?? {};
    const subjects = Object.entries({ '--group': group, '--topic': topic, '--client-id': clientId }).flatMap(([option, name]) =>
      name ? [[option, exactPattern(name)]] : [],
    );
    for (const words of [[], ['--resource', 'broker:2'], ...subjects]) {
      const [narrow, wide] = [await pageOf(words, file, 100), await pageOf(words, file, 10_000)];
      for (const title of TABLES) t.is(tableLines(narrow, title).length, tableLines(wide, title).length, narrow);
    }
  });
}

for (const columns of [80, 100])
  test.serial(`names of 60 characters stay whole on a page of ${columns} columns`, async (t) => {
    const [topic, clientId] = ['t'.repeat(60), 'c'.repeat(60)];
    const writes = [topic, 'orders'].map((each, at) => produce(at, { [`${each}-0`]: { records: [batch(1)] } }));
    const file = scratchFile(t, 'a.pcap', captureOf(connectionFrom(clientId, writes)));
    for (const words of [[], ['--topic', topic], ['--client-id', clientId]]) {
      const page = await pageOf(words, file, columns);
      t.deepEqual([...new Set(page.match(/t{9,}|c{9,}/g))].sort(), [clientId, topic], page);
      t.false(
        page.split('\n').some((line) => line.length > columns && !line.includes(file)),
        page,
      );
    }
  });
