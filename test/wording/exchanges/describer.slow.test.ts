import test from 'ava';
import { MAX_REMEMBERED_BYTES } from '../../../src/limits.ts';
import { Recent } from '../../../src/protocol/decode/records/recent.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { parseVersions } from '../../../src/protocol/schema/versions.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { epoch, join, leaders, leave, listOffsets, offsetFetch, sync } from '../../helpers/group-lab.ts';
import { captureOf, describeConfigs, type ScriptedExchange, timeAt } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce, topicNames } from '../../helpers/traffic-lab.ts';
import { anyExchange } from './any-message.ts';

const inTurn = (script: readonly ScriptedExchange[]) => captureOf({ script: script.map((each, at) => ({ ...each, at, clientId: 'app' })) });
const read = (from: number, first: number, count: number) =>
  fetchExchange(0, { 'orders-0': { fetchOffset: from } }, { 'orders-0': { records: [batch(count, { offset: first })] } });
const isr = (leaderId: number, ...isrNodes: number[]) =>
  anyExchange(
    'DescribeTopicPartitions',
    0,
    { topics: [{ name: 'a' }] },
    { topics: [{ name: 'a', partitions: [{ leaderId, isrNodes, replicaNodes: [1, 2] }] }] },
  );
const alter = (resourceType: number, resourceName: string, ...configs: object[]) =>
  anyExchange('IncrementalAlterConfigs', 1, { resources: [{ resourceType, resourceName, configs }] });
const acl = { resourceType: 2, resourceName: 'orders', principal: 'User:bob', host: '*', operation: 3, permissionType: 3 };
const anyAcl = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
const compacted = { name: 'a', numPartitions: 3, replicationFactor: 2, configs: [{ name: 'cleanup.policy', value: 'compact' }] };
const defaults = ['a', 'b', 'c', 'retention.ms'].map((key) => ({ key, value: '7', source: key === 'a' ? 1 : 5 }));
const refused = produce(0, { 'orders-0': { records: [batch(1)], errorCode: errorCodeOf('REQUEST_TIMED_OUT') } });

