import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import type { ExchangeDetailRecord } from '../../src/contract/exchange-detail.ts';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { linuxTest } from '../helpers/linux.ts';
import { ethernet, Flag, ipv4, pcapFile, tcp, tcpConversation } from '../helpers/packets.ts';
import { runCli, runInProcess, runScript, spawnCli } from '../helpers/run-cli.ts';
import { redirectedCapture, sampleFrame } from '../helpers/sample-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';

const INCIDENT = 'captures/incident-orders-retention.pcap.gz';
const PLAIN_V2 = 'captures/kafka2.3-kafkajs-v2.pcap';

interface Shown {
  readonly exchange: ExchangeRecord;
  readonly detail: ExchangeDetailRecord;
}

async function show(...words: string[]): Promise<Shown[]> {
  const { code, stdout, stderr } = await runCli(['show', '-f', 'ndjson', ...words]);
  if (code !== 0) throw new Error(stderr);
  const records = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as ExchangeRecord | ExchangeDetailRecord);
  const details = records.filter((record): record is ExchangeDetailRecord => record.type === 'exchange-detail');
  return details.map((detail) => ({
    detail,
    exchange: records.find(
      (record): record is ExchangeRecord => record.type === 'exchange' && record.number === detail.number,
    ) as ExchangeRecord,
  }));
}

/** Numbers of the packets that tshark finds by a display filter. */
function tshark(capture: string, filter: string, ...words: string[]): number[] {
  const ran = spawnSync('tshark', ['-r', capture, ...words, '-Y', filter, '-T', 'fields', '-e', 'frame.number'], { encoding: 'utf8' });
  return ran.stdout
    .split('\n')
    .filter((line) => line !== '')
    .map(Number);
}

const hasTshark = spawnSync('tshark', ['--version']).status === 0;
const withTshark = hasTshark ? test : test.skip;

test('show has the same exchange record as the default command, and further details', async (t) => {
  const printed = (await runCli(['-q', INCIDENT])).stdout.split('\n');
  const [shown] = await show('789', INCIDENT);
  t.deepEqual(shown?.exchange, JSON.parse(printed[788] ?? ''));
  t.is(shown?.detail.latencyMs, shown?.exchange.latencyMs);
  t.is(shown?.detail.number, 789);
});

test('an exchange is found by its connection and correlation id, as often as the id was used', async (t) => {
  const [shown, ...others] = await show('11:13', INCIDENT);
  t.deepEqual(others, []);
  t.is(shown?.exchange.number, 953);
  const reused = await show('0:7', scratchFile(t, 'reused.pcap', captureOf([7, 7])));
  t.deepEqual(
    reused.map(({ exchange }) => exchange.number),
    [1, 2],
  );
});

test('an exchange is found by its id and by its packets, of whatever API it is', async (t) => {
  const [shown] = await show('789', INCIDENT);
  const { id = '', requestFrame, responseFrame } = shown?.exchange ?? {};
  for (const words of [[id], [`packet:${requestFrame?.packet}`], [`packet:${responseFrame?.lastPacket}`]]) {
    t.deepEqual(
      (await show(...words, INCIDENT)).map(({ exchange }) => exchange),
      [shown?.exchange],
    );
  }
  const [versions] = await show('packet:4', PLAIN_V2);
  t.is(versions?.exchange.apiName, 'ApiVersions');
  t.is((await show(versions?.exchange.id ?? '', PLAIN_V2))[0]?.exchange.apiName, 'ApiVersions');
});

test('with pseudonyms an exchange is found by either of its ids', async (t) => {
  const [shown] = await show('1', PLAIN_V2);
  const [redacted] = await show('1', '--redact=key', PLAIN_V2);
  t.not(redacted?.exchange.id, shown?.exchange.id);
  for (const found of [shown, redacted]) t.deepEqual(await show(found?.exchange.id ?? '', '--redact=key', PLAIN_V2), [redacted]);
});

