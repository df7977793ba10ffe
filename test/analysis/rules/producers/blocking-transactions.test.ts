import test from 'ava';
import { summary } from '../../../../src/library/analyses.ts';
import { everySecond, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, offsetFetch, range } from '../../../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedExchange } from '../../../helpers/lab.ts';
import { commit as commitOffsets, topicsOf } from '../../../helpers/traffic-lab.ts';
import {
  commit,
  describeProducers,
  describeTransactions,
  describeUnknownTransaction,
  init,
  job,
  listTransactions,
  write,
} from '../../transaction-lab.ts';
import { type Capture, findingsIn } from '../scene.ts';

// What findings say about the transaction that a consumer waits for.

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;
const reader = (script: ScriptedExchange[]) => connectionOnPort('reader', 1, script);
const admin = (...script: ScriptedExchange[]) => connectionOnPort('admin', 5, script);

/** A consumer that waits at offset 50, from second 10 on. */
const waiting = (seconds: number) =>
  reader(
    everySecond(seconds + 1, (n) =>
      changed(reads(10 + n, { offset: 50, count: 0, highWatermark: 500, lastStableOffset: 50 }), { isolationLevel: 1 }),
    ),
  );

const brokers = (count: number) =>
  metadata(
    19,
    range(count).map((n) => [n + 1, `10.0.0.${n + 1}`, 9092]),
  );
const atSecondBroker = (...script: ScriptedExchange[]) => ({ ...connectionOnPort('admin', 6, script), server: '10.0.0.2:9092' });
/** The first steps of `find-hanging`, and then these at broker 1. */
const findsHanging = (brokerCount: number, ...script: ScriptedExchange[]) =>
  admin(brokers(brokerCount), describeProducers(20, 50), ...script);
const ABORT = /^problem: .* is a hanging transaction .* abort --topic orders --partition 0 --start-offset 50 /;
const UNLISTED = /^problem: .* No broker named .* Probably it is a hanging transaction.* With ACLs, first check .* --start-offset 50 /;

const pendingOffset = (at: number, place = 'orders-0', producer = { transactionalId: 'pay', producerId: 7 }) =>
  changed(commitOffsets(at, 'billing', { [place]: { committedOffset: 9 } }, { api: 28, version: 3 }), producer);

const UNSTABLE = { committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode: errorCodeOf('UNSTABLE_OFFSET_COMMIT') };
const refusedForAMinute = reader(
  everySecond(60, (n) => changed(offsetFetch(10 + n, -1), { requireStable: true }, { topics: topicsOf({ 'orders-0': UNSTABLE }) })),
);

/** The patterns are for `severity: text | advice`. */
type Case = readonly [about: string, capture: Capture, says: RegExp, never?: RegExp];

