import test from 'ava';
import { summary } from '../../../../../src/index.ts';
import { connectionFrom, exchange, ordersMetadata, unanswered } from '../../../../helpers/cluster-lab.ts';
import { readPackets } from '../../../../helpers/dissect-packets.ts';
import { errorCodeOf } from '../../../../helpers/error-codes.ts';
import { range } from '../../../../helpers/group-lab.ts';
import { captureOf, describeConfigs, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../../helpers/lab.ts';
import { type CapturedPacket, pcapFile } from '../../../../helpers/packets.ts';
import { scriptedPackets } from '../../../../helpers/tcp-script.ts';
import { exchanges, on, silence } from '../../../../helpers/tcp-situations.ts';
import { batch, fetchExchange, produce } from '../../../../helpers/traffic-lab.ts';
import { captureFile, pageOf, removeCaptures } from '../../../../report/incident.ts';
import { findingsIn } from '../../../rules/scene.ts';
import { withClockAhead } from '../../../two-clocks.ts';

test.after.always(removeCaptures);

const server = '10.0.0.3:9092';
const monitor = connectionFrom('monitor', [ordersMetadata(0), describeConfigs(60, 'topic:orders', [])]);
const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } });
const read = (at: number, takes = 0.001) => describeConfigs(at, 'topic:orders', [], { takes });
const closed = (...script: ScriptedExchange[]) => connectionFrom('app', [read(1), ...script], { server, closedBy: 'server', closedAt: 30 });
const refused = connectionFrom('app', [], { server, syn: 'refused', closedAt: 31 });
const fetching = closed(unanswered(fetchExchange(29.9, {}, {})));
const leftIsr = (at: number) => connectionFrom('ui', [ordersMetadata(at, { isrNodes: [1, 2] })]);
const shutdown = (remainingPartitions: { topicName: string; partitionIndex: number }[]) =>
  exchange(27, 'ControlledShutdown', 3, { brokerId: 3, brokerEpoch: 1 }, { remainingPartitions });

// biome-ignore format: a table
const stops: readonly (readonly [about: string, connections: readonly ScriptedConnection[], expected: RegExp])[] = [
  ['that left the ISR before, with consumers of its rack', [fetching, closed(write(26, errorCodeOf('NOT_LEADER_OR_FOLLOWER'))), leftIsr(26)], /^notice .* Probably the stop was a controlled shutdown\.$/],
  ['that lost one partition and stayed in the ISR of another', [closed(write(29.8, errorCodeOf('NOT_LEADER_OR_FOLLOWER'))), connectionFrom('ui', [ordersMetadata(33)]), leftIsr(39)], /^problem .* no sign of a controlled shutdown/],
  ['that is only seen again in the ISR', [fetching, leftIsr(39), connectionFrom('ui', [ordersMetadata(50)])], /The broker was back within 20 s\.$/],
  ['that left the ISR afterwards', [fetching, leftIsr(39)], /^problem .* no sign of a controlled shutdown/],
  ['that lost one partition and led another', [closed(write(10, errorCodeOf('NOT_LEADER_OR_FOLLOWER')), write(29.5))], /^problem .* no sign of a controlled shutdown/],
  ['that nobody in the capture needed', [closed(), connectionFrom('shop', [write(40)])], /^notice .* does not show how/],
  ['that the controller let go', [closed(), connectionFrom('3', [shutdown([])])], /handed over/],
  ['that the controller did not answer', [closed(), connectionFrom('3', [unanswered(shutdown([]))])], /asked for a controlled shutdown, and stopped/],
  ['whose partitions could not all move', [closed(), connectionFrom('3', [shutdown([{ topicName: 'orders', partitionIndex: 0 }])])], /asked for/],
];

for (const [about, connections, expected] of stops) {
  test(`the stop of a broker ${about}`, async (t) => {
    const found = (await findingsIn([monitor, refused, ...connections])).find(({ code }) => code === 'broker-stopped');
    t.regex(`${found?.severity} ${found?.text}`, expected);
  });
}

test('a freeze begins at the last response of any listener, not at a waiting long poll', async (t) => {
  const poll = fetchExchange(7, {}, {}, { takes: 11, fields: { maxWaitMs: 5000 } });
  const other = connectionFrom('b', [read(10), read(11, 7)], { server: '10.0.0.1:9094' });
  t.like(await findingsIn([monitor, connectionFrom('reader', [poll]), connectionFrom('a', [read(9), read(11, 7)]), other]), {
    length: 1,
    0: { code: 'broker-unresponsive', firstTime: timeAt(10.001), lastTime: timeAt(18) },
  });
});

