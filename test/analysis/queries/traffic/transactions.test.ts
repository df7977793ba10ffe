import test from 'ava';
import { positionsOf } from '../../../../src/analysis/entities/consumers/positions.ts';
import { abortedRecordsRead } from '../../../../src/analysis/entities/producers/producers.ts';
import { captureInputs } from '../../../../src/base/platform/given-capture.ts';
import { type FilterOptions, trace, traffic } from '../../../../src/index.ts';
import { answerRows } from '../../../../src/library/answer.ts';
import { summaryAnswer } from '../../../../src/library/summary.ts';
import { reads } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection } from '../../../helpers/lab.ts';
import { findingsIn } from '../../rules/scene.ts';
import {
  abort,
  add,
  CONCURRENT,
  commit,
  FENCED,
  INVALID_STATE,
  init,
  job,
  markers,
  OLD_EPOCH,
  read,
  write,
} from '../../transaction-lab.ts';

async function modelOf(connections: readonly ScriptedConnection[]) {
  const answer = summaryAnswer(['-'], {});
  await answerRows(captureInputs([captureOf(...connections)]), {}, answer);
  return answer.scope.model;
}

async function countsOf(connections: readonly ScriptedConnection[]) {
  const { transactions, clients } = await modelOf(connections);
  return Object.values(transactions.countsOf(clients.ensure('job', '10.0.0.9')) ?? {});
}

async function abortedIn(connections: readonly ScriptedConnection[], filter: FilterOptions = {}) {
  const rows = await traffic(captureOf(...connections), { filter });
  return Object.fromEntries(
    rows.flatMap((row) => ('recordsAborted' in row ? [['role' in row ? row.role : row.type, row.recordsAborted]] : [])),
  );
}

const NOT_COORDINATOR = 16;

const consumer = (...script: ReturnType<typeof read>[]) => connectionOnPort('reader', 1, ...script);
const broker = (...script: ReturnType<typeof markers>[]) => connectionOnPort('broker', 2, ...script);

