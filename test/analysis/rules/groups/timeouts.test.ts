import test from 'ava';
import type { EncodableStruct } from '../../../../src/protocol/encode/encode.ts';
import { reads } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, leaders, leave } from '../../../helpers/group-lab.ts';
import { describeConfigs, type ScriptedExchange } from '../../../helpers/lab.ts';
import { findingsIn } from '../scene.ts';

const UNKNOWN_MEMBER_ID = 25;
const FENCED_MEMBER_EPOCH = 110;

async function findingText(clientId: string, ...script: readonly ScriptedExchange[]): Promise<string> {
  const findings = await findingsIn([connectionOnPort(clientId, 0, script)]);
  return findings.flatMap(({ code, title, text }) => (code === 'group-unsettled' ? `${title} | ${text}` : [])).join('\n');
}

/** Three memberships, each of which ends 20 s after a Fetch. */
function leavingAfterFetches(fields: EncodableStruct = {}): ScriptedExchange[] {
  return [1, 31, 61].flatMap((at) => [
    changed(join(at, at), { rebalanceTimeoutMs: 20_000, ...fields }),
    reads(at + 4, { offset: 0, count: 10, highWatermark: 10 }),
    leave(at + 24),
  ]);
}

for (const [clientId, hasLimit] of Object.entries({
  rdkafka: true,
  aiokafka: true,
  app: true,
  kafkajs: false,
  sarama: false,
  kgo: false,
})) {
  test(`a consumer with the id ${clientId} that keeps leaving ${hasLimit ? 'may have' : 'has not'} exceeded a poll interval`, async (t) => {
    t.regex(await findingText(clientId, ...leavingAfterFetches()), hasLimit ? /exceeded max\.poll/ : /^(?!.*max\.poll).*kept rejoining/s);
  });
}

for (const [who, fields] of Object.entries({
  'KafkaJS with its own client id': { protocols: [{ name: 'RoundRobinAssigner', metadata: '' }] },
  'Schema Registry': { protocolType: 'sr' },
  'a Connect worker': { protocolType: 'connect' },
})) {
  test(`no timeout is blamed if ${who} keeps leaving without a reason`, async (t) => {
    t.regex(await findingText('app', ...leavingAfterFetches(fields)), /^(?!.*exceeded).*kept rejoining/s);
  });
}

for (const reason of ['worker poll timeout has expired.', 'consumer poll timeout has expired.']) {
  test(`a Connect worker that leaves with "${reason}" exceeded its rebalance timeout`, async (t) => {
    const joined = changed(join(1, 1), { protocolType: 'connect', rebalanceTimeoutMs: 60_000 });
    const text = await findingText('app', joined, leave(70, 'member-1', reason));
    t.regex(text, /^A Connect worker of group "billing" exceeded rebalance\.timeout\.ms \(1 min\) \|/);
    t.notRegex(text, /max\.poll|partitions|commit/);
  });
}

test('a Connect worker that joined before the capture is recognised by its reason for leaving', async (t) => {
  const text = await findingText('app', heartbeat(1), leave(3, 'member-1', 'worker poll timeout has expired.'));
  t.regex(text, /^A Connect worker .* exceeded rebalance\.timeout\.ms \|/);
});

function refusedAfter(seconds: number, errorCode: number, heartbeatIntervalMs = 5000): ScriptedExchange[] {
  return [
    changed(epoch(1, { from: 0, to: 1, partitions: [0] }), {}, { heartbeatIntervalMs }),
    changed(epoch(1 + seconds, { from: 1, to: 0 }), {}, { errorCode }),
  ];
}

const withTenSeconds = (resource: string, key: string) => [
  leaders(0, [1]),
  describeConfigs(0.5, resource, [{ key, value: '10000' }]),
  ...refusedAfter(13, UNKNOWN_MEMBER_ID),
];

const silences: readonly [about: string, script: ScriptedExchange[], isExpired: boolean][] = [
  ['UNKNOWN_MEMBER_ID after 50 s', refusedAfter(50, UNKNOWN_MEMBER_ID), true],
  ['FENCED_MEMBER_EPOCH after 50 s', refusedAfter(50, FENCED_MEMBER_EPOCH), false],
  ['13 s with the default heartbeat interval', refusedAfter(13, UNKNOWN_MEMBER_ID), false],
  ['13 s with a lowered heartbeat interval', refusedAfter(13, UNKNOWN_MEMBER_ID, 2000), true],
  ["13 s with a broker's minimum of 10 s", withTenSeconds('broker:1', 'group.consumer.min.session.timeout.ms'), true],
];

test("in the consumer protocol, the finding has the session timeout of the group's config", async (t) => {
  const script = withTenSeconds('group:billing', 'consumer.session.timeout.ms');
  t.regex(await findingText('app', ...script), /^Session timeout \(10 s\) expired/);
});

for (const [about, script, isExpired] of silences) {
  test(`in the consumer protocol, ${about} is ${isExpired ? 'an' : 'no'} expired session`, async (t) => {
    t.regex(await findingText('app', ...script), isExpired ? /^The coordinator ended a session/ : /^$/);
  });
}
