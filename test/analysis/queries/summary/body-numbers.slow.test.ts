import test from 'ava';
import { KEPT_DELIVERED_RANGES } from '../../../../src/analysis/model/consumers/delivered-ranges.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { connectionOnPort, heartbeat, ofMember, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, commit, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import { unpackPage } from '../../../report/incident.ts';
import { FIRST_MILLIS, summaryOf } from '../../body-lab.ts';

const LEADER_EPOCH_OFFSET = 12;

function fetchAt(at: number, fetchOffset: number, records: readonly Buffer[], highWatermark = 1000): ScriptedExchange {
  return fetchExchange(at, { 'orders-0': { fetchOffset } }, { 'orders-0': { highWatermark, records } });
}

/** A Fetch of the offsets `[from, to)`, in one batch. */
function read(at: number, [from, to]: [number, number], { batchStart = from, epoch = 0, highWatermark = 1000 } = {}): ScriptedExchange {
  const records = batch(to - batchStart, { offset: batchStart });
  records.writeInt32BE(epoch, LEADER_EPOCH_OFFSET);
  return fetchAt(at, from, [records], highWatermark);
}

/** Even offsets have a record, and odd ones a transaction marker. */
function readTransactions(at: number, [from, to]: [number, number]): ScriptedExchange {
  const offsets = range(to - from).map((index) => from + index);
  const batches = offsets.map((offset) => batch(1, { offset, attributes: offset % 2 === 0 ? 0x10 : 0x30 }));
  return fetchAt(at, from, batches);
}

const commitAt = (at: number, name: string, offset: number) =>
  ofMember(name, commit(at, 'billing', { 'orders-0': { committedOffset: offset } }));

const member = (name: string, port: number, script: readonly ScriptedExchange[]) =>
  connectionOnPort(name, port, [heartbeat(0, name), commitAt(0.5, name, 0), ...script]);

const readsWithGaps = range(KEPT_DELIVERED_RANGES + 1).map((index) => read(1 + index, [20 * index, 20 * index + 10]));

const REPEATS: { when: string; first: ScriptedExchange[]; second: ScriptedExchange[]; says: string | null }[] = [
  { when: 'another member takes over', first: [read(1, [0, 50])], second: [read(2, [20, 60])], says: '30 of them were' },
  { when: 'one record is repeated', first: [read(1, [0, 50])], second: [read(2, [49, 60])], says: '1 of them was' },
  {
    when: 'a partition moves away and back within a batch',
    first: [read(1, [0, 50]), read(3, [90, 100], { batchStart: 50 })],
    second: [read(2, [50, 90])],
    says: null,
  },
  {
    when: 'a member outside the capture read in between',
    first: [read(1, [0, 50]), read(2, [500, 550])],
    second: [read(3, [540, 560])],
    says: '10 of them were',
  },
  {
    when: 'a member goes back to before the capture',
    first: [read(1, [50, 60]), read(2, [0, 60]), read(3, [0, 60])],
    second: [],
    says: '70 of them were',
  },
  {
    when: 'every second offset is a marker',
    first: [readTransactions(1, [0, 60])],
    second: [readTransactions(2, [40, 80])],
    says: 'about 10 of them were',
  },
  { when: 'only a marker is repeated', first: [readTransactions(1, [0, 60])], second: [readTransactions(2, [59, 80])], says: null },
  { when: 'there are too many gaps to remember', first: readsWithGaps, second: [read(30, [0, 400])], says: 'at least 160 of them were' },
  { when: 'the log end went back', first: [read(1, [0, 50]), read(5, [0, 20], { highWatermark: 20 })], second: [], says: null },
  { when: 'a new leader has other records', first: [read(1, [0, 50])], second: [read(2, [20, 60], { epoch: 1 })], says: null },
  {
    when: 'a new leader has the same records',
    first: [read(1, [0, 50]), read(2, [50, 60], { epoch: 1 })],
    second: [read(3, [20, 50]), read(4, [50, 60], { epoch: 1 })],
    says: '40 of them were',
  },
];

for (const { when, first, second, says } of REPEATS) {
  test(`the body of summary counts the records that a group fetched again when ${when}`, async (t) => {
    const text = await summaryOf(t, [member('invoices', 1, first), member('loyalty', 2, second)]);
    t.regex(text, /group +billing .* fetched \d+ records/);
    t.is(/· ([^·]*) fetched again/.exec(text)?.[1] ?? null, says);
  });
}

test("instances without a known group do not repeat each other's records", async (t) => {
  const instances = range(3).map((index) => connectionOnPort(`cache-${index}`, index, read(index, [0, 50])));
  const text = await summaryOf(t, instances);
  t.regex(text, /fetched 150 records/);
  t.notRegex(text, /fetched again/);
});

const writtenAt = (seconds: number, offset: number) => batch(1, { offset, timestamp: FIRST_MILLIS + 1000 * seconds });

for (const [where, script] of [
  ['in a later Fetch', [fetchAt(0, 0, [writtenAt(0, 0)]), fetchAt(360, 1, [writtenAt(0, 1)]), fetchAt(780, 2, [writtenAt(60, 2)])]],
  ['behind a new record', [fetchAt(0, 0, [writtenAt(0, 0), writtenAt(-720, 1)])]],
] as const) {
  test(`summary and the report give the highest age of a record that is ${where}`, async (t) => {
    const connection = connectionOnPort('replay', 1, script);
    const report = await runCli(['report', '-o', '-', scratchFile(t, 'a.pcap', captureOf(connection))]);
    t.regex(await summaryOf(t, [connection]), /its oldest record was 12 min old/);
    t.regex(unpackPage(report.stdout).everything, /its oldest record was 12\smin old/);
  });
}

for (const [error, says] of [
  ['NOT_LEADER_OR_FOLLOWER', 'up to 2 records refused'],
  ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'up to 2 records refused'],
  ['TOPIC_AUTHORIZATION_FAILED', '2 records refused'],
] as const) {
  test(`the body of summary says "${says}" after ${error}`, async (t) => {
    const refused = produce(1, { 'orders-0': { records: [batch(2)], errorCode: errorCodeOf(error) } });
    const largerBatch = produce(2, { 'orders-0': { records: [batch(3)] } });
    const text = await summaryOf(t, [connectionOnPort('till', 1, [refused, largerBatch])]);
    t.true(text.includes(`· ${says} (${error})`), text);
  });
}

test('the body of summary names the period of a rate that lacks the first quarter of the capture', async (t) => {
  const work = range(90).flatMap((index) => [
    read(30 + index, [10 * index, 10 * index + 10], { highWatermark: 10 * index + 10 }),
    commitAt(30.5 + index, 'scorer', 3 * index),
  ]);
  const text = await summaryOf(t, [connectionOnPort('scorer', 1, [heartbeat(0, 'scorer'), ...work])]);
  t.regex(text, /3\/s committed, [\d.]+\/s written since 22:13:50/);
});
