import test, { type ExecutionContext } from 'ava';
import type { RecordRow } from '../../src/contract/record-row.ts';
import type { FindingRow } from '../../src/contract/rows.ts';
import { readPackets } from '../helpers/dissect-packets.ts';
import { alter, captureOf, type ScriptedExchange } from '../helpers/lab.ts';
import { pcapFile } from '../helpers/packets.ts';
import { recordBatch } from '../helpers/record-batch.ts';
import { firstMistake } from '../helpers/record-schema.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, fetchExchange, idOf, legacyMessage, produce } from '../helpers/traffic-lab.ts';

const CAPTURE = 'test/data/findings/record-in-another-format.pcap.gz';
const show = (...words: string[]) => runCli(['show', '-f', 'tree', ...words, CAPTURE]);

async function suggestedWords(...options: string[]): Promise<readonly string[]> {
  const { stdout } = await runCli(['summary', '--rows', 'finding', ...options, CAPTURE]);
  return (JSON.parse(stdout) as FindingRow).see;
}

test('the command of consumer-stuck shows the record at which the group is stuck, and no other', async (t) => {
  const { stdout } = await runCli([...(await suggestedWords()), '-f', 'tree', CAPTURE]);
  t.regex(stdout, /^Record at offset 311 of customer-profiles-1\n.*\n +key +null\n +value +\{"id":"c1","state":"test"\} \(26 bytes\)\n/);
  t.is(stdout.match(/Record at/g)?.length, 1);
});

test('the redacted command of consumer-stuck does not name the topic', async (t) => {
  t.regex((await suggestedWords('--redact=k')).join(' '), /^-f line --api Fetch (?!.*customer-profiles).*--redact$/);
});

test('show prints a binary value of a record in hex', async (t) => {
  const { stdout } = await show('record:customer-profiles-1@312', '--show-records');
  t.regex(stdout, /value +00 00 00 00 29 04 63 31 08 64 6f 6e 65 \(13 bytes, in hex\)/);
});

test('show hides the contents of a record without --show-records', async (t) => {
  t.regex((await show('record:customer-profiles-1@311')).stdout, /value +<redacted, 26 bytes>/);
});

test('show prints a record once, although it was fetched many times', async (t) => {
  const { stdout } = await runCli(['show', '-f', 'tree', 'record:signups-1@9', 'test/data/cluster/poison-record.pcap.gz']);
  t.is(stdout.match(/Record at offset 9/g)?.length, 1);
});

test('show says that the capture lacks a record', async (t) => {
  const { code, stderr } = await show('record:customer-profiles-1@310');
  t.is(code, 2);
  t.regex(stderr, /no acknowledged write or Fetch response in the capture has the record at offset 310 in partition 1/);
});

// The producer numbered its keys. Two brokers acknowledged the offset 77, for k77 and for k88.
const LOST = ['record:meter-readings-0@77', '--show-records', 'test/data/findings/acknowledged-then-lost.pcap.gz'];

test('show prints each record that had an offset, with its writer, although nobody read them', async (t) => {
  const { stdout } = await runCli(['show', '-f', 'tree', ...LOST]);
  t.regex(stdout, /^2 different records had this offset/);
  t.deepEqual(stdout.match(/k\d+|written by +"[^"]+"|packet \d+|no consumer/g), [
    ...['k77', 'written by  "meter-gateway"', 'packet 1019', 'no consumer'],
    ...['k88', 'written by  "meter-gateway"', 'packet 1258', 'no consumer'],
  ]);
});

test('NDJSON of show has a row for each record that had an offset, and a warning', async (t) => {
  const { stdout, stderr } = await runCli(['show', ...LOST]);
  t.deepEqual(stdout.match(/"key":"\w+"/g), ['"key":"k77"', '"key":"k88"']);
  t.regex(stderr, /2 different records/);
});

