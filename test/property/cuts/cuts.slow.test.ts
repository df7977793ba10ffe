import test, { type ExecutionContext } from 'ava';
import { METADATA } from '../../../src/protocol/schema/api-keys.ts';
import { connectionFrom, ordersMetadata, unanswered } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { range } from '../../helpers/group-lab.ts';
import { captureOf, frame, metadata, type Raw, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls } from '../../helpers/tls-recording.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { isSuperseded } from './exceptions.ts';
import { checkLaws } from './laws.ts';
import { Recording, type Reported } from './recording.ts';

for (const name of ['findings/only-broker-frozen', 'findings/restart-waits-for-the-dead', 'network/mtu-produce-at-client']) {
  test(`live snapshots and longer captures keep the problems of ${name} at a few cuts`, async (t) => {
    const recording = await Recording.open(`test/data/${name}.pcap.gz`);
    await checkLaws(t, recording, recording.cuts(3));
  });
}

test('old commits stay a problem although the capture ends before the next Fetch response', async (t) => {
  await checkLaws(t, await Recording.open('test/data/findings/aborts-and-old-commits.pcap.gz'), [2574, 2689]);
});

test('a freeze stays a problem although its clients turned to idle connections after a pause', async (t) => {
  const recording = await Recording.open('test/data/findings/only-broker-frozen.pcap.gz');
  const { findings } = await recording.readFile(recording.lastPacket);
  t.like(findings[0]?.row, { code: 'broker-unresponsive', severity: 'problem' });
});

/** The codes of the problems in a snapshot after the last packet. It also checks that a file has the same. */
async function liveProblems(t: ExecutionContext, connections: readonly ScriptedConnection[], keyLogs: readonly string[] = []) {
  const recording = await Recording.open(captureOf(...connections), keyLogs);
  await checkLaws(t, recording, [recording.lastPacket]);

  const { snapshots } = await recording.readLive([recording.lastPacket]);
  return [...snapshots.values()].flat().flatMap(({ row }) => (row.severity === 'problem' ? row.code : []));
}

const OPEN = { closedBy: null };
const monitorUntil = (seconds: number) =>
  connectionFrom(
    'monitor',
    range(seconds + 1).map((at) => ordersMetadata(at)),
    OPEN,
  );
const requestFrame = (correlationId: number) =>
  Buffer.from(frame(METADATA, 0, 'request', { correlationId, clientId: 'app' }, { topics: [] }));
const responseFrame = (correlationId: number) =>
  Buffer.from(frame(METADATA, 0, 'response', { correlationId }, { brokers: [], topics: [] }));
const request: Raw = { from: 'client', at: 1, bytes: requestFrame(1) };
const response: Raw = { from: 'server', at: 1.1, bytes: responseFrame(1) };
const proxyHeader: Raw = { from: 'client', at: 1, bytes: Buffer.from('PROXY TCP4 192.0.2.7 10.0.0.1 50000 9092\r\n') };

const waits: readonly [title: string, script: readonly Raw[], problems: readonly string[]][] = [
  ['reports the first request of a client as overdue', [request], ['answer-overdue']],
  ['reports an overdue request behind a PROXY protocol header', [proxyHeader, request], ['answer-overdue']],
  ['does not report a request whose response has begun', [request, { ...response, bytes: response.bytes.subarray(0, 10) }], []],
  [
    'does not report a response that only the capture lacks',
    [request, { ...response, isMissing: true }, { from: 'client', at: 1.2, bytes: requestFrame(2).subarray(0, 2) }],
    [],
  ],
];

for (const [title, script, problems] of waits) {
  test(`a live snapshot ${title}`, async (t) => {
    t.deepEqual(await liveProblems(t, [monitorUntil(10), { client: '10.0.0.8:40000', script, ...OPEN }]), problems);
  });
}

