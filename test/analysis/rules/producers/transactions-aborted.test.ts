import test from 'ava';
import { commits, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, leaders, range } from '../../../helpers/group-lab.ts';
import { metadata, type ScriptedExchange } from '../../../helpers/lab.ts';
import { commit as commitOffsets } from '../../../helpers/traffic-lab.ts';
import { abort, add, commit, INVALID_STATE, init, job, markers, write } from '../../transaction-lab.ts';
import { type Captures, findingsIn, markOf } from '../scene.ts';
import { eachTransaction, endTxns, endTxnsOfV2, fetchedMarkers, writtenMarkers } from './abort-lab.ts';

const aborts = (count: number) => 'a'.repeat(count);
const commitsOf = (count: number) => 'c'.repeat(count);
const coordinator = (script: ScriptedExchange[]) => connectionOnPort('broker-1-txn-marker-sender', 1, script);
const reader = (port: number, ...script: ScriptedExchange[][]) => connectionOnPort('reader', port, ...script);
const writes = (outcomes: string) =>
  eachTransaction(outcomes, (at, _, index) => write(at, { baseOffset: 4 * index, producerEpoch: index }));
const inOrder = (...scripts: ScriptedExchange[][]) => scripts.flat().sort((one, other) => one.at - other.at);

const OFFSETS = [{ name: '__consumer_offsets', partitionIndexes: [0] }];
const inOffsetsTopic = (exchange: ScriptedExchange) =>
  changed(exchange, { markers: [{ producerId: 7, producerEpoch: 0, transactionResult: false, topics: OFFSETS, coordinatorEpoch: 0 }] });

const STORY = `cc${aborts(20)}`;

// biome-ignore format: a table
const cases: readonly (readonly [about: string, capture: Captures, expected: readonly string[]])[] = [
  ['ten aborts, which may be the attempts at one record', [job(endTxns(aborts(10)))], ['10 of 10 "job" unsure']],
  ['ten slow aborts', [job(endTxns(aborts(10), { seconds: 4 }))], ['10 of 10 "job" ongoing']],
  ['eleven aborts', [job(endTxns(aborts(11)))], ['11 of 11 "job" ongoing']],
  ['eleven aborts, and a cure', [job(endTxns(aborts(11) + commitsOf(20)))], ['11 of 11 "job" ended']],
  ['nine aborts', [job(endTxns(aborts(9)))], []],
  ['transactions v2', [job(inOrder(writes(STORY), endTxnsOfV2(STORY, { start: 1.1 })))], ['20 of 20 "job" ongoing']],
  ['transactions v2, whose records may go to another broker', [job(endTxnsOfV2(STORY))], ['20 of 20 "job" unsure']],
  ['transactions v2 without records at any broker', [job(metadata(0, [[1, '10.0.0.1', 9092]]), endTxnsOfV2(STORY))], []],
  ['transactions v1 without records', 'test/data/findings/aborts-without-records.pcap.gz', []],
  ['markers for offsets alone', [coordinator(writtenMarkers(STORY).map(inOffsetsTopic))], []],
  ['a hundred aborts in five seconds', [job(endTxns(aborts(100), { seconds: 0.05 }))], []],
  ['one commit in six', [job(endTxns('aaaaac'.repeat(5)))], ['25 of 29 "job" ongoing']],
  ['one commit in two', [job(endTxns('ac'.repeat(100)))], []],
  ['three aborts in a row, again and again for hours', [job(endTxns(`aaa${commitsOf(20)}`.repeat(20), { seconds: 30 }))], []],
  ['an abort each hour', [job(endTxns(aborts(12), { seconds: 3600 }))], []],
  ['ten attempts at one record', [job(endTxns(`${aborts(10)}ccc`))], []],
  ['a cure', [job(endTxns(aborts(20) + commitsOf(20)))], ['20 of 20 "job" ended']],
  ['a cure, with a few later aborts', [job(endTxns(`${aborts(20)}${commitsOf(6)}acaacccac`))], ['20 of 20 "job" ended']],
  ['a relapse', [job(endTxns(aborts(20) + commitsOf(20) + aborts(12)))], ['20 of 20 "job" ended', '12 of 12 "job" ongoing']],
  ['silence after the aborts', [job(endTxns(aborts(20)), leaders(300, [1]))], ['20 of 20 "job" unknown']],
  ['all sources at once',
    [job(endTxns(STORY)), coordinator(writtenMarkers(STORY)), reader(2, fetchedMarkers(STORY)), connectionOnPort('other', 3, fetchedMarkers(STORY))],
    ['20 of 20 "job" ongoing']],
  ['a leader, which also has the writes', [job(writes(STORY)), coordinator(writtenMarkers(STORY))], ['20 of 20 "job" ongoing']],
  ['a cure at the leader', [coordinator(writtenMarkers(STORY + commitsOf(20)))], ['20 of 20 7 ended']],
  ['a cure at the consumer', [reader(2, fetchedMarkers(STORY + commitsOf(20)))], ['20 of 20 7 ended']],
  ['a consumer with read_uncommitted', [reader(2, fetchedMarkers(STORY, { isolationLevel: 0 }))], ['20 of 20 7 ongoing']],
  ['commits that such a consumer reads', [reader(2, fetchedMarkers(commitsOf(20), { isolationLevel: 0 }))], []],
  ['a consumer that reads one abort again and again', [reader(2, fetchedMarkers('ca'), range(20).flatMap((n) => fetchedMarkers('ca', { start: 5 + 2 * n, seconds: 1 })))], []],
];

