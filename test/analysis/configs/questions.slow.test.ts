import test, { type ExecutionContext } from 'ava';
import { summary } from '../../../src/index.ts';
import { connectionFrom, exchange, OK, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import {
  alter,
  apiVersions,
  captureOf,
  describeAll,
  describeConfigs,
  metadata,
  type ScriptedConnection,
  timeAt,
} from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { pageOf, textOf } from '../queries/describe/page.ts';

const recording = (name: string) => `test/data/configs/${name}`;
const fileOf = (t: ExecutionContext, ...connections: ScriptedConnection[]) => scratchFile(t, 'a.pcap', captureOf(...connections));

async function findingsOf(file: string, code: string): Promise<string> {
  return (await summary(file)).flatMap((row) => (row.type === 'finding' && row.code === code ? row.text : [])).join('\n');
}

for (const [name, code, text] of [
  ['append-skips-the-broker-default.pcap.gz', 'safety-lowered', /APPEND of delete to its built-in default, not .* compact/],
  ['partitions-from-the-controller.pcap.gz', 'topic-differs', /^.*"price-updates" .* got 1 partition\. .* num\.partitions was 6 .*$/],
  ['too-new-without-apiversions.pcap', 'closed-unanswered', /DescribeConfigs version 1\. .* Probably the broker does not support/],
  ['broker-with-older-listconfigresources.pcap', 'api-not-offered', /needs version 1 of ListConfigResources/],
  ['keys-move-with-the-count.pcap.gz', 'cluster-changed', /listed 3 partitions for topic "account-entries", and later 4/],
] as const)
  test.serial(`${code} gives the cause in ${name}`, async (t) => {
    t.regex(await findingsOf(recording(name), code), text);
  });

for (const [name, topic, section, text] of [
  ['keys-move-with-the-count', 'account-entries', 'Changes', /from 3 to 4 partitions\. After that, 13 of the 20 keys/],
  ['asks-topic-for-a-broker-key', 'page-views', 'Configs', /log\.retention\.hours, and got no value: .* topics call retention\.ms/],
  [
    'old-records-in-the-open-segment',
    'visitor-passes',
    'Configs',
    /retention\.ms 3600000 .* segment\.ms 604800000 .* segment\.bytes 1073741824 .* 9 h old were read, although retention\.ms was 3600000 \(1 hour\)/,
  ],
] as const)
  test.serial(`the page of ${topic} gives the cause in ${name}`, async (t) => {
    t.regex(textOf(await pageOf(['--topic', topic], recording(`${name}.pcap.gz`)), section), text);
  });

for (const [where, terminal] of [
  ['on a terminal', { columns: 200, rows: 50 }],
  ['in a pipe', null],
] as const)
  test.serial(`-f configs ${where} gives the topic's name for a broker key that was asked for`, async (t) => {
    const file = recording('asks-topic-for-a-broker-key.pcap.gz');
    const { stdout } = await runInProcess(['-q', '--no-color', '--no-pager', '-f', 'configs', file], terminal);
    t.regex(stdout.toString(), /log\.retention\.hours .* a broker config, which topics call retention\.ms/);
  });

const HOUR = 3_600_000;

for (const [about, ageMillis, retention, policy, isShown] of [
  ['older than the retention', 2 * HOUR, HOUR, 'compact,delete', true],
  ['that wait for the next retention check', HOUR + 60_000, HOUR, 'delete', false],
  ['of a compacted topic', 2 * HOUR, HOUR, 'compact', false],
  ['without a retention', 2 * HOUR, -1, 'delete', false],
] as const)
  test.serial(`segment.ms is ${isShown ? 'shown' : 'shown only with --full'} beside records ${about}`, async (t) => {
    const configs = [
      { key: 'retention.ms', value: `${retention}`, source: 1 },
      { key: 'cleanup.policy', value: policy, source: 1 },
    ];
    const records = [batch(1, { timestamp: Date.parse(timeAt(1)) - ageMillis })];
    const read = fetchExchange(1, { 'orders-0': { fetchOffset: 0 } }, { 'orders-0': { highWatermark: 1, records } });
    const file = fileOf(t, { script: [describeAll(0, 'topic:orders', configs), read] });
    t.is(textOf(await pageOf(['--topic', 'orders'], file), 'Configs').includes('segment.ms 604800000'), isShown);
    t.regex(textOf(await pageOf(['--topic', 'orders', '--full'], file), 'Configs'), /segment\.ms 604800000/);
  });

for (const [about, acceptedBytes, sizes] of [
  ['rounded', 1000, 'The smallest refused batch had 19.6 KiB, and the largest accepted one had 1 KiB'],
  ['with the order of a larger accepted one', 40_000, 'had 19.6 KiB; one of 39.1 KiB was accepted before the errors began'],
  ['exact if they would read alike', 19_999, 'The smallest refused batch had 20,072 bytes, and the largest accepted one had 20,071 bytes'],
] as const)
  test.serial(`a finding and a page give the same sizes of refused and accepted batches, ${about}`, async (t) => {
    const write = (at: number, valueBytes: number, errorCode = 0, place = 'orders-0') =>
      produce(at, { [place]: { records: [batch(1, { valueBytes })], errorCode } });
    const file = fileOf(
      t,
      connectionFrom('other', [write(0, acceptedBytes), write(1, 50_000, 0, 'videos-0')]),
      connectionFrom('shop', [
        describeConfigs(1, 'topic:orders', [{ key: 'max.message.bytes', value: '20071', source: 1 }]),
        write(2, 30_000, errorCodeOf('MESSAGE_TOO_LARGE')),
        write(3, 20_000, errorCodeOf('MESSAGE_TOO_LARGE')),
        write(4, 10),
      ]),
    );
    const errors = textOf(await pageOf(['--client-id', 'shop'], file), 'Errors and closed connections');
    for (const text of [await findingsOf(file, 'records-refused'), errors]) {
      t.true(text.includes(sizes), text);
      t.regex(text, /max\.message\.bytes was 20071 \(19\.6 KiB/);
      t.notRegex(text, /averaged/);
    }
  });

for (const [about, value, source, isExplained] of [
  ['an inherited value', 'compact', 4, true],
  ['an override', 'compact', 1, false],
  ["Kafka's default", 'delete', 5, false],
] as const)
  test.serial(`an APPEND to ${about} is ${isExplained ? '' : 'not '}said to start from Kafka's default`, async (t) => {
    const append = alter(1, 'topic:orders', [['cleanup.policy', 2, value === 'delete' ? 'compact' : 'delete']]);
    const file = fileOf(t, { script: [describeConfigs(0, 'topic:orders', [{ key: 'cleanup.policy', value, source }]), append] });
    const changes = textOf(await pageOf(['--topic', 'orders'], file), 'Changes');
    t.regex(changes, /changed cleanup\.policy/);
    t.is(changes.includes('built-in default'), isExplained);
  });

for (const [about, asked, value, source, isReported] of [
  ["the controller's replication factor, unlike the broker's", -1, '3', 4, true],
  ["the controller's replication factor, like the broker's", -1, '2', 4, false],
  ["the controller's replication factor, where the broker has none set", -1, '1', 5, false],
  ['the replication factor that it asked for', 2, '3', 4, false],
] as const)
  test.serial(`a new topic with ${about} is ${isReported ? '' : 'not '}reported`, async (t) => {
    const topic = { name: 'orders', numPartitions: 1, assignments: [], configs: [], ...OK };
    const create = exchange(
      1,
      'CreateTopics',
      5,
      { topics: [{ ...topic, replicationFactor: asked }] },
      { topics: [{ ...topic, replicationFactor: 2 }] },
    );
    const file = fileOf(t, { script: [describeConfigs(0, 'broker:1', [{ key: 'default.replication.factor', value, source }]), create] });
    t.is((await findingsOf(file, 'topic-differs')).includes('without a replication factor, and got 2 replicas'), isReported);
  });

const BOOTSTRAP = metadata(1, [[1, '10.0.0.1', 9092]]);

for (const [about, release, maxVersion, request, isReported] of [
  ['that asks for nothing', '4.1.0', 0, BOOTSTRAP, true],
  ['that asks for a topic', '4.1.0', 0, ordersMetadata(1), false],
  ['of an older release', '4.0.0', 0, BOOTSTRAP, false],
  ['that is offered what it needs', '4.1.0', 1, BOOTSTRAP, false],
] as const)
  test.serial(`ListConfigResources is ${isReported ? '' : 'not '}reported as too old for a client ${about}`, async (t) => {
    const asked = apiVersions(0, 'apache-kafka-java', release);
    const apiKeys = [3, 32, 44, 74].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: apiKey === 74 ? maxVersion : 12 }));
    const script = [{ ...asked, response: { ...asked.response, apiKeys } }, request];
    const file = fileOf(t, connectionFrom('tool', script, { closedBy: 'client' }));
    t.is((await findingsOf(file, 'api-not-offered')).includes('ListConfigResources'), isReported);
  });