test('a live snapshot reports an overdue request under TLS', async (t) => {
  const { sent, keyLog } = await recordTls([
    { from: 0, content: requestFrame(1) },
    { from: 1, content: responseFrame(1) },
    { from: 0, content: requestFrame(2) },
  ]);
  const script = sent.map(
    ({ direction, bytes }, index): Raw => ({ from: direction === 0 ? 'client' : 'server', at: 1 + index / 100, bytes }),
  );
  const connections = [monitorUntil(10), { client: '10.0.0.8:40000', script, ...OPEN }];
  t.deepEqual(await liveProblems(t, connections, [scratchFile(t, 'keys.log', keyLog)]), ['answer-overdue']);
});

test('a live snapshot reports a request once although a proxy forwarded it', async (t) => {
  const leg = (delay: number, takes: number) =>
    [...range(3).map((at) => ({ ...ordersMetadata(at + delay), takes })), unanswered(ordersMetadata(3 + delay))].map(
      (each, correlationId) => ({ ...each, correlationId }),
    );
  const toProxy = connectionFrom('app', leg(0.5, 0.01), { ...OPEN, server: '10.0.0.5:9092' });
  const toBroker = connectionFrom('app', leg(0.501, 0.005), { ...OPEN, client: '10.0.0.5:41000' });
  t.deepEqual(await liveProblems(t, [monitorUntil(12), toProxy, toBroker]), ['answer-overdue']);
});

test('a client that gave up is still a problem once the broker responds to the closed connection', async (t) => {
  const slowRequest = { ...ordersMetadata(1), takes: 10 };
  const closingAt = (closedAt: number) => [monitorUntil(15), connectionFrom('app', [slowRequest], { closedAt, isHalfClosed: true })];
  t.deepEqual(await liveProblems(t, closingAt(8)), ['answers-slow']);
  t.deepEqual(await liveProblems(t, closingAt(12)), []);
});

test('only the slow response to the same request supersedes an overdue request', async (t) => {
  const slowAt = (client: string, at: number) => connectionFrom(client, [{ ...ordersMetadata(at), takes: 10 }], OPEN);
  const recording = await Recording.open(captureOf(monitorUntil(140), slowAt('first', 1), slowAt('second', 120)));
  const findingsUntil = async (seconds: number, code: string) => {
    const part = recording.until(seconds);
    return (await part.readFile(part.lastPacket)).findings.filter(({ row }) => row.code === code);
  };

  const [overdue] = await findingsUntil(128, 'answer-overdue');
  const slow = await findingsUntil(140, 'answers-slow');
  const verdicts = slow.map((later) => [later.row.clientId, isSuperseded(overdue as Reported, later)]);
  t.deepEqual(Object.fromEntries(verdicts), { first: false, second: true });
});

const write = (at: number, errorCode = 0) => produce(at, { 'orders-0': { records: [batch(1)], baseOffset: at, errorCode } });
const NOT_LEADER = errorCodeOf('NOT_LEADER_OR_FOLLOWER');
const CONCURRENT = errorCodeOf('CONCURRENT_TRANSACTIONS');
const failsForSixSeconds = (errorCode: number) => range(7).map((at) => write(at, errorCode));

/** With further brokers, a redirected producer may have gone on outside the capture. */
const onlyBroker = (at: number) => metadata(at, [[1, '10.0.0.1', 9092]]);

const retries: readonly [title: string, script: readonly ScriptedExchange[], end: number, problems: readonly string[]][] = [
  ['during a wait for the previous transaction has no problem', failsForSixSeconds(CONCURRENT), 6, []],
  ['long after a failed wait for the previous transaction has a problem', failsForSixSeconds(CONCURRENT), 11, ['records-refused']],
  ['while a producer is blocked has a problem', failsForSixSeconds(NOT_LEADER), 6, ['records-refused']],
  ['at the first error after a recovery has no problem', [...failsForSixSeconds(NOT_LEADER), write(7), write(8, NOT_LEADER)], 8, []],
];

for (const [title, script, end, problems] of retries) {
  test(`a capture that ends ${title}`, async (t) => {
    const monitor = connectionFrom('monitor', range(end + 1).map(onlyBroker), OPEN);
    t.deepEqual(await liveProblems(t, [monitor, connectionFrom('shop', script, OPEN)]), problems);
  });
}