test('a freeze that ends 5 s later by the clock of a second capture is one finding', async (t) => {
  const waiting = (port: number, script: ScriptedExchange[]) => connectionFrom('app', script, { client: `10.0.0.9:${port}` });
  const behind = [1, 2].map((n) => waiting(40_000 + n, [read(5), read(6, 14)]));
  const ahead = [3, 4].map((n) => waiting(40_000 + n, [read(10), read(11, 14)]));
  const found = await summary(withClockAhead(5, [monitor, ...behind], ahead));
  t.deepEqual(
    found.flatMap((row) => (row.type === 'finding' && row.code === 'broker-unresponsive' ? row.title : [])),
    ['No response came from broker 1 for 14 s'],
  );
});

test("a killed broker's listeners share one finding and one lane", async (t) => {
  const internal = { ...closed(read(29), unanswered(read(29.9))), server: '10.0.0.3:9091' };
  const { report } = await pageOf(captureFile(captureOf(monitor, fetching, refused, internal)));
  t.like(report.findings, { length: 1, 0: { code: 'broker-stopped', subjects: ['broker 3'] } });
  t.deepEqual(
    report.brokers.map(({ name, bands }) => `${name} ${bands.at(-1)?.text}`),
    ['broker 3 down', 'broker 1 up'],
  );
});

const frozenFor = (seconds: number, clients: number) =>
  range(clients).map((n) => connectionFrom(`app-${n}`, [read(1), read(2, seconds)], { server }));
const tooLargeFor20Seconds = connectionFrom('shop', [
  write(1, errorCodeOf('MESSAGE_TOO_LARGE')),
  write(21, errorCodeOf('MESSAGE_TOO_LARGE')),
  write(22),
]);

for (const [clients, seconds, code] of [
  [2, 8, 'records-refused'],
  [3, 8, 'broker-unresponsive'],
  [2, 11, 'broker-unresponsive'],
] as const) {
  test(`${code} is first where ${clients} clients waited ${seconds} s and one was refused for 20 s`, async (t) => {
    t.is((await findingsIn([monitor, tooLargeFor20Seconds, ...frozenFor(seconds, clients)]))[0]?.code, code);
  });
}

test('the replication listeners of a recorded cluster have no lanes of their own', async (t) => {
  const { report } = await pageOf('test/data/cluster/broker-frozen.pcap.gz');
  t.deepEqual(report.brokers.map(({ name }) => name).sort(), ['broker 1', 'broker 2', 'broker 3']);
});

test('a broker that froze together with another did not wait for it as a follower', async (t) => {
  const frozen = (server: string, at: number) =>
    ['a', 'b'].map((id) => connectionFrom(id, [read(1), id === 'a' ? read(at, 8) : { ...write(at), takes: 8 }], { server }));
  const found = await findingsIn([monitor, ...frozen(server, 2), ...frozen('10.0.0.2:9092', 2.5)]);
  t.deepEqual(
    found.map(({ code }) => code),
    ['broker-unresponsive', 'broker-unresponsive'],
  );
});

test('a broker that refuses connections after it was lost as a follower is one problem', async (t) => {
  const follows = (at: number) => fetchExchange(at, { 'orders-0': { fetchOffset: 0 } }, {}, { fields: { replicaId: 3, maxWaitMs: 500 } });
  const follower = connectionFrom('fetcher', range(5).map(follows), { closedBy: 'client', closedAt: 4.5 });
  const held = connectionFrom('shop', [write(1), { ...write(5), takes: 9 }]);
  const found = await findingsIn([monitor, follower, held, { ...refused, closedAt: 6 }, leftIsr(14)]);
  t.deepEqual(
    found.filter(({ severity }) => severity === 'problem').map(({ code }) => code),
    ['broker-stopped'],
  );
});

const silentListener = (serverPort: number) =>
  scriptedPackets(on(`host=${serverPort - 9000}`, [...exchanges(12), ...silence(2000, 8000)]), { serverPort });

async function freezesIn(...packets: CapturedPacket[][]) {
  const inOrder = packets
    .flat()
    .sort((one, other) => Number(one.seconds) - Number(other.seconds) || Number(one.nanos) - Number(other.nanos));
  return (await findingsIn(pcapFile(inOrder))).filter(({ code }) => code === 'broker-unresponsive').map(({ text }) => text);
}

test('two unreadable listeners of a host that fall silent together are one finding', async (t) => {
  const [text, ...others] = await freezesIn(silentListener(9093), silentListener(9094));
  t.regex(text ?? '', /Server 10.0.0.1:9093 and server 10.0.0.1:9094 sent no data .* on 4 connections/);
  t.deepEqual(others, []);
});

test('an unreadable listener joins the freeze of a readable one', async (t) => {
  const readable = await readPackets(captureOf(...['a', 'b'].map((id) => connectionFrom(id, [read(1), read(2, 8)]))));
  const copies = readable.map((each) => ({ ...each, bytes: each.bytes.subarray(each.start, each.end) }));
  const [text, ...others] = await freezesIn(copies, silentListener(9093));
  t.regex(text ?? '', /^No response .* for 8 s/);
  t.deepEqual(others, []);
});

