import test from 'ava';
import { summary, trace } from '../../../../src/index.ts';
import { connectionFrom, ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import { readPackets } from '../../../helpers/dissect-packets.ts';
import { captureOf, describeConfigs } from '../../../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import { type Keeps, worsened } from '../../../helpers/worsened.ts';
import { findingsIn } from '../../rules/scene.ts';

async function problemsIn(capture: Uint8Array): Promise<string[]> {
  const all = await findingsIn(capture);
  return all.filter(({ severity, code }) => severity === 'problem' && code !== 'capture-incomplete').map(({ text }) => text);
}

const drops =
  (percent: number): Keeps =>
  ({ index }) =>
    (Math.imul(index * index, 0x9e3779b1) >>> 16) % 100 >= percent;

const faults: Readonly<Record<string, Keeps>> = {
  '2 % of its packets': drops(2),
  '20 % of its packets': drops(20),
  'a rotated file': ({ share }) => share < 0.25 || share > 0.7,
  'its responses': ({ isRequest }) => isRequest,
  'its segments without data': ({ hasData }) => hasData,
};

for (const [lacking, keeps] of Object.entries(faults)) {
  test(`a rolling restart has no problem in a capture that lacks ${lacking}`, async (t) => {
    t.deepEqual(await problemsIn(await worsened('test/data/cluster/healthy-rolling-restart.pcap.gz', keeps)), []);
  });
}

test('a broker that froze before the capture began is the only problem', async (t) => {
  const capture = await worsened('test/data/answers/brokers/one-broker-broker-frozen.pcap.gz', ({ share }) => share > 0.2 && share < 0.55);
  const problems = (await findingsIn(capture)).filter(({ severity }) => severity === 'problem');
  t.like(problems, [{ code: 'broker-unresponsive' }, undefined]);
});

for (const [name, expected] of Object.entries({ frozen: /Broker 3 .* sent no response/, killed: /^Broker 1 stopped/ })) {
  test(`a ${name} broker is found although 2 % of the packets are missing`, async (t) => {
    t.regex((await problemsIn(await worsened(`test/data/cluster/broker-${name}.pcap.gz`, drops(2))))[0] ?? '', expected);
  });
}

const read = (at: number, takes = 0.001) => describeConfigs(at, 'topic:orders', [], { correlationId: at, takes });
const monitor = connectionFrom('monitor', [ordersMetadata(0), ordersMetadata(60)], { server: '10.0.0.2:9092' });

test('a missing first response, in mid-connection, is not one that the broker left out', async (t) => {
  const capture = captureOf(connectionFrom('app', [read(1), read(2), read(3)], { handshake: false }));
  t.deepEqual(await problemsIn(await worsened(capture, ({ index }) => index !== 1)), []);
});

test("no response is overdue because one host's capture ended before another's", async (t) => {
  const waiting = ['a', 'b'].map((id) => connectionFrom(id, [read(1), unanswered(read(2))], { closedBy: null }));
  t.is((await problemsIn(captureOf(monitor, ...waiting))).length, 1);
  const rows = await summary([captureOf(monitor), captureOf(...waiting)]);
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'finding' ? row.code : [])),
    ['clock-offset'],
  );
});

test('a client did not give up where packets are missing, and with them the only response of its connection', async (t) => {
  const capture = captureOf(
    connectionFrom('a', [read(1)], { handshake: false, closedAt: 30 }),
    connectionFrom('b', [read(2), read(3), read(4)]),
  );
  t.deepEqual(await problemsIn(await worsened(capture, ({ index }) => index !== 1 && index !== 8)), []);
});

test('a connection accepted as the broker died is part of its stop, without the refusals that an extract lacks', async (t) => {
  const dies = { closedBy: 'server', closedAt: 10 } as const;
  const busy = ['a', 'b', 'c'].map((id) => connectionFrom(id, [read(1), unanswered(fetchExchange(9.9, {}, {}))], dies));
  const late = connectionFrom('d', [unanswered(read(10.1))], { ...dies, closedAt: 10.2 });
  const codes = (await findingsIn([monitor, ...busy, late])).map(({ code }) => code);
  t.deepEqual(codes, ['broker-stopped']);
});