const openTransactions: readonly Case[] = [
  [
    'far past its timeout is looked up before it is aborted',
    recording('transaction-hangs'),
    /^problem: .*"etl-t08".* of 10 s.* Probably .*hanging.* find-hanging --topic t08 .* If it is listed, .* --partition 0 --start-offset 42 /,
    /restart/,
  ],
  [
    'that find-hanging has listed is aborted',
    recording('transaction-hangs-and-is-described'),
    /^problem: Transaction "etl-t08" of producer id 22 .* abort --topic t08 --partition 0 --start-offset 42 /,
    /Probably|describe-producers|find-hanging/,
  ],
  ['is overdue 21 s after its timeout', [job(init(0), write(9, { baseOffset: 50 })), waiting(31)], /^problem: .* outlasted its/],
  ['is not overdue while its abort may be due', [job(init(0), write(9, { baseOffset: 50 })), waiting(29)], /^notice: /, /hanging/],
  ['with an unknown timeout may be hanging', [waiting(130)], /describe-producers .* restart it .* find-hanging/, / abort /],
  ['gets its producer id from DescribeProducers', [waiting(130), admin(describeProducers(20, 50))], /of producer id 7 .* list to find/],
  ['is not that of another start offset', [waiting(130), admin(describeProducers(20, 60))], /describe-producers/, /producer id/],
  [
    'gets its transactional.id from a later write of that producer',
    [waiting(130), job(write(15, { baseOffset: 400 })), admin(describeProducers(20, 50))],
    /Transaction "pay" of producer id 7 /,
  ],
  [
    'that the coordinator knows needs a restart',
    [waiting(130), admin(describeProducers(20, 50), describeTransactions(21, [0]))],
    /why the producer with transactional.id "pay" does not commit.* restart it/,
    /hanging/,
  ],
  [
    'gets its timeout from DescribeTransactions',
    [waiting(90), admin(describeProducers(20, 50), describeTransactions(21, [0], 60_000))],
    /^problem: .* outlasted its transaction.timeout.ms of 1 min/,
  ],
  [
    'is hanging if the coordinator has only other partitions',
    [waiting(15), admin(describeProducers(20, 50), describeTransactions(21, [1]))],
    /^problem: .* is a hanging transaction .* --start-offset 50 /,
  ],
  [
    'is probably hanging if the only broker does not list it',
    [waiting(15), findsHanging(1, listTransactions(21, false))],
    UNLISTED,
    /restart|It is a hanging/,
  ],
  [
    'is probably hanging if no broker lists it',
    [waiting(15), findsHanging(2, listTransactions(21, false)), atSecondBroker(listTransactions(21, false))],
    UNLISTED,
  ],
  [
    'is not hanging if another broker lists it',
    [waiting(130), findsHanging(2, listTransactions(21, false)), atSecondBroker(listTransactions(21, true))],
    /restart it/,
    /is a hanging| abort /,
  ],
  ['may be listed by a broker outside the capture', [waiting(130), findsHanging(2, listTransactions(21, false))], /restart it/, / abort /],
  [
    'may be missing only from a list of certain states',
    [waiting(130), findsHanging(1, changed(listTransactions(21, false), { stateFilters: ['Empty'] }))],
    /restart it/,
    / abort /,
  ],
  [
    'may be missing only from the list of a coordinator that is loading',
    [waiting(130), findsHanging(1, changed(listTransactions(21, false), {}, { errorCode: errorCodeOf('COORDINATOR_LOAD_IN_PROGRESS') }))],
    /restart it/,
    / abort /,
  ],
  [
    'is hanging if the coordinator does not find its id',
    [waiting(15), findsHanging(2, listTransactions(21, true), describeUnknownTransaction(22))],
    ABORT,
    /restart/,
  ],
  [
    'stays hanging if it is described again after the wait',
    [waiting(15), findsHanging(1, describeTransactions(21, []), describeTransactions(26, []))],
    ABORT,
  ],
  [
    'that commits at last stays a problem',
    recording('transaction-hangs-and-commits'),
    /^problem: .*"importer" was open for at least 89.5 s.* previous transactions took at most/,
  ],
  [
    'is known from its producer alone',
    recording('transaction-hangs-at-its-host'),
    /^notice: .*"eu.s4-exporter".* previous transactions took at most .* does not show whether .* restart it/,
    /Probably/,
  ],
  [
    'is not hanging if it was described before the wait',
    [waiting(130), admin(describeTransactions(5, []), describeProducers(20, 50))],
    /restart it/,
    /is a hanging| abort /,
  ],
  [
    'is not hanging if it was described after the last Fetch',
    [waiting(130), admin(describeProducers(20, 50), describeTransactions(142, []))],
    /restart it/,
    /is a hanging| abort /,
  ],
];

const pendingOffsets: readonly Case[] = [
  ['names the transaction of a replaced instance', recording('offsets-pending-in-a-transaction'), /in transaction "proc-a", /, /proc-b/],
  [
    'names only the transaction with that partition',
    [job(pendingOffset(1), pendingOffset(2, 'orders-1', { transactionalId: 'other', producerId: 8 })), refusedForAMinute],
    /in transaction "pay".* \| .* restart it with the same transactional.id, "pay"/,
    /"other"/,
  ],
  ['names no transaction that had ended', [job(pendingOffset(1), commit(2)), refusedForAMinute], /Find the open/, /"pay"/],
  [
    'names no transaction that ended long before the error',
    [job(pendingOffset(1), commit(15)), refusedForAMinute],
    /Find the open/,
    /"pay"/,
  ],
];

for (const [subject, code, cases] of [
  ['an open transaction', 'transaction-open', openTransactions],
  ['UNSTABLE_OFFSET_COMMIT', 'request-refused', pendingOffsets],
] as const) {
  for (const [about, capture, says, never] of cases) {
    test(`${subject} ${about}`, async (t) => {
      const findings = (await findingsIn(capture)).filter((finding) => finding.code === code);
      const said = findings.map(({ severity, text, advice }) => `${severity}: ${text} | ${advice}`).join('\n');
      t.is(findings.length, 1);
      t.regex(said, says);
      if (never) t.notRegex(said, never);
    });
  }
}

test('the TRANSACTIONAL_ID_NOT_FOUND that shows a hanging transaction is not reported by itself', async (t) => {
  const rows = await summary(captureOf(waiting(15), findsHanging(1, listTransactions(21, true), describeUnknownTransaction(22))));
  const reported = rows.filter((row) => row.type === 'finding' || row.type === 'failure');
  t.deepEqual(
    reported.map((row) => ('code' in row ? row.code : row.text)),
    ['transaction-open'],
  );
});

test('UNSTABLE_OFFSET_COMMIT is a symptom of the consumer that hangs in its transaction', async (t) => {
  const [hang, ...others] = await findingsIn(recording('offsets-pending-in-a-transaction'));
  t.is(hang?.code, 'group-unsettled');
  t.regex(hang?.advice ?? '', /thread dump .* with the same transactional.id, "proc-a"/);
  t.like(others, [{ code: 'request-refused', causedBy: hang?.id }]);
});

test('an exactly-once consumer that prefetches a record has no finding', async (t) => {
  t.deepEqual(await findingsIn(recording('exactly-once-consumer-prefetches')), []);
});