for (const [about, capture, expected] of cases) {
  test(`transactions-aborted: ${about}`, async (t) => {
    const findings = (await findingsIn(capture)).filter(({ code }) => code === 'transactions-aborted');
    const summaries = findings.map((row) => {
      const [, counts, producer] = /^(\d+ of \d+) transactions of (?:client|producer id) (\S+)/.exec(row.title ?? '') ?? [];
      return `${counts} ${producer} ${row.isPossibleProblem ? 'unsure' : markOf(row)}`;
    });
    t.deepEqual(summaries, expected);
  });
}

const INVALID_RECORD = errorCodeOf('INVALID_RECORD');
const refusedWrites = (isRefused: (index: number) => boolean) =>
  job(
    eachTransaction(aborts(20), (at, _, producerEpoch) => [
      write(at, { baseOffset: 4 * producerEpoch, producerEpoch, errorCode: isRefused(producerEpoch) ? INVALID_RECORD : 0 }),
      abort(at + 0.5, { producerEpoch }),
    ]),
  );

/** Each transaction outlasts the timeout of 10 s. The coordinator aborts it, and the producer starts again. */
const timeouts = [
  job(
    range(12).flatMap((index) => [
      init(20 * index),
      write(20 * index + 1, { baseOffset: 4 * index, producerEpoch: 2 * index }),
      commit(20 * index + 16, { producerEpoch: 2 * index, errorCode: INVALID_STATE }),
    ]),
  ),
  coordinator(range(12).map((index) => markers(20 * index + 14, 2 * index + 1, false))),
];

const STALL = commitsOf(20) + aborts(50) + commitsOf(20);
const commitsOffsets = eachTransaction(STALL, (at, isAbort, index) => (isAbort ? [] : commits(at + 0.5, 4 * index + 4)));
const producer = job(inOrder(writes(STALL), endTxnsOfV2(STALL, { start: 1.1 })));
const hangs = fetchedMarkers(STALL).filter(({ at }) => at < 60 || at > 141);

/** It reads the record at offset 5 of "input", sends a record and its offset in a transaction, aborts that, and seeks back. */
const failsOnRecord = job(
  eachTransaction(aborts(20), (at, _, producerEpoch) => [
    reads(at, { offset: 5, count: 3, highWatermark: 8 }),
    changed(add(at + 0.1), { v3AndBelowProducerEpoch: producerEpoch }),
    changed(
      { ...commitOffsets(at + 0.2, 'billing', { 'orders-0': { committedOffset: 8 } }), api: 28, version: 3, clientId: 'job' },
      { transactionalId: 'pay', generationId: 1, producerEpoch },
    ),
    abort(at + 0.5, { producerEpoch }),
  ]),
);

// biome-ignore format: a table
const links: readonly (readonly [about: string, capture: Captures, expected: readonly string[]])[] = [
  ['refused records explain the aborts', [refusedWrites(() => true)], ['records-refused', 'transactions-aborted < records-refused']],
  ['one refused record does not', [refusedWrites((index) => index === 0)], ['records-refused', 'transactions-aborted']],
  ['timeouts explain them', timeouts, ['request-refused < transaction-timed-out', 'transaction-timed-out', 'transactions-aborted < transaction-timed-out']],
  ['a record on which the application fails explains them', [failsOnRecord], ['consumer-stuck', 'transactions-aborted < consumer-stuck']],
  ['they explain the stall of a consumer that skips their records',
    [producer, reader(2, inOrder(fetchedMarkers(STALL), commitsOffsets))], ['consumer-stopped < transactions-aborted', 'transactions-aborted']],
  ['they do not explain that of a consumer that stops fetching',
    [producer, reader(2, inOrder(hangs, commitsOffsets))], ['consumer-stopped', 'transactions-aborted']],
];

for (const [about, capture, expected] of links) {
  test(`transactions-aborted: ${about}`, async (t) => {
    const findings = await findingsIn(capture);
    const codes = new Map(findings.map(({ id, code }) => [id, code]));
    t.deepEqual(findings.map(({ code, causedBy }) => (causedBy ? `${code} < ${codes.get(causedBy)}` : code)).sort(), expected);
  });
}