type Counts = [committed: number, aborted: number, timedOut: number, open: number];
const cases: Record<string, [connections: ScriptedConnection[], counts: Counts, abortedRecords: number | null]> = {
  'v1, where all share an epoch': [
    [
      job(
        init(0),
        add(1),
        write(2, { baseOffset: 0 }),
        commit(3),
        add(4),
        write(5, { baseOffset: 4 }),
        write(6, { baseOffset: 7 }),
        abort(7),
        add(8),
        write(9, { baseOffset: 11 }),
      ),
    ],
    [1, 1, 0, 1],
    6,
  ],
  'v2, with more transactions than are kept': [
    [
      job(
        range(10).flatMap((n) => [
          write(2 * n, { baseOffset: 4 * n, producerEpoch: n }),
          (n % 5 === 0 ? abort : commit)(2 * n + 1, { producerEpoch: n }),
        ]),
      ),
    ],
    [8, 2, 0, 0],
    6,
  ],
  'a capture that begins with an EndTxn': [[job(commit(0), write(1, { baseOffset: 4 }), commit(2))], [2, 0, 0, 0], 0],
  'a batch and an EndTxn that are sent again': [
    [job(write(1, { baseOffset: 0 }), write(2, { baseOffset: 0 }), abort(3), abort(4))],
    [0, 1, 0, 0],
    3,
  ],
  'a coordinator outside the capture': [
    [job(write(1, { baseOffset: 0 }), write(2, { baseOffset: 4, producerEpoch: 1 }))],
    [0, 0, 0, 0],
    null,
  ],
  'v1, where the coordinator moves into the capture': [
    [job(write(1, { baseOffset: 0 }), write(2, { baseOffset: 4 }), abort(3))],
    [0, 1, 0, 0],
    null,
  ],
  'v1, where the coordinator moves into the capture between two transactions': [
    [
      job(
        write(1, { baseOffset: 0 }),
        add(2),
        write(3, { baseOffset: 4 }),
        abort(4),
        add(5),
        write(6, { baseOffset: 8 }),
        write(7, { baseOffset: 20 }),
        abort(8),
      ),
    ],
    [0, 2, 0, 0],
    6,
  ],
  'v1, where the coordinator moves away and back': [
    [
      job(
        add(0),
        write(1, { baseOffset: 0 }),
        commit(2, { producerEpoch: 0, errorCode: NOT_COORDINATOR }),
        write(3, { baseOffset: 4 }),
        abort(4),
      ),
    ],
    [0, 1, 0, 0],
    null,
  ],
  'v2, where the capture begins in a transaction that shares its partition': [
    [
      job(
        [write(1, { baseOffset: 0 }), write(2, { baseOffset: 20 })].map((scripted) => ({ ...scripted, version: 12 })),
        abort(3),
      ),
    ],
    [0, 1, 0, 0],
    6,
  ],
  'a new instance after a transaction whose coordinator is outside the capture': [
    [job(write(1, { baseOffset: 0 }), init(2))],
    [0, 0, 0, 0],
    null,
  ],
  'WriteTxnMarkers in place of EndTxn': [
    [job(write(1, { baseOffset: 0 }), write(3, { baseOffset: 4 })), broker(markers(2, 0, true), markers(4, 0, false))],
    [1, 1, 0, 0],
    3,
  ],
  'a late Fetch in place of EndTxn': [
    [job(write(1, { baseOffset: 0 }), write(2, { baseOffset: 4, producerEpoch: 1 })), consumer(read(3, 0))],
    [0, 1, 0, 0],
    3,
  ],
  'a late Fetch, where v1 does not separate two transactions': [
    [job(write(1, { baseOffset: 0 }), write(2, { baseOffset: 4 })), consumer(read(3, 0, { markerEpoch: 0 }))],
    [0, 0, 0, 0],
    null,
  ],
  'a marker that comes before the response to its commit': [
    [job(init(0), write(1, { baseOffset: 0 }), { ...commit(12), takes: 1 }), consumer(read(12.5, 0, { isAborted: false }))],
    [1, 0, 0, 0],
    0,
  ],
  'a timeout that WriteTxnMarkers shows': [[job(init(0), write(1, { baseOffset: 0 })), broker(markers(15, 1, false))], [0, 1, 1, 0], 3],
  'a timeout after which the producer aborts and goes on': [
    [
      job(
        init(0),
        write(1, { baseOffset: 0 }),
        write(20, { baseOffset: 3, producerEpoch: 0, errorCode: OLD_EPOCH }),
        abort(21),
        ...range(6).map((n) => [
          write(22 + n, { baseOffset: 4 * n + 4, producerEpoch: n + 1 }),
          commit(22.5 + n, { producerEpoch: n + 1 }),
        ]),
      ),
    ],
    [6, 1, 1, 0],
    3,
  ],
  'an abort without a known timeout': [
    [job(write(1, { baseOffset: 0 }), commit(90, { producerEpoch: 0, errorCode: INVALID_STATE }))],
    [0, 1, 0, 0],
    3,
  ],
  'a new instance': [
    [job(init(0), write(1, { baseOffset: 0 })), connectionOnPort('other', 3, init(2, CONCURRENT), init(3))],
    [0, 1, 0, 0],
    3,
  ],
  'a commit without a response': [
    [
      { ...job(init(0), write(1, { baseOffset: 0 }), { ...commit(2), response: null }), closedBy: 'client' },
      connectionOnPort('job', 3, commit(30, { producerEpoch: 0, errorCode: FENCED })),
    ],
    [0, 0, 0, 0],
    null,
  ],
};

for (const [name, [connections, counts, records]] of Object.entries(cases)) {
  test(`transactions are followed: ${name}`, async (t) => {
    t.deepEqual(await countsOf(connections), counts);
    t.like(await abortedIn(connections), { producer: records, topic: records, partition: records });
  });
}

test('only a consumer with read_committed is told which records are aborted', async (t) => {
  t.like(await abortedIn([consumer(read(1, 0), read(2, 4, { isAborted: false }))]), { consumer: 3, topic: null });
  t.like(await abortedIn([consumer(read(1, 0, { isAborted: false }))]), { consumer: 0 });
  t.like(await abortedIn([consumer(read(1, 0, { isolationLevel: 0 }))]), { consumer: null });
});

/** Ten transactions of three records and a marker. Those at offsets 0 and 20 are aborted. */
const tenTransactions = job(
  range(10).flatMap((n) => [
    write(2 * n, { baseOffset: 4 * n, producerEpoch: n }),
    (n % 5 === 0 ? abort : commit)(2 * n + 1, { producerEpoch: n }),
  ]),
);
const uncommittedReads: Record<string, [script: ReturnType<typeof reads>[], aborted: number]> = {
  'the whole log, long after the aborts': [[reads(30, { offset: 0, count: 40, highWatermark: 40 })], 6],
  'records whose abort comes later': [[reads(0.5, { offset: 0, count: 3, highWatermark: 3 })], 3],
  'a part of two transactions': [[reads(30, { offset: 2, count: 20, highWatermark: 40 })], 3],
  'only committed records': [[reads(30, { offset: 4, count: 16, highWatermark: 40 })], 0],
  'records on both sides of an aborted transaction': [
    [reads(30, { offset: 4, count: 3, highWatermark: 40 }), reads(31, { offset: 24, count: 3, highWatermark: 40 })],
    0,
  ],
};