// biome-ignore format: a table
const lines: readonly (readonly [expected: string, ...ScriptedExchange[]])[] = [
  ['JoinGroup group billing, subscribes to orders (range, session timeout 45 s) → generation 4, leader', join(0, 4)],
  ['SyncGroup group billing → assigned orders-[0-2,5]', sync(0, 'm', [5, 0, 1, 2])],
  ['SyncGroup group billing → assigned nothing', sync(0, 'm', [])],
  ['LeaveGroup group billing (poll timeout) → left', leave(0, 'm', 'poll timeout')],
  ['group billing, joins, subscribes to orders → epoch 1, assigned orders-0', leaders(0, [1]), epoch(0, { from: 0, to: 1, partitions: [0] })],
  ['→ epoch 2, assigned nothing', epoch(0, { from: 1, to: 2, partitions: [] })],
  ['TxnOffsetCommit group g a-0 @1 → accepted', commit(0, 'g', { 'a-0': { committedOffset: 1 } }, { api: 28, version: 3 })],
  ['timestamps 9.5 s old)', produce(0, { 'a-0': { records: [batch(1, { timestamp: Date.parse(timeAt(0)) - 9500 })] } })],
  ['group billing, leaves → left', epoch(0, { from: -1, to: -1 })],
  ['OffsetFetch group billing', offsetFetch(0, 5)],
  ['ListOffsets orders-0 earliest → @20', listOffsets(0, { timestamp: -2, offset: 20 })],
  ['ListOffsets orders-0 at 1970-01-01T00:00:01.000Z → no offset', listOffsets(0, { timestamp: 1000, offset: -1 })],
  ['→ 2 partitions, leaders 1,2, ISR 1,2 (brokers 1 at 10.0.0.1:9092, 2 at 10.0.0.2:9092)', leaders(0, [1, 2])],
  ['→ orders-1: leader 1 (was 2)', leaders(0, [1, 2]), leaders(0, [1, 1])],
  ['→ orders: 3 partitions (was 2)', leaders(0, [1, 2]), leaders(0, [1, 2, 1])],
  ['→ a-0: leader none (was 1), ISR 1 (was 1,2)', isr(1, 1, 2), isr(-1, 1)],
  ['→ 1 partition, leader 1, ISR 1,2', isr(1, 1, 2), isr(1, 2, 1)],
  ['→ 1 partition, ISR 1, 1 without leader', isr(-1, 1)],
  ['LeaderAndIsr a-0: leader 2, ISR 1,2',
    anyExchange('LeaderAndIsr', 5, { topicStates: [{ topicName: 'a', partitionStates: [{ leader: 2, isr: [2, 1] }] }] })],
  ['CreateTopics topic a: 3 partitions, 2 replicas, cleanup.policy=compact → created', anyExchange('CreateTopics', 7, { topics: [compacted] })],
  ['→ valid, not applied (validateOnly)', anyExchange('CreateTopics', 7, { topics: [compacted], validateOnly: true })],
  ['topic a: retention.ms=1, delete segment.ms → done',
    alter(2, 'a', { name: 'retention.ms', value: '1' }, { name: 'segment.ms', configOperation: 1 })],
  ['broker 1: ssl.key.password=<redacted, 6 bytes>', alter(4, '1', { name: 'ssl.key.password', value: 'hunter' })],
  ["4 configs (set on the topic: a=7; the broker's default: retention.ms=7)",
    alter(2, 'a', { name: 'retention.ms', value: '1' }), describeConfigs(0, 'topic:a', defaults)],
  ['ALLOW User:bob READ on topic orders (a prefix) → created', anyExchange('CreateAcls', 3, { creations: [{ ...acl, resourcePatternType: 4 }] })],
  ['DeleteAcls any principal on any resource → deleted 1 ACL (ALLOW User:bob READ on topic orders)',
    anyExchange('DeleteAcls', 3, { filters: [anyAcl] }, { filterResults: [{ matchingAcls: [acl] }] })],
  ['AlterClientQuotas the default user: producer_byte_rate=1024 → done',
    anyExchange('AlterClientQuotas', 1, { entries: [{ entity: [{ entityType: 'user' }], ops: [{ key: 'producer_byte_rate', value: 1024 }] }] })],
  ['3 KiB in 1 log dir (b 2 KiB in 2 partitions, a 1 KiB in 1 partition)',
    anyExchange('DescribeLogDirs', 4, { topics: null }, { results: [{ logDir: '/data', topics: [
      { name: 'a', partitions: [{ partitionSize: 1024 }] },
      { name: 'b', partitions: [{ partitionSize: 1024 }, { partitionIndex: 1, partitionSize: 1024 }] },
    ] }] })],
  ['FindCoordinator transactional id billing', anyExchange('FindCoordinator', 3, { key: 'billing', keyType: 1 })],
  ['AllocateProducerIds brokerId=2 brokerEpoch=9 → producerIdStart=1000 producerIdLen=50',
    anyExchange('AllocateProducerIds', 0, { brokerId: 2, brokerEpoch: 9 }, { producerIdStart: 1000, producerIdLen: 50 })],
  ['ElectLeaders a-[0,1], electionType=UNCLEAN',
    anyExchange('ElectLeaders', 2, { electionType: 1, topicPartitions: [{ topic: 'a', partitions: [0, 1] }] })],
  ['orders-0 @5 → 5 records @5-9 1', read(0, 0, 5), read(5, 5, 5)],
  ['orders-0 @3 → 5 records (3 skipped) @3-4, fetched again', read(0, 0, 5), read(3, 0, 5)],
  ['orders-0 @3 → 5 records @3-7, 2 of 5 fetched again', read(0, 0, 5), read(3, 3, 5)],
  ['orders-0 @0 → 5 records @0-4 1', read(50, 50, 5), read(0, 0, 5)],
  ['committed, a-0 goes back from @9 to @2', ...[9, 2].map((committedOffset) => commit(0, 'g', { 'a-0': { committedOffset } }))],
  ['committed, a-0 goes back from @9 to @3, a-2 from @8 to @2',
    commit(0, 'g', { 'a-0': { committedOffset: 9 }, 'a-1': { committedOffset: 5 }, 'a-2': { committedOffset: 8 } }),
    commit(0, 'g', { 'a-2': { committedOffset: 2 }, 'a-1': { committedOffset: 6 }, 'a-0': { committedOffset: 3 } })],
  ['a-2 from @9 to @2 +2', ...[9, 2].map((committedOffset) =>
    commit(0, 'g', Object.fromEntries([0, 1, 2, 3, 4].map((partition) => [`a-${partition}`, { committedOffset }]))))],
  ['→ offset 0, batch sent again', refused, produce(0, { 'orders-0': { records: [batch(1)] } })],
  ['idempotent, timestamps of 1970-01-20)', produce(0, { 'orders-0': { records: [batch(1, { timestamp: 1.7e9, producerId: 1 })] } })],
];