test('late responses prove a freeze whichever other packet is missing', async (t) => {
  const write = produce(6, { 'orders-0': { records: [batch(1)] } }, { takes: 10 });
  const capture = captureOf(
    connectionFrom('a', [read(1), write, read(17)]),
    ...['b', 'c'].map((id) => connectionFrom(id, [read(2), read(6, 10), read(18)])),
  );
  for (const missing of (await readPackets(capture)).keys()) {
    const problems = await problemsIn(await worsened(capture, ({ index }) => index !== missing));
    t.regex(problems.join(), /sent no response/, `without packet ${missing + 1}`);
  }
});

test("a FIN that acknowledges the client's, which the capture lacks, is no close by the server", async (t) => {
  const fireAndForget = produce(2, { 'orders-0': { records: [batch(1)] } }, { acks: 0 });
  const capture = captureOf(connectionFrom('shop', [ordersMetadata(1), fireAndForget], { closedBy: 'client' }));
  const clientsFin = 6;
  const worse = await worsened(capture, ({ index }) => index !== clientsFin);
  t.deepEqual(await problemsIn(worse), []);
  t.regex((await trace(worse)).at(-1)?.text ?? '', /^client closed/);
});

test('the rest of a ClientHello whose SYN and beginning are missing is no plaintext', async (t) => {
  const rawBytes = (from: 'client' | 'server', at: number, ...bytes: number[]) => ({ from, at, bytes: Uint8Array.from(bytes) });
  const handshake = [
    rawBytes('client', 1, 22, 3, 1, 0, 9, 1),
    rawBytes('client', 1.1, ...Array(8).fill(65)),
    rawBytes('server', 1.2, 22, 3, 3, 0, 1, 2),
  ];
  t.deepEqual(await problemsIn(await worsened(captureOf({ script: handshake }), ({ index }) => index === 1 || index > 3)), []);
});

test('a hole that the receiver still had when the capture ended is not blamed on the capture', async (t) => {
  const codes = (await findingsIn('test/data/network/loss-without-sack-at-client.pcap.gz')).map(({ code }) => code);
  t.false(codes.includes('capture-incomplete'), codes.join());
});

test('a producer did not stop where the capture lacks the time in which it may have written', async (t) => {
  const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } });
  const INVALID_RECORD = 87;
  const producer = connectionFrom('shop', [...[2, 4, 6, 8, 10, 12, 14].map((at) => write(at)), write(16, INVALID_RECORD)]);
  const reads = [0, 17, 30, 45, 59, 60].map((at) => read(at));
  const capture = captureOf(producer, connectionFrom('monitor', reads));
  const hasStopped = async (keeps: Keeps) =>
    (await findingsIn(await worsened(capture, keeps))).some(({ code }) => code === 'producer-stopped');
  t.true(await hasStopped(() => true));
  t.false(await hasStopped(({ share }) => share < 0.4 || share > 0.9));
});

test('a reset whose SYN is missing does not show that a stopped broker was back', async (t) => {
  const busy = ['a', 'b', 'c'].map((id) =>
    connectionFrom(id, [read(1), unanswered(produce(9.9, { 'orders-0': { records: [batch(1)] } }))], { closedBy: 'server', closedAt: 10 }),
  );
  const capture = captureOf(monitor, ...busy, connectionFrom('a', [], { syn: 'refused', closedAt: 30 }));
  const withoutSyn = await worsened(capture, ({ share, isRequest }) => !(isRequest && share > 0.4 && share < 0.6));
  t.regex((await problemsIn(withoutSyn)).join(), /does not show the broker coming back/);
});

test('in a capture of headers, a stall ends at a pause only if packets are missing', async (t) => {
  const stallIn = async (keeps: Keeps) => {
    const findings = await findingsIn(await worsened('test/data/network/reader-stopped-headers.pcap.gz', keeps));
    return findings.find(({ code }) => code === 'zero-window')?.text ?? '';
  };

  t.regex(await stallIn(() => true), /for 11\.4 s/);
  t.regex(await stallIn(({ share }) => share < 0.45 || share > 0.85), / 3\.4 s/);
});
