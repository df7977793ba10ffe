import test from 'ava';
import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import { range } from '../../../helpers/group-lab.ts';
import { alter, captureOf, describeAll } from '../../../helpers/lab.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

const TOPIC_COUNT = 6;
const described = (at: number, topic: number, value: string) =>
  describeAll(at, `topic:t${topic}`, [{ key: 'retention.ms', value, source: 1 }]);

test('the topics that the section on configs shows, names and counts add up to those that were described', async (t) => {
  const script = [
    ...range(TOPIC_COUNT).map((topic) => described(topic, topic, '604800000')),
    ...range(3).flatMap((topic) => [
      alter(10 + topic, `topic:t${topic}`, [['retention.ms', 0, '1000']]),
      described(10.5 + topic, topic, '1000'),
    ]),
  ];
  const file = scratchFile(t, 'a.pcap', captureOf(connectionFrom('terraform', script)));
  const { stdout } = await runInProcess(['summary', '--no-color', '--no-pager', file], { columns: 80, rows: 24 });

  const section = /^Configs .*?Also described: .*?\(see/ms.exec(String(stdout))?.[0] ?? '';
  const namedCount = section.match(/topic t\d/g)?.length ?? 0;
  t.regex(section, new RegExp(` ${TOPIC_COUNT - namedCount} more topics`), String(stdout));
});