for (const [expected, ...script] of lines) {
  test(`a line says: ${expected}`, async (t) => {
    const { stdout } = await runCli(['--api', 'all', '-f', 'line', scratchFile(t, 'a.pcap', inTurn(script))]);
    const last = stdout.trimEnd().split('\n').at(-1)?.replace(/ +/g, ' ');
    t.true(last?.includes(expected), last);
  });
}

test('a topic id gets the name that comes later in the file, also with --count', async (t) => {
  const write = produce(0, { 'orders-0': { records: [batch(3)] } }, { version: 13 });
  const file = scratchFile(t, 'a.pcap', inTurn([write, write, topicNames(0, 'orders')]));
  t.regex((await runCli(['--api', 'Produce', '-f', 'line', '-c', '1', file])).stdout, /^.* orders-0: 3 records .*\n$/);
  t.regex((await runCli(['trace', file])).stdout, /Produce.* orders-0: /);
});

test('reading ahead goes on for each further topic id, also for one that is never named', async (t) => {
  const write = (topic: string) => produce(0, { [`${topic}-0`]: { records: [batch(3)] } }, { version: 13 });
  // More than one piece of the file, so that reading ahead pauses.
  const filler = Array.from({ length: 50 }, () => leave(0, 'm'.repeat(30_000)));
  const named = ['orders', 'clicks'].flatMap((topic) => [write(topic), ...filler, topicNames(0, topic), ...filler]);
  const file = scratchFile(t, 'a.pcap', inTurn([...named, write('secret'), write('orders')]));
  const { stdout } = await runCli(['--api', 'Produce', '-f', 'line', file]);
  t.regex(stdout, /^.* orders-0: .*\n.* clicks-0: .*\n.* [\w-]{22}-0: .*\n.* orders-0: .*\n$/);
});

/** Kafka's own vocabulary, which says nothing of whose cluster it is. */
const KEPT = /\.(configs\.name|configurationKeys|(ops|values)\.key|entityType|mechanisms?|protocolType|groupState|clientSoftware\w+)$/;

for (const [elements, errorCode] of [
  [0, 0],
  [1, 0],
  [2, 0],
  [2, 3],
] as const) {
  test(`every API with arrays of ${elements} and error ${errorCode} is described, and --redact hides its texts`, async (t) => {
    const filling = { elements, errorCode, text: (field: string) => (KEPT.test(field) ? 'kept' : 'PRIVATE') };
    const script = messages.flatMap(({ type, apiKey, validVersions }) => {
      const { first, last } = parseVersions(validVersions);
      // SaslHandshake 0 is followed by tokens without a header.
      return type === 'request'
        ? [apiKey === 17 ? last : first, last].map((version) => anyExchange(`${apiKey}`, version, {}, {}, filling))
        : [];
    });
    const file = scratchFile(t, 'a.pcap', inTurn([leaders(0, [1]), ...script]));
    for (const words of [['--api', 'all', '-f', 'line'], ['trace']]) {
      const [plain, redacted] = [await runCli([...words, file]), await runCli([...words, '--redact', file])];
      t.like([plain, redacted], [{ code: 0 }, { code: 0 }], plain.stderr);
      t.regex(plain.stdout, /DeleteShareGroupOffsets.*PRIVATE/);
      t.is(plain.stdout.match(/^.*(undefined|NaN|\[object|→ (ok)? ).*/gm), null);
      t.is(redacted.stdout.match(/^.*(PRIVATE|10\.0\.0\.|\bapp\b).*/gm), null);
    }
  });
}

test('the state kept for describing exchanges stays within MAX_REMEMBERED_BYTES', (t) => {
  const recent = Recent.ofBytes<number>(1);
  for (let index = 0; index < 11; index++) recent.set(`${index}`, index, MAX_REMEMBERED_BYTES / 10);
  t.deepEqual([recent.get('0'), recent.get('6')], [undefined, 6]);
});