test('a follower that waits for its leader is not reported as silent', async (t) => {
  const follows = (at: number) => fetchExchange(at, {}, {}, { fields: { replicaId: 3 } });
  const others = connectionFrom(
    'ui',
    range(15).map((n) => read(2 * n)),
  );
  const held = connectionFrom('shop', [write(1), { ...write(6), takes: 10 }]);
  const isReported = async (lastFetch: ScriptedExchange) => {
    const found = await findingsIn([monitor, others, held, connectionFrom('fetcher', [follows(3), lastFetch], { closedBy: null })]);
    return found.some(({ code }) => code === 'broker-unresponsive');
  };
  t.true(await isReported(follows(5)));
  t.false(await isReported(unanswered(follows(5))));
});

const following = (...times: number[]) => times.map((at) => fetchExchange(at, {}, {}, { fields: { replicaId: 3 } }));
const heldBack = (at = '10.0.0.1:9092') => connectionFrom('shop', [write(1), { ...write(6), takes: 10 }], { server: at });
const slowReader = () => connectionFrom('app', [read(1), read(6, 10)], { server });
const idle = () => [closed(), closed(), closed()];
const cutOff = () => range(3).map(() => closed(unanswered(fetchExchange(29.9, {}, {}))));
const [STOPPED, HANDED_OVER, SHUTDOWN, UNRESPONSIVE] = [
  'Broker 3 stopped',
  'Broker 3 handed over leaderships and stopped',
  'Broker 3 went through a controlled shutdown',
  'No response came from broker 3 for 10 s',
];

// The table at the head of outages.ts. Its rows on TLS server names, unreadable listeners and waiting followers have tests of their own.
// biome-ignore format: a table
const verdicts: readonly (readonly [sign: string, connections: readonly ScriptedConnection[], title?: string])[] = [
  ['closes all connections and refuses new ones', [...idle(), refused], STOPPED],
  ['closes all connections and ignores new ones', [...idle(), { ...refused, syn: 'ignored', retransmissions: 2 }], STOPPED],
  ['closes all connections during Fetch', cutOff(), 'Broker 3 stopped abruptly'],
  ['closes all connections during Fetch, and is back at once', [...cutOff(), connectionFrom('app', [read(32.5)], { server })]],
  ['closes all connections after it sent clients to other leaders', [closed(write(28, errorCodeOf('NOT_LEADER_OR_FOLLOWER')))], HANDED_OVER],
  ['closes all its idle connections', idle()],
  ['responds on neither of two connections', [slowReader(), slowReader()], UNRESPONSIVE],
  ['does not respond on its only connection', [slowReader()]],
  ['holds back only acks=all', [heldBack(server), heldBack(server)]],
  ['asks for a controlled shutdown', [connectionFrom('3', [shutdown([])])], SHUTDOWN],
  ['stops following and closes its connection', [heldBack(), connectionFrom('f', following(1, 3, 5))], 'Broker 3 stopped replicating from its leader'],
  ['stops following with its connection open', [heldBack(), connectionFrom('f', following(1, 3, 5, 25))], 'Broker 3 did not replicate for 20 s'],
];

async function outageTitles(connections: readonly ScriptedConnection[]) {
  return (await findingsIn(connections)).filter(({ code }) => code.startsWith('broker-')).map(({ title }) => title);
}

for (const [sign, connections, title] of verdicts) {
  test(`the verdict on a broker that ${sign}`, async (t) => {
    t.deepEqual(await outageTitles([monitor, ...connections]), title === undefined ? [] : [title]);
  });
}

const sized = (...bytes: number[]) => [bytes.length >> 8, bytes.length & 0xff, ...bytes];
const INGRESS = '10.0.0.5:9093';

/** A TLS connection to a server name behind one address, which the server closes at `closedAt`. */
function named(name: string, at: number, closedAt: number | null, isServed = true): ScriptedConnection {
  const serverName = [0, 0, ...sized(...sized(0, ...sized(...Buffer.from(name))))];
  const hello = [3, 3, ...Array(32).fill(at), 0, ...sized(0x13, 0x01), 1, 0, ...sized(...serverName)];
  const clientHello = { from: 'client', at, bytes: Uint8Array.from([22, 3, 1, ...sized(1, 0, ...sized(...hello))]) } as const;
  const reply = { from: 'server', at: at + 0.01, bytes: Uint8Array.from([23, 3, 3, ...sized(...Array(40).fill(7))]) } as const;
  const end = closedAt === null ? { closedBy: null } : ({ closedBy: 'server', closedAt } as const);
  return { ...connectionFrom('', [], { server: INGRESS, ...end }), script: isServed ? [clientHello, reply] : [clientHello] };
}

