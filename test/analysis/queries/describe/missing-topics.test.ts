import test from 'ava';
import { runCli } from '../../../helpers/run-cli.ts';

const topicList = async (capture: string) => (await runCli(['describe', 'topics', '-f', 'table', capture])).stdout;

test('the list of topics marks one that the broker does not have, and no idle one', async (t) => {
  const list = await topicList('captures/incident-orders-retention.pcap.gz');

  t.deepEqual(list.match(/\S+(?= \(not found\))/g), ['order']);
  t.regex(list, /audit-log/);
});

test('the list of topics does not mark one that was created after its errors', async (t) => {
  t.notRegex(await topicList('test/data/findings/topic-created-meanwhile.pcap.gz'), /not found/i);
});
