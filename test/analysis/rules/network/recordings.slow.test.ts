import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { readPackets } from '../../../helpers/dissect-packets.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { captureOf, metadata } from '../../../helpers/lab.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

// Kafka 4.1 and real clients on Linux hosts, with a router between them that has the fault.
const recording = (name: string) => `test/data/network/${name}.pcap.gz`;

const cases: readonly (readonly [captures: readonly string[], chain: readonly string[], expected: RegExp])[] = [
  [['loss-at-client'], ['packet-loss'], /4.\d %.*At least 48 of .*"parcels-api".*Produce took up to 337 ms/],
  [['partition-at-client'], ['never-acknowledged', 'answers-slow'], /14 s.*host was unreachable/],
  [['idle-reset-at-client'], ['reset-in-transit'], /4 connections .*TTL 64.*idle for 8.1 s/],
  [['mtu-produce-at-broker'], ['never-acknowledged'], /1 other client host got responses.*MTU black hole/],
  [['mtu-produce-at-client', 'mtu-produce-at-broker'], ['never-acknowledged', 'answer-overdue'], /MTU black hole/],
];
for (const [captures, chain, expected] of cases) {
  test(`${captures.join(' with ')} blames neither the broker nor the capture`, async (t) => {
    const findings = (await summary(captures.map(recording))).filter((row) => row.type === 'finding');
    t.deepEqual(
      findings.map(({ code, causedBy }) => [code, causedBy]),
      chain.map((code, index) => [code, index === 0 ? null : 'f1']),
    );
    t.regex(findings[0]?.text ?? '', expected);
  });
}

const UNDECIDED = 'The capture lacks the TCP evidence to tell the broker from the network';
for (const [capture, code, expected] of [
  [recording('partition-at-client'), 'broker-unresponsive', `for 13.4 s.* was not heard from.* ${UNDECIDED}`],
  [recording('idle-reset-at-client'), 'closed-unanswered', `got no response .* A reset ended 4 connections .* ${UNDECIDED}`],
  [recording('mtu-produce-at-client'), 'answer-overdue', `Produce requests? .* had no response .* The wait for broker .*\\. ${UNDECIDED}`],
  ['test/data/cluster/broker-killed.pcap.gz', 'broker-stopped', 'Broker 1 stopped.* closed all its connections at once'],
] as const) {
  test(`an extract of ${capture} blames only whom it can, and does not judge the network`, async (t) => {
    for (const options of [[], ['--redact']]) {
      const extract = scratchFile(t, 'extract.pcapng', '');
      await runCli(['--api', 'all', ...options, '-w', extract, capture]);
      const rows = await summary(extract);
      const finding = rows.find((row) => row.type === 'finding');
      t.is(finding?.code, code);
      t.regex(finding?.text ?? '', new RegExp(expected));
      t.like(
        rows.find((row) => row.type === 'path'),
        { toServer: { lost: null }, toClient: { lost: null } },
      );
    }
  });
}

test('an extract of a lossy path does not claim that the network was checked', async (t) => {
  const extract = scratchFile(t, 'extract.pcapng', '');
  await runCli(['--api', 'all', '--redact', '-w', extract, recording('loss-at-client')]);
  const { stdout } = await runCli(['summary', '-f', 'table', extract]);
  t.regex(stdout, /Checked for known faults: \d+ requests/);
  t.notRegex(stdout, /network path|no loss/);
});

test("with both ends 80 ms apart, the broker's time is that of its own capture", async (t) => {
  const median = async (...names: string[]) => (await summary(names.map(recording))).find((row) => row.type === 'api')?.brokerMs?.p50;
  t.true(Math.abs(Number(await median('far-at-client', 'far-at-broker')) - Number(await median('far-at-broker'))) < 2);
});

test('a sound network is one line, a faulty one a table with the worst path first', async (t) => {
  const table = async (name: string) => (await runCli(['summary', '-f', 'table', recording(name)])).stdout;
  t.regex(await table('far-at-broker'), /^Network: 2 paths, round trip 0.02 ms to 80 ms, no packet loss seen$/m);
  t.regex(await table('mtu-produce-at-broker'), /Network paths.*\n.*\n +10.40.13.21 .* MTU .*\n +10.40.63.34 /);
});

test('filters choose path rows, and --redact hides their names', async (t) => {
  const { stdout } = await runCli([
    'summary',
    '--rows',
    'path',
    '--redact',
    '--client-id',
    'refunds-api',
    recording('mtu-produce-at-broker'),
  ]);
  t.like(JSON.parse(stdout), { faults: ['mtu'] });
  t.notRegex(stdout, /10\.40\.|refunds/);
});

test('TLS connections that the snapshot length cut are no failed handshakes', async (t) => {
  const rows = (await summary('captures/network-cut-tls-headers.pcap.gz')).filter((row) => row.type === 'tls');
  t.deepEqual(
    rows.map(({ server, reason }) => [server, reason]),
    [['10.40.0.10:9093', 'no-key-log']],
  );
});

test('a TLS listener on a higher port than its clients is the server', async (t) => {
  const bytes = Uint8Array.of(23, 3, 3, 0, 40, ...Array(40).fill(0xee));
  const script = [1, 2, 3, 4].map((at) => ({ at, bytes, from: at % 2 === 0 ? ('client' as const) : ('server' as const) }));
  const scriptedConnections = [40_000, 40_001].map(
    (port): ScriptedConnection => ({ client: `10.0.0.9:${port}`, server: '10.0.0.1:55000', handshake: false, script }),
  );
  const rows = (await summary(captureOf(...scriptedConnections))).filter((row) => row.type === 'tls');
  t.like(rows, [{ server: '10.0.0.1:55000', connections: 2 }]);
});

test('refused handshakes last until the latest one, whichever host made it', async (t) => {
  const rawText = (at: number, from: 'client' | 'server', text: string) => ({ at, from, bytes: Buffer.from(text, 'latin1') });
  const refused = (at: number): ScriptedConnection => ({
    client: `10.0.0.${at}:${40_000 + at}`,
    closedBy: 'server',
    script: [
      rawText(at, 'client', '\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00'),
      rawText(at + 0.1, 'server', '\x15\x03\x03\x00\x02\x02\x28'),
    ],
  });
  const rows = await summary(captureOf(refused(2), refused(60)), { filter: { since: '+30s', client: '10.0.0.60' } });
  t.regex(rows.find((row) => row.type === 'finding')?.text ?? '', /^TLS failed on 2 connections from several hosts to /);
});

test('a capture that began earlier, but whose clock is ahead, does not make the other one incomplete', async (t) => {
  const script = Array.from({ length: 8 }, (_, at) => ({ ...metadata(at, [[1, '10.0.0.1', 9092]]), correlationId: at }));
  const packets = await readPackets(captureOf({ script, closedBy: null }));
  const from = (first: number, ahead: number) =>
    pcapFile(
      packets
        .slice(first)
        .map(({ bytes, start, end, seconds, nanos }) => ({ bytes: bytes.subarray(start, end), seconds: seconds + ahead, nanos })),
    );
  const rows = await summary([from(7, 0), from(3, 3)]);
  t.deepEqual(
    rows.flatMap((row) => (row.type === 'finding' ? row.code : [])),
    ['clock-offset'],
  );
});