const dropped = (name: string, ...times: number[]) => times.map((at) => named(name, at, at + 0.1, false));
const crashes = (name: string) => [named(name, 1, 30), ...dropped(name, 31, 33)];
const healthy = () => [named('b0.example', 1, null), named('b0.example', 40, null)];
const closedAll = (name: string) => `Broker ${name} at ${INGRESS} closed all its connections`;

test('a broker behind a shared address is named by its TLS server name when a proxy drops its connections', async (t) => {
  t.deepEqual(await outageTitles([...healthy(), ...crashes('b1.example')]), [closedAll('b1.example')]);
  t.deepEqual(await outageTitles([...healthy(), named('b1.example', 1, 30), ...dropped('b1.example', 31)]), []);
});

test('two brokers behind a shared address that stop together are two outages', async (t) => {
  const titles = await outageTitles([...healthy(), ...crashes('b1.example'), ...crashes('b2.example')]);
  t.deepEqual(titles.sort(), [closedAll('b1.example'), closedAll('b2.example')]);
});

test('the TLS server names of an address that refuses connections are one outage', async (t) => {
  const connections = [named('b1.example', 1, 30), named('bootstrap.example', 2, 30), { ...refused, server: INGRESS }];
  const found = (await findingsIn(connections)).filter(({ severity }) => severity === 'problem');
  t.like(found, { length: 1, 0: { code: 'broker-stopped', count: 2 } });
});

const followingUntil4 = connectionFrom(
  'fetcher',
  range(5).map((at) => fetchExchange(at, { 'orders-0': { fetchOffset: 0 } }, {}, { fields: { replicaId: 3, maxWaitMs: 500 } })),
  { closedBy: 'client', closedAt: 4.5 },
);
const slowWrites = (from: number) =>
  connectionFrom(
    'shop',
    range(5).map((n) => ({ ...write(from + 6 * n), takes: 5.5 })),
  );

// biome-ignore format: a table
const isrExits: readonly (readonly [about: string, connections: readonly ScriptedConnection[], expected: readonly string[]])[] = [
  ['before it stopped fetching delays no write', [leftIsr(3), slowWrites(5)], ['problem 5 responses from broker 1 were delayed by up to 5.5 s', 'notice Broker 3 left the ISR and appears to have stopped']],
  ['after it stopped fetching delays only the writes until then', [leftIsr(10), slowWrites(5)], ['problem Broker 3 stopped replicating from its leader', 'notice 1 response was delayed by 5.5 s while broker 3 did not replicate', 'notice 4 responses from broker 1 were delayed by up to 5.5 s']],
  ['while nobody wrote is a notice', [leftIsr(10)], ['notice Broker 3 stopped replicating from its leader']],
];

for (const [about, connections, expected] of isrExits) {
  test(`a follower that left the ISR ${about}`, async (t) => {
    const found = await findingsIn([monitor, followingUntil4, ...connections]);
    t.deepEqual(
      found.filter(({ code }) => code !== 'isr-shrunk').map(({ severity, title }) => `${severity} ${title}`),
      expected,
    );
  });
}

test('writes that wait for a follower that left the ISR are no sign that another follower stopped', async (t) => {
  const other = connectionFrom('other', [fetchExchange(2, {}, {}, { fields: { replicaId: 2 } })], { closedBy: 'client', closedAt: 2.5 });
  t.deepEqual(await outageTitles([monitor, followingUntil4, other, leftIsr(10), heldBack()]), [
    'Broker 3 stopped replicating from its leader',
  ]);
});

test('a follower that closes its connection just after its leader was frozen has not stopped', async (t) => {
  const waiting = range(2).map(() => connectionFrom('app', [read(1), read(6, 10)], { server: '10.0.0.2:9092' }));
  const follower = connectionFrom('f', following(1, 16.1), { server: '10.0.0.2:9092', closedBy: 'client', closedAt: 16.5 });
  t.deepEqual(await outageTitles([monitor, ...waiting, follower, leftIsr(25)]), ['No response came from broker 2 for 10 s']);
});

test('a follower that closes its connection because its leader shuts down has not stopped', async (t) => {
  const leader = connectionFrom('app', [read(1), write(4.2, errorCodeOf('NOT_LEADER_OR_FOLLOWER'))], { closedBy: 'server', closedAt: 6 });
  const observer = connectionFrom('ui', [ordersMetadata(0), ordersMetadata(20, { leaderId: 2, leaderEpoch: 1, isrNodes: [2] }), read(60)], {
    server: '10.0.0.2:9092',
  });
  t.deepEqual(await outageTitles([observer, followingUntil4, leader]), ['Broker 1 handed over leaderships and stopped']);
});