test('NDJSON of show has the first Fetch of a record, and a row for each of its clients', async (t) => {
  const { stdout } = await runCli(['show', 'record:signups-1@9', 'test/data/cluster/poison-record.pcap.gz']);
  t.is(firstMistake(stdout), null);
  t.deepEqual(stdout.match(/(?<=^\{"type":")[\w-]+/gm), ['exchange', 'exchange-detail', 'record', 'record', 'record']);
});

test('show says that an offset is a transaction marker, and that a record was aborted', async (t) => {
  const marker = Buffer.from(recordBatch(21, 1, [{ key: Buffer.alloc(4), value: Buffer.alloc(6) }]), 'base64');
  marker.writeInt16BE(0x30, 21);
  marker.writeBigInt64BE(7n, 43);
  const records = [batch(1, { offset: 20, producerId: 7, attributes: 0x10 }), marker];
  const answered = { 'orders-0': { records, abortedTransactions: [{ producerId: 7, firstOffset: 20 }] } };
  const file = scratchFile(t, 'aborted.pcap', captureOf({ script: [fetchExchange(1, { 'orders-0': { fetchOffset: 20 } }, answered)] }));
  const at = async (offset: number) => (await runCli(['show', '-f', 'tree', `record:orders-0@${offset}`, file])).stdout;
  t.regex(await at(21), /^Transaction marker at offset 21 .*aborts the transaction of producer id 7/s);
  t.regex(await at(20), /skipped by +"reader" .*\(aborted\)/);
});

test('the command of records-lost prints the lost records', async (t) => {
  const capture = 'test/data/findings/acknowledged-then-lost.pcap.gz';
  const { stdout: findings } = await runCli(['summary', '--rows', 'finding', capture]);
  const { see } = JSON.parse(findings.split('\n').find((line) => line.includes('"code":"records-lost"')) ?? '') as FindingRow;
  const { stdout } = await runCli([...see, capture]);
  t.deepEqual(
    stdout.match(/(?<="key":")\w+/g),
    Array.from({ length: 11 }, (_, index) => `k${77 + index}`),
  );
});

const ORDER = 'record:orders-0@5';
const ORDERS = 'captures/incident-max-message-bytes.pcap.gz';

test('--api hides no reader of a record in a tree, and NDJSON says what it leaves out', async (t) => {
  const words = ['show', ORDER, '--api', 'Produce', ORDERS];
  const { stdout, stderr } = await runCli([...words, '-f', 'tree']);
  t.regex(stdout, /read by +"shipping"/);
  t.is(stderr, '');
  t.regex((await runCli(words)).stderr, /--api leaves out Fetch, ShareFetch/);
});

for (const [role, expected] of [
  ['producer', /written by +unknown: .* in what could be read/],
  ['consumer', /read by +unknown: no consumer in what could be read/],
] as const) {
  test(`show says that the ${role} of a record may be in a packet that was cut`, async (t) => {
    const rows = (await runCli(['show', ORDER, ORDERS])).stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as RecordRow);
    const cut = new Set(rows.filter((row) => row.role === role).map(({ packet }) => packet));
    const all = await readPackets(ORDERS);
    const packets = all.map(({ bytes, start, end, seconds, nanos, originalLength }, index) => ({
      bytes: bytes.subarray(start, cut.has(index + 1) ? start + 120 : end),
      seconds,
      nanos,
      originalLength,
    }));
    const file = scratchFile(t, 'cut.pcap', pcapFile(packets, { linkType: all[0]?.linkType ?? 1 }));
    const { stdout, stderr } = await runCli(['show', '-f', 'tree', ORDER, file]);
    t.regex(stdout, expected);
    t.regex(stderr, /writers or readers may be missing.*--status partial/s);
  });
}

test('--rows record names its three APIs if the capture has none of them', async (t) => {
  const file = scratchFile(t, 'admin.pcap', captureOf({ script: [alter(1, 'topic:orders', [])] }));
  t.regex((await runCli(['--rows', 'record', file])).stderr, /No Produce, Fetch or ShareFetch in this capture/);
});

/** A batch with the value of {@link legacyMessage} at offset 5. */
function oneRecord({ timestamp = 1000, header = '', value = 'v'.repeat(40) } = {}): Buffer {
  const headers = header === '' ? [] : [{ key: Buffer.from('trace'), value: Buffer.from(header) }];
  return Buffer.from(recordBatch(5, timestamp, [{ key: null, value: Buffer.from(value), headers }]), 'base64');
}
const writes = (at: number, record: Buffer, logAppendTimeMs = -1) =>
  produce(at, { 'orders-0': { records: [record], baseOffset: 5, logAppendTimeMs } });
const reads = (at: number, record: Buffer, version = 12) =>
  fetchExchange(at, { 'orders-0': { fetchOffset: 5 } }, { 'orders-0': { records: [record] } }, { version });

async function shownFor(t: ExecutionContext, script: ScriptedExchange[], topic = 'orders', format = 'tree'): Promise<string> {
  const file = scratchFile(t, 'a.pcap', captureOf({ script }));
  const { stdout, stderr } = await runCli(['show', '-f', format, '--show-records', `record:${topic}-0@5`, file]);
  return stdout + stderr;
}

const readsById = reads(2, oneRecord({ timestamp: 2000 }), 13);

const HISTORIES: Record<string, [script: ScriptedExchange[], expected: RegExp]> = {
  'one record if the broker converted it to a newer format': [
    [writes(1, legacyMessage(1, 0)), reads(2, oneRecord())],
    /^Record at offset 5 of orders-0\n.*"writer".*"reader"/s,
  ],
  'one record with its headers if the broker dropped them for an old client': [
    [reads(1, legacyMessage(1, 5), 3), writes(2, oneRecord({ header: 'a' }))],
    /^Record at offset 5 of orders-0\n.*header +trace/s,
  ],
  'two records that differ only in a header': [
    [reads(1, legacyMessage(1, 5), 3), writes(2, oneRecord({ header: 'a' })), writes(3, oneRecord({ header: 'b' }))],
    /^2 different records/,
  ],
  'the timestamp that a consumer got': [
    [writes(1, oneRecord()), reads(2, oneRecord({ timestamp: 2000 }))],
    /timestamp +\S+:02.000Z in the log \(the producer sent \S+:01.000Z\)/,
  ],
  'the append time of a record that nobody read': [[writes(1, oneRecord(), 3000)], /timestamp +\S+:03.000Z in the log/],
  'a possible reader that used an unnamed id': [
    [writes(1, oneRecord()), readsById],
    /read by +possibly "reader" .* of topic id \S+, which may be the same topic\n$/,
  ],
  'no reader if an unnamed id has another record at the offset': [
    [writes(1, oneRecord({ value: 'other' })), readsById],
    /no consumer in this capture/,
  ],
  'the unnamed id that has the offset, if the name does not': [[readsById], /a record is at this offset of topic id/],
};

for (const [title, [script, expected]] of Object.entries(HISTORIES))
  test(`show prints ${title}`, async (t) => {
    t.regex(await shownFor(t, script), expected);
  });

test('show prints a possible writer of an unnamed id, and NDJSON warns of a possible reader', async (t) => {
  const script = [writes(1, oneRecord()), readsById];
  t.regex(await shownFor(t, script, idOf('orders')), /written by +possibly "writer" .* of topic orders,/);
  t.regex(await shownFor(t, script, 'orders', 'ndjson'), /readers may be missing\s+an equal record is at this offset of topic id/);
});
