import { readdirSync } from 'node:fs';
import test from 'ava';
import { groupBy, sumOf } from '../../../../src/base/collections.ts';
import { bytesText, countText } from '../../../../src/base/text/quantities.ts';
import { exactPattern } from '../../../../src/wording/exact-pattern.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { sweep } from '../../../helpers/sweep.ts';
import { pageOf, tableOf, textOf } from './page.ts';

// Checks the pages of real recordings, and compares their numbers with the exchanges in NDJSON, which the analysis has no part in.

/** Never wrapped, however long the name is, since some shells would run a name at the start of a line: see `commandText`. */
const SUBJECT_OF_COMMAND = /^ +describe (topic|group|client) \S+ \\$/;

async function linesOf(words: readonly string[]) {
  const { stdout } = await runCli([...words, '-q']);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

const recordings = ['test/data/findings', 'test/data/cluster'].flatMap((folder) =>
  readdirSync(folder).flatMap((name) => (name.endsWith('.pcap.gz') ? `${folder}/${name}` : [])),
);

for (const [index, file] of sweep(recordings.entries())) {
  test.serial(`the pages of ${file} fit the terminal's width, and have no names under --redact`, async (t) => {
    const rows = await linesOf(['describe', file]);
    const namesOf = (member: string) => [...new Set<string>(rows.flatMap((row) => row[member] ?? []))];
    const [topics, groups, ids] = [namesOf('topic'), namesOf('group'), namesOf('clientId')];
    const subjects = Object.entries({ '--topic': topics, '--group': groups, '--client-id': ids }).flatMap(([option, [name]]) =>
      name ? [[option, exactPattern(name)]] : [],
    );
    const all = [...subjects, ['--resource', 'broker:1']];
    const columns = index % 2 === 0 ? 80 : 100;
    // In a narrow terminal, the last cells of a table's row go on a second line.
    const maxLines = columns === 80 ? 130 : 120;
    for (const words of all) {
      const lines = (await pageOf(words, file, columns)).trimEnd().split('\n');
      t.true(lines.length <= maxLines, `${words.join(' ')}: ${lines.length} lines`);
      t.deepEqual(
        lines.filter((line) => line.length > columns && !SUBJECT_OF_COMMAND.test(line)),
        [],
      );
    }
    // A short name may be one of our own words, and the name of a library is kept.
    const names = [...topics, ...groups, ...ids].filter((name) => /[-_.]/.test(name) && !/^kafka-python/.test(name));
    const words = all[index % all.length] ?? [];
    const redacted = (await pageOf([...words, '--redact', '--full'], file, 10_000)).replaceAll(file, '');
    t.deepEqual(
      names.filter((name) => redacted.includes(name)),
      [],
      words.join(' '),
    );
    t.notRegex(redacted, /\b\d+\.\d+\.\d+\.\d+\b/);
  });
}

const counted = [
  'findings/hot-partition-acks-0',
  'findings/transaction-outlives-its-timeout',
  'cluster/healthy-steady',
  'cluster/broker-killed',
];

for (const file of counted.map((name) => `test/data/${name}.pcap.gz`)) {
  test.serial(`the requests and records on the pages of ${file} agree with its exchanges`, async (t) => {
    const exchanges = await linesOf(['--api', 'all', '--show-records', file]);
    for (const [id, own] of [...groupBy(exchanges, ({ clientId }) => clientId)].slice(0, 3)) {
      const rows = tableOf(await pageOf(['--client-id', exactPattern(id), '--full'], file, 200), 'Requests');
      const expected = Array.from(
        groupBy(own, ({ apiName }) => apiName),
        ([api, same]) => {
          const bytes = (side: string) => bytesText(sumOf(same, (each) => each[`${side}Frame`]?.bytes ?? 0));
          return [api, countText(same.length), bytes('request'), bytes('response')];
        },
      );
      t.deepEqual(rows.map((row) => [row['API']?.split(' ')[0], row['count'], row['sent'], row['received']]).sort(), expected.sort(), id);
    }
    const flows = await linesOf(['traffic', '--rows', 'flow', file]);
    const { topic, topicId } = flows.find(({ role }) => role === 'producer');
    const sent = exchanges
      .filter(({ apiName }) => apiName === 'Produce')
      .flatMap(({ request }) => request.topicData)
      .filter((each) => each.name === topic || (topicId && each.topicId === topicId))
      .flatMap(({ partitionData }) => partitionData)
      .flatMap(({ recordBatches }) => recordBatches)
      .flatMap(({ records }) => records);
    const page = await pageOf(['--topic', topic, '--full'], file, 200);
    const keys = new Set(sent.flatMap(({ key }) => (key === null ? [] : JSON.stringify(key))));
    t.is(tableOf(page, 'Records')[0]?.['sent'] ?? tableOf(page, 'Writers')[0]?.['sent'], countText(sent.length));
    t.is(/([\d,]+) distinct key/.exec(textOf(page, 'Keys and values'))?.[1] ?? '0', countText(keys.size));
  });
}