for (const [name, [script, aborted]] of Object.entries(uncommittedReads)) {
  test(`the producer's aborts show what read_uncommitted got: ${name}`, async (t) => {
    const model = await modelOf([tenTransactions, consumer(...script)]);
    t.deepEqual(
      positionsOf(model).map((position) => abortedRecordsRead(model, position)),
      [aborted],
    );
  });
}

test('a filter chooses the aborted records that are counted, but does not hide the abort', async (t) => {
  const connections = [job(write(0, { baseOffset: 0 }), write(5, { baseOffset: 3 }), abort(9))];
  t.like(await abortedIn(connections, { until: '+2s' }), { producer: 3, partition: 3 });
  t.like(await abortedIn(connections, { since: '+2s' }), { producer: 3, partition: 3 });
});

test('the errors of a timeout and of a second instance each get their own cause', async (t) => {
  const timeout = [init(0), write(1, { baseOffset: 0 }), commit(25, { producerEpoch: 0, errorCode: FENCED })];
  const connections = [
    job(timeout, init(26), write(27, { baseOffset: 4, producerEpoch: 2 }), commit(45, { producerEpoch: 2, errorCode: FENCED })),
    connectionOnPort('other', 1, init(28, CONCURRENT), init(29)),
  ];
  const findings = await findingsIn(connections);
  const causes = findings
    .filter(({ code }) => code === 'request-refused')
    .map(({ causedBy }) => findings.find(({ id }) => id === causedBy)?.code);
  t.deepEqual(causes.sort(), ['clients-fenced', 'transaction-timed-out']);
});

/** A pcap file without the packets of these numbers. */
function without(capture: Uint8Array, ...numbers: number[]): Uint8Array {
  const file = Buffer.from(capture);
  const parts = [file.subarray(0, 24)];
  for (let at = 24; at < file.length; at += parts.at(-1)?.length ?? 0) parts.push(file.subarray(at, at + 16 + file.readUInt32LE(at + 8)));
  return Buffer.concat(parts.filter((_, number) => !numbers.includes(number)));
}

test('no timeout is claimed where the capture may lack an EndTxn', async (t) => {
  const script = [
    init(0),
    write(1, { baseOffset: 0 }),
    commit(2),
    write(20, { baseOffset: 4 }),
    commit(21, { producerEpoch: 0, errorCode: FENCED }),
  ];
  const capture = captureOf(job(script.map((scripted, correlationId) => ({ ...scripted, correlationId }))));
  const codes = (await findingsIn(without(capture, 8, 9))).map(({ code }) => code);
  t.true(codes.includes('request-refused'));
  t.false(codes.includes('transaction-timed-out'));
});

const traced: Record<string, [ScriptedConnection[], ...RegExp[]]> = {
  'aborts by the producer': [
    [job(range(8).flatMap((n) => [write(2 * n, { baseOffset: 4 * n, producerEpoch: n }), abort(2 * n + 1, { producerEpoch: n })]))],
    /^EndTxn ×\d .*; (\d) transactions with \d+ records aborted/m,
  ],
  'a timeout': [
    [job(init(0), write(1, { baseOffset: 0 }), write(20, { baseOffset: 3, producerEpoch: 0, errorCode: OLD_EPOCH }), abort(21))],
    /INVALID_PRODUCER_EPOCH; 1 transaction with 3 records aborted after the timeout of 10 s$/m,
    /abort → done$/m,
  ],
  'a new instance': [
    [
      job(init(0), write(1, { baseOffset: 0 }), commit(30, { producerEpoch: 0, errorCode: FENCED })),
      connectionOnPort('other', 3, init(2, CONCURRENT), init(3)),
    ],
    /CONCURRENT_TRANSACTIONS; 1 transaction with 3 records aborted$/m,
    /PRODUCER_FENCED; 1 transaction with 3 records aborted$/m,
  ],
  'a consumer': [[consumer(read(1, 0), read(2, 4, { isAborted: false }))], /→ 6 records \(3 aborted\) @0-7/],
};

for (const [name, [connections, ...patterns]] of Object.entries(traced)) {
  test(`a trace shows aborted records: ${name}`, async (t) => {
    const text = (await trace(captureOf(...connections))).map((step) => step.text).join('\n');
    for (const pattern of patterns) t.regex(text, pattern);
  });
}