for (const [about, earlier, isSuspected] of [
  ['never responded to', [], true],
  ['has served only in an older version', [describeConfigs(0.5, 'topic:orders', [], { version: 3 })], true],
  ['has served in that version', [describeConfigs(0.5, 'topic:orders', [])], false],
] as const)
  test.serial(`the version is ${isSuspected ? '' : 'not '}suspected if a broker closes on an API that it ${about}`, async (t) => {
    const attempt = (at: number) =>
      connectionFrom('tool', [metadata(at, []), unanswered(describeConfigs(at + 0.1, 'topic:orders', []))], { closedBy: 'server' });
    const text = await findingsOf(
      fileOf(t, connectionFrom('ops', [metadata(0, []), ...earlier]), attempt(1), attempt(5)),
      'closed-unanswered',
    );
    t.regex(text, /closed 2 connections/);
    t.is(text.includes('Each request was DescribeConfigs version 4'), isSuspected);
    t.is(text.includes('does not support DescribeConfigs version'), isSuspected);
  });

test('a version is not suspected if the snapshot length cut the ApiVersions response short', async (t) => {
  const text = await findingsOf('test/data/findings/plain-client-cut-short.pcap.gz', 'closed-unanswered');
  t.regex(text, /closed 9 connections/);
  t.notRegex(text, /does not support DescribeConfigs version/);
});