test('with several captures a packet is named with its file', async (t) => {
  const files = ['captures/rotated-1.pcap', 'captures/rotated-2.pcap'];
  const [shown] = await show('packet:8@rotated-1.pcap', ...files);
  t.is(shown?.exchange.requestFrame.packet, 8);
  t.is(shown?.exchange.capture, files[0]);
  const unclear = await runCli(['show', 'packet:8', ...files]);
  t.is(unclear.code, 2);
  t.regex(unclear.stderr, /each of the 2 captures has a packet 8: say which, as in packet:8@captures\/rotated-1\.pcap/);
});

function captureOf(ids: readonly number[], segmentBytes = 1000): Uint8Array {
  const messages = ids.flatMap((id) => [
    { from: 'client' as const, bytes: sampleFrame('request', id) },
    { from: 'server' as const, bytes: sampleFrame('response', id) },
  ]);
  return pcapFile(
    tcpConversation({
      messages: messages.flatMap(({ from, bytes }) => pieces(bytes, segmentBytes).map((piece) => ({ from, bytes: piece }))),
    }),
  );
}

function pieces(bytes: Uint8Array, size: number): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) => bytes.subarray(index * size, (index + 1) * size));
}

test('all packets of a frame are found, however small', async (t) => {
  for (const segmentBytes of [1, 3, 20]) {
    const capture = scratchFile(t, 'pieces.pcap', captureOf([1, 2], segmentBytes));
    const [shown] = await show('2', capture);
    const { requestPackets, responsePackets } = shown?.detail ?? {};
    const sizes = (packets: typeof requestPackets) => packets?.map(({ bytes }) => bytes);
    t.deepEqual(
      sizes(requestPackets),
      pieces(sampleFrame('request', 2), segmentBytes).map(({ length }) => length),
    );
    t.deepEqual(
      sizes(responsePackets),
      pieces(sampleFrame('response', 2), segmentBytes).map(({ length }) => length),
    );
    t.is(requestPackets?.[0]?.packet, shown?.exchange.requestFrame.packet);
    t.is(responsePackets?.at(-1)?.packet, shown?.exchange.responseFrame?.lastPacket as number);
  }
});

test('show marks retransmitted and out-of-order packets', async (t) => {
  const packets = tcpConversation({
    messages: [
      { from: 'client', bytes: sampleFrame('request', 1) },
      ...pieces(sampleFrame('response', 1), 30).map((bytes) => ({ from: 'server' as const, bytes })),
    ],
  });
  const whole = await show('1', scratchFile(t, 'whole.pcap', pcapFile(packets)));
  const [first, second] = (whole[0]?.detail.responsePackets ?? []).map(({ packet }) => packet - 1) as [number, number];
  const at = (index: number) => packets[index] as Uint8Array;
  const shuffled = [
    ...packets.slice(0, first),
    at(second),
    at(first),
    at(first),
    ...packets.slice(first + 1, second),
    ...packets.slice(second + 1),
  ];
  const [shown] = await show('1', scratchFile(t, 'shuffled.pcap', pcapFile(shuffled)));
  const found = shown?.detail.responsePackets?.slice(0, 3).map(({ packet, isRepeat }) => [packet - 1, isRepeat]);
  t.deepEqual(found, [
    [first, false],
    [first + 1, false],
    [first + 2, true],
  ]);
});

test('show marks the latency and throttle time of an unanswered request as unknown', async (t) => {
  const unanswered = (await runCli(['-q', '-f', 'ndjson', '--status', 'unanswered', INCIDENT])).stdout;
  const { number } = JSON.parse(unanswered.split('\n')[0] ?? '') as ExchangeRecord;
  const { stdout } = await runCli(['show', '-f', 'tree', String(number), INCIDENT]);
  t.regex(stdout, /\n {2}response, first byte {2}not in the capture\n/);
  t.regex(stdout, /\n {2}latency {15}not known, /);
  t.regex(stdout, /\n {2}throttle time {9}not known\n/);
  t.regex(stdout, /\n {2}response {14}none seen\n/);
});

