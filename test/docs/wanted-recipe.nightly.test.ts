import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { whyMissing } from '../helpers/maven.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { examplesOf } from './console.ts';

const recipe = examplesOf(readFileSync('docs/jq.md', 'utf8')).find(({ command }) => command.startsWith('cat > wanted.jq'));
const jqTest = whyMissing('jq') === null ? linuxTest : test.skip;

for (const [about, name, topics, wanted, error] of [
  ['passes a topic that was restored', 'one-topic-forgotten', 'searches', '345600000', ''],
  ['names only the forgotten topic', 'one-topic-forgotten', 'searches,emails', '345600000', 'emails has 1000\n'],
  ['finds the value of a stale broker', 'stale-to-the-end', 'bookings', '1209600000', 'bookings has 3600000\n'],
  ['fails if the capture lacks the topic', 'one-topic-forgotten', 'payroll', '345600000', 'no value was seen\n'],
] as const) {
  jqTest(`wanted.jq of docs/jq.md ${about}`, async (t) => {
    const rows = `kafka_dissect describe --rows lastValue --key retention.ms --topic ${topics} "$FILE" 2> /dev/null`;
    const script = `${recipe?.command}\n${rows} | jq -s --arg wanted ${wanted} -f wanted.jq`;
    const { code, stderr } = await runScript(script, { FILE: resolve(`test/data/outcomes/${name}.pcap.gz`) }, scratchFolder(t));

    t.deepEqual([code, stderr], [error === '' ? 0 : 5, error]);
  });
}