test('standard input is read again for the packets of a frame', async (t) => {
  const input = readFileSync(PLAIN_V2);
  const { code, stdout } = await spawnCli(['show', '-f', 'tree', '1', '-'], { input });
  t.is(code, 0);
  t.notRegex(stdout, /those between are unknown/);
});

test('the tree comes with its byte layout, in the times asked for', async (t) => {
  const { stdout } = await runCli(['show', '-f', 'tree', '--relative', '953', INCIDENT]);
  t.regex(stdout, /^#953 {2}\+221\.996s {2}/);
  t.is([...stdout.matchAll(/byte layout \(\d+ bytes/g)].length, 2);
  t.regex(stdout, /request, first byte {3}\+221\.996700s {2}packet 6994/);
});

test('show begins with the answer, the timing and the Wireshark filter', async (t) => {
  const { stdout } = await runCli(['show', '-f', 'tree', '166', INCIDENT]);
  const start = stdout.split('\n').slice(0, 24).join('\n');
  t.regex(start, /^#166 .*--api.*broker 1: 318 configs.*\nTime\n.*kafka\.correlation_id == 3/s);
});

test('show --key prints only that config, in every format', async (t) => {
  for (const format of ['tree', 'configs', 'ndjson']) {
    const { stdout } = await runCli(['show', '-f', format, '--key', 'log.cleaner.threads', '166', INCIDENT]);
    t.regex(stdout, /log\.cleaner\.threads/);
    t.notRegex(stdout, /num\.io\.threads|byte layout/);
  }
});

for (const args of [
  ['-f', 'line', '--api', 'Produce,Fetch', '--since', '+10s'],
  ['--api', 'all', '--client-id', 'kafka-ui'],
  ['-f', 'configs', '--topic', 'orders'],
]) {
  test(`the list of ${args.join(' ')} ends with the show command of its first exchange`, async (t) => {
    const sample = 'captures/incident-max-message-bytes.pcap.gz';
    const list = await runInProcess([...args, '--no-color', '-c', '3', sample], { columns: 200, rows: 24 });
    const [, command = ''] = /kafka-dissect show (.*)\n$/.exec(list.stdout.toString()) ?? [];
    const { stdout } = await runCli([...args.slice(args[0] === '-f' ? 2 : 0), '-c', '1', sample]);
    t.is((await show(...command.split(' ')))[0]?.exchange.id, (JSON.parse(stdout) as ExchangeRecord).id);
  });
}

test('a list in a pipe has its show command on stderr, and only where it needs --api', async (t) => {
  const { stdout, stderr } = await runCli(['-f', 'line', '--api', 'ApiVersions', PLAIN_V2]);
  t.notRegex(stdout, /kafka-dissect show/);
  t.regex(stderr, /kafka-dissect show 1 --api ApiVersions captures/);
  t.notRegex((await runCli(['-f', 'line', PLAIN_V2])).stderr, /kafka-dissect show/);
});

withTshark('Wireshark finds the packets by either filter', async (t) => {
  const capture = scratchFile(t, 'incident.pcap', gunzipSync(readFileSync(INCIDENT)));
  for (const number of ['1', '540', '911', '953']) {
    const [shown] = await show(number, capture);
    const { requestPackets, responsePackets, wireshark } = (shown as Shown).detail;
    const packets = [...(requestPackets ?? []), ...(responsePackets ?? [])].map(({ packet }) => packet);
    t.deepEqual(tshark(capture, wireshark.frameFilter), packets);
    const found = tshark(capture, wireshark.displayFilter, '-d', wireshark.decodeAs);
    t.true(found.includes(requestPackets?.at(-1)?.packet as number), `exchange ${number}`);
    t.true(found.includes(responsePackets?.at(-1)?.packet as number), `exchange ${number}`);
  }
});

/** A handshake with two different SYN-ACKs, which tshark 4.4 counts as two streams, and then a connection with one exchange. */
function captureAfterTwoSynAcks(): Uint8Array {
  const synAcks = [1000, 2000].map((seq) => ethernet(ipv4(tcp(undefined, { sourcePort: 80, flags: Flag.syn | Flag.ack, seq, ack: 1 }))));
  const messages = [
    { from: 'client' as const, bytes: sampleFrame('request', 1) },
    { from: 'server' as const, bytes: sampleFrame('response', 1) },
  ];
  return pcapFile([...synAcks, ...tcpConversation({ messages })]);
}

for (const { title, capture, options, packets } of [
  { title: 'an exchange after two different SYN-ACKs', capture: captureAfterTwoSynAcks(), options: [], packets: [6, 7] },
  { title: 'an exchange whose addresses are redacted', capture: captureOf([1, 2]), options: ['--redact'], packets: [4, 5] },
  { title: 'the request on a redirected connection', capture: redirectedCapture(2), options: [], packets: [4] },
]) {
  (hasTshark ? linuxTest : test.skip)(`show's tshark command fits 80 columns, and finds ${title}`, async (t) => {
    const path = scratchFile(t, 'shown.pcap', capture);
    const shown = await runInProcess(['show', '1', '--no-color', ...options, path], { columns: 80, rows: 24 });
    const [command = ''] = /^ *tshark (.*\\\n)*.*/m.exec(shown.stdout.toString()) ?? [];
    t.notRegex(command, /.{81}/);

    const { stdout, stderr } = await runScript(`${command.replace('CAPTURE', '"$CAPTURE"')} -T fields -e frame.number`, { CAPTURE: path });
    t.deepEqual(stdout.match(/\d+/g)?.map(Number), packets, stderr);
  });
}

test('show filters by addresses and ports for people, and in NDJSON', async (t) => {
  const capture = scratchFile(t, 'two-syn-acks.pcap', captureAfterTwoSynAcks());
  const { stdout } = await runCli(['show', '-f', 'tree', '1', capture]);
  t.regex(stdout, /display filter +(ip\.addr == [\d.]+ and tcp\.port == \d+ and ){2}kafka\.correlation_id == 1\n/);

  const [shown] = await show('1', capture);
  t.regex(shown?.detail.wireshark.displayFilter ?? '', /^ip\.addr == .* and kafka\.correlation_id == 1$/);
});

const mistakes: readonly (readonly [words: readonly string[], message: RegExp])[] = [
  [['0', INCIDENT], /show takes an exchange's id, .* not 0/],
  [['orders', INCIDENT], /show takes an exchange's id/],
  [['5000', INCIDENT], /: no exchange 5000: 953 exchanges were found\..*Only DescribeConfigs.*--api/s],
  [['1', '--key', 'no.such.key', INCIDENT], /has no config that matches --key no\.such\.key/],
  [['99:1', INCIDENT], /: no exchange with correlation id 1 on stream 99/],
  [['1', '-f', 'line', INCIDENT], /--format takes tree, ndjson or configs, not line; that is for kafka-dissect without a command/],
  [['1'], /no capture given/],
];

for (const [words, message] of mistakes) {
  test(`show ${words.join(' ')} is a usage error`, async (t) => {
    const { code, stdout, stderr } = await runCli(['show', ...words]);
    t.is(code, 2, stderr);
    t.is(stdout, '');
    t.regex(stderr, message);
  });
}

test('show reports an unreadable capture, and not a missing exchange', async (t) => {
  const { code, stderr } = await runCli(['show', '1', 'no-such-file.pcap']);
  t.is(code, 1);
  t.regex(stderr, /no such file/);
  t.notRegex(stderr, /no exchange/);
});

test('show finds the packets of a redirected connection, whose requests and responses have different server addresses', async (t) => {
  const [shown] = await show('2', scratchFile(t, 'redirected.pcap', redirectedCapture(3)));
  const { requestPackets, responsePackets, wireshark } = (shown as Shown).detail;
  t.deepEqual([requestPackets?.map(({ packet }) => packet), responsePackets?.map(({ packet }) => packet)], [[6], [7]]);
  t.is(wireshark.decodeAs, 'tcp.port==15001,kafka');
});
