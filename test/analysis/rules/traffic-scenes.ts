import {
  commits,
  commitsAll,
  consumerConnection,
  endAt,
  everySecond,
  keepsUp,
  outOfRange,
  reads,
  writer,
  writes,
} from '../consumer-lab.ts';
import { changed, connectionOnPort, epoch, heartbeat, join, leaders, leave, listOffsets, offsetFetch, range } from '../group-lab.ts';
import { type ScriptedExchange, timeAt } from '../lab.ts';
import { batch, fetch, produce } from '../traffic-lab.ts';
import type { Scene } from './scene.ts';

// All traffic is on partition 0 of topic "orders", unless a scene specifies another partition.

const lagging = (lagAt: (second: number) => number) => [
  writer,
  consumerConnection(everySecond(40, (n) => commits(n + 0.5, endAt(n) - lagAt(n)))),
];
const heartbeats = everySecond(40, (n) => heartbeat(n + 0.7));
const pausing = (scripted: (second: number) => ScriptedExchange) => everySecond(40, (n) => (n < 10 || n >= 30 ? scripted(n) : []));

const restarts = (times: number) =>
  range(times).map((n) =>
    connectionOnPort(`consumer-${n}`, n, join(3 * n, n + 1, `m${n}`), offsetFetch(3 * n + 1, 7), reads(3 * n + 2, 7, 3, 10)),
  );
/** A consumer that fetches ten records every 6 s. After each poll it commits an offset that is `short(poll)` below the log end offset. */
const committing = (polls: number, short: (poll: number) => number) => [
  consumerConnection(
    everySecond(polls, (n) => [reads(6 * n, 10 * n, 10, endAt(n)), commits(6 * n + 0.5, endAt(n) - short(n))]),
    heartbeat(6 * polls),
  ),
];

const inTransaction = (at: number, offset: number, transactionalId = 'import-7') =>
  changed(writes(at, offset, { attributes: 0x10 }), { transactionalId });
const waitsAt = (at: number, lastStableOffset: number, isolationLevel = 1) =>
  changed(reads(at, lastStableOffset, 0, 500, { lastStableOffset }), { isolationLevel });
const inSession = (at: number, sessionEpoch: number, errorCode = 0) =>
  fetch(at, {}, {}, { fields: { isolationLevel: 1, sessionId: 5, sessionEpoch, errorCode } });
const opensSession = (scripted: ScriptedExchange) => changed(scripted, { sessionEpoch: 0 }, { sessionId: 5 });
const importer = connectionOnPort('importer', 1, inTransaction(0.5, 50));
const evicted = (times: number, errorCode = 70) => consumerConnection(everySecond(times, (n) => inSession(n, 1, errorCode)));

function spread(recordsAt: (second: number) => number[], valueBytes = 10): ScriptedExchange[] {
  const before = (second: number, partition: number) => range(second).reduce((sum, n) => sum + (recordsAt(n)[partition] ?? 0), 0);
  return everySecond(10, (n) =>
    recordsAt(n).flatMap((records, partition) =>
      records === 0
        ? []
        : produce(n + partition / 10, {
            [`orders-${partition}`]: { baseOffset: before(n, partition), records: [batch(records, { valueBytes })] },
          }),
    ),
  );
}

function delayed(ageAt: (second: number) => number, takes: number) {
  return [
    connectionOnPort(
      'writer',
      0,
      everySecond(20, (n) => ({ ...writes(n, 10 * n, { timestamp: Date.parse(timeAt(n)) - 1000 * ageAt(n) }), takes })),
    ),
  ];
}

export const trafficScenes: readonly Scene[] = [
  {
    code: 'records-passed-over',
    about: 'records were deleted before a consumer read them; a follower sees to that itself',
    trigger: [consumerConnection(outOfRange(2, 100), reads(3, 5000, 1, 6000, { logStartOffset: 5000 }))],
    script:
      'problem: Client "reader" skipped up to 4,900 records of topic "orders" | Client "reader" skipped up to 4,900 records in partition 0 of topic "orders" after OFFSET_OUT_OF_RANGE. The records were deleted before the client read them. It continued at the log start offset.',
    nearMiss: [consumerConnection(changed(outOfRange(2, 100), { replicaId: 2 }))],
  },
  {
    code: 'records-passed-over',
    about: 'a reset to the end on a new connection; not a replica that was behind',
    trigger: [consumerConnection(outOfRange(2, 10)), connectionOnPort('reader', 1, reads(3, 1000, 0, 1000, { logStartOffset: 20 }))],
    script: /990 records .* 10 had been deleted\. The client jumped over 980 more that were still in the log/,
    nearMiss: [consumerConnection(outOfRange(2, 10), reads(3, 10, 1, 1000))],
  },
  {
    code: 'records-passed-over',
    about: 'a recreated topic; not a seek',
    trigger: [consumerConnection(outOfRange(2, 100), reads(3, 0, 1, 1))],
    script: /Offset 100 was beyond the end of the log.* went back to offset 0\.$/,
    nearMiss: [consumerConnection(reads(2, 100, 1, 101), reads(3, 0, 1, 101))],
  },
  {
    code: 'records-passed-over',
    about: 'beside 20 kB of records, and the capture ends before the reset',
    trigger: [
      consumerConnection(fetch(1, {}, { 'orders-1': { records: [batch(20, { valueBytes: 1000 })] }, 'orders-0': { errorCode: 1 } })),
    ],
    script: /^problem: Client "reader" fetched an out-of-range offset .* partition 0 of topic "orders" .* The capture does not show/,
    nearMiss: [consumerConnection(reads(1, 9, 1, 1000), outOfRange(2, 10))],
  },
  {
    code: 'began-at-end',
    about: 'a member goes to the end, and does not just ask for it',
    trigger: [consumerConnection(join(0, 1), offsetFetch(1, -1), listOffsets(2, -1, 50), reads(3, 50, 0, 50))],
    script:
      'notice: Group "billing" skipped the existing records of topic "orders" | Client "reader" of group "billing" had no committed offset in partition 0 of topic "orders". Reading began at the end of the log, so the earlier records were skipped. Probably the consumer has auto.offset.reset=latest.',
    nearMiss: [consumerConnection(join(0, 1), offsetFetch(1, -1), listOffsets(2, -1, 50), reads(3, 0, 50, 50), reads(4, 50, 0, 50))],
  },
  {
    code: 'began-at-end',
    about: 'KIP-848; an empty log has nothing to skip',
    trigger: [consumerConnection(epoch(0, 0, 1), offsetFetch(1, -1), listOffsets(2, -1, 50), reads(3, 50, 0, 50))],
    script: /began at the end/,
    nearMiss: [consumerConnection(epoch(0, 0, 1), offsetFetch(1, -1), listOffsets(2, -1, 50), reads(3, 50, 0, 50, { logStartOffset: 50 }))],
  },
  {
    code: 'lag-growing',
    about: 'half the speed of the producer; not the saw-tooth of rare commits',
    trigger: lagging((n) => 5 * n),
    script:
      'problem: Group "billing" fell 195 records behind on topic "orders" | The lag of group "billing" on topic "orders" grew from 0 to 195 records in 39 s, measured at its commits. In that time, producers wrote 390 records.',
    nearMiss: [writer, consumerConnection([0, 12, 24].map(commitsAll))],
  },
  {
    code: 'lag-growing',
    about: 'it catches up again; one pause is no trend',
    trigger: lagging((n) => (n <= 20 ? 5 * n : Math.max(0, 300 - 10 * n))),
    script: /^notice: .* to 100 records in 20 s.* The group caught up 9 s later\.$/,
    nearMiss: [writer, consumerConnection(everySecond(10, commitsAll), commits(30.5, 110), commits(31.5, 200))],
  },
  {
    code: 'lag-growing',
    about: 'a lag that falls back to a high level has not been caught up',
    trigger: [consumerConnection(everySecond(32, (n) => reads(n, n <= 20 ? 5 * n : 20 * n - 300, 5, 1000 + endAt(n))))],
    script: /^notice: .* to 1,110 records .* The lag was back at 1,020 9 s later\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'it catches up, and falls behind again',
    trigger: lagging((n) => (n <= 20 ? 5 * n : n < 30 ? Math.max(0, 500 - 20 * n) : 9 * (n - 30))),
    script: /^problem: .* caught up 5 s later\. The lag has since risen to 81\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'the capture has the commits of only some partitions',
    trigger: [...lagging((n) => 5 * n), connectionOnPort('admin', 5, leaders(0, 1, 1, 1))],
    script: /wrote 390 records\. These figures cover 1 of the topic's 3 partitions\.$/,
    nearMiss: lagging(() => 0),
  },
  {
    code: 'lag-growing',
    about: 'by fetch offsets where another broker gets the commits; a large, steady lag is none',
    trigger: [consumerConnection(everySecond(20, (n) => reads(n, 5 * n, 5, endAt(n))))],
    script: /^problem: Client "reader" fell 105 records behind on topic "orders" .* grew from 10 to 105 records/,
    nearMiss: [consumerConnection(everySecond(20, (n) => reads(n, 10 * n, 10, 1e6 + endAt(n))))],
  },
  {
    code: 'consumer-stopped',
    about: 'a member hangs; not a coordinator that moves out of the capture',
    trigger: [writer, consumerConnection(everySecond(10, commitsAll), everySecond(40, keepsUp), heartbeats)],
    script:
      /^notice: Group "billing" made no progress for 29.7 s .* from offset 100 in partition 0 of topic "orders" .* 300 records\. Client "reader" stayed/,
    nearMiss: [writer, consumerConnection(everySecond(10, commitsAll), everySecond(40, keepsUp))],
  },
  {
    code: 'consumer-stopped',
    about: 'the last member leaves; not one that commits once a minute',
    trigger: [writer, consumerConnection(commitsAll(3), epoch(4, -1, -1))],
    script: /^notice: .*"reader" left the group\. A consumer outside the capture may have taken over\.$/,
    nearMiss: [writer, consumerConnection(commitsAll(3), everySecond(40, keepsUp), heartbeats)],
  },
  {
    code: 'consumer-stopped',
    about: 'a consumer is killed; a transaction marker is no waiting record',
    trigger: [writer, consumerConnection(everySecond(5, commitsAll), everySecond(5, keepsUp))],
    script: /^notice: .* for 34 s.* fell silent without leaving/,
    nearMiss: [
      consumerConnection(
        everySecond(40, (n) => reads(n, 11, 0, 11)),
        commits(0.5, 10),
        leave(1.5),
      ),
    ],
  },
  {
    code: 'consumer-stopped',
    about: 'it resumes; not a coordinator that comes back',
    trigger: [writer, consumerConnection(pausing(commitsAll), pausing(keepsUp))],
    script: /^notice: .* for 20.5 s.*Then the group resumed\.$/,
    nearMiss: [writer, consumerConnection(pausing(commitsAll), heartbeat(10, 'member-1', 16), everySecond(40, keepsUp))],
  },
  {
    code: 'consumer-stopped',
    about: 'it commits one offset again and again; not a broker that became a follower',
    trigger: [writer, consumerConnection(everySecond(8, (n) => commits(5 * n, 0)))],
    script: /^notice: .* for 35 s/,
    nearMiss: [
      consumerConnection(everySecond(5, commitsAll), everySecond(5, keepsUp)),
      {
        ...connectionOnPort(
          'replica',
          1,
          everySecond(35, (n) => changed(keepsUp(n + 5), { replicaId: 1 })),
        ),
        server: '10.0.0.2:9092',
      },
    ],
  },
  {
    code: 'consumer-stuck',
    about: 'it prefetches and seeks back; an idle consumer repeats its offset too',
    trigger: [
      consumerConnection(
        heartbeat(0),
        everySecond(10, (n) => [reads(n + 1, 7, 20, 51), reads(n + 1.1, 27, 24, 51)]),
      ),
    ],
    script:
      'problem: Group "billing" is stuck at offset 7 in partition 0 of topic "orders" | Client "reader" of group "billing" is stuck at offset 7 in partition 0 of topic "orders". The client fetched that offset 10 times in 8.9 s. There are 44 records waiting. Probably the application fails on a record.',
    nearMiss: [consumerConnection(everySecond(10, (n) => reads(n, 7, 0, 7)))],
  },
  {
    code: 'consumer-stuck',
    about: 'it gets past the record; not one that works through a large batch',
    trigger: [
      consumerConnection(
        everySecond(10, (n) => reads(n, 7, 3, 10)),
        commits(11, 10),
      ),
    ],
    script: /^notice: .* was stuck .*then moved on\. Probably the application failed on a record\.$/,
    nearMiss: [consumerConnection(everySecond(10, (n) => reads(n, n, 0, 20, { records: [batch(20)] })))],
  },
  {
    code: 'consumer-stuck',
    about: 'it restarts at the committed offset; not processes that each read the topic',
    trigger: range(5).map((n) => connectionOnPort('reader', n, join(3 * n, n + 1), offsetFetch(3 * n + 1, 7), reads(3 * n + 2, 7, 3, 10))),
    script: / is stuck at offset 7 .* 5 times in 12 s/,
    nearMiss: range(5).map((n) => connectionOnPort('reader', n, reads(3 * n, 7, 3, 10))),
  },
  {
    code: 'transaction-open',
    about: 'its owner among two producers; it is not in the way of read_uncommitted',
    trigger: [
      connectionOnPort('other', 2, inTransaction(0, 39, 'other'), inTransaction(15, 60, 'other')),
      importer,
      consumerConnection(everySecond(16, (n) => waitsAt(n + 1, 50))),
    ],
    script:
      'problem: An open transaction has blocked consumers of topic "orders" for 15 s | Transaction "import-7" of client "importer" has been open for at least 15 s in partition 0 of topic "orders". The last stable offset is 50, and the high watermark is 500. With read_committed, the broker withholds up to 450 records from client "reader".',
    nearMiss: [importer, consumerConnection(everySecond(16, (n) => waitsAt(n + 1, 50, 0)))],
  },
  {
    code: 'transaction-open',
    about: 'a fetch session omits the unchanged partition; a lost response may have had the change',
    trigger: [
      consumerConnection(
        opensSession(waitsAt(0, 50)),
        everySecond(15, (n) => inSession(n + 1, n + 1)),
      ),
    ],
    script: /^notice: .* \| A transaction has been open for at least 15 s.*too short to tell/,
    nearMiss: [
      consumerConnection(
        opensSession(waitsAt(0, 50)),
        everySecond(15, (n) => inSession(n + 1, n + 2)),
      ),
    ],
  },
  {
    code: 'transaction-open',
    about: 'a fetch session pauses and goes on; not if it then drops the partition',
    trigger: [consumerConnection(opensSession(waitsAt(0, 50)), inSession(75, 1))],
    script: /has been open for at least 75 s/,
    nearMiss: [
      consumerConnection(
        opensSession(waitsAt(0, 50)),
        changed(inSession(75, 1), { forgottenTopicsData: [{ topic: 'orders', partitions: [0] }] }),
      ),
    ],
  },
  {
    code: 'transaction-open',
    about: 'the consumer stops watching long before the capture ends; an error is no sign of the transaction',
    trigger: [consumerConnection(waitsAt(0, 50), waitsAt(15, 50), heartbeat(60))],
    script: /^notice: An open transaction blocked .* was open for at least 15 s .* does not show when the transaction ended\.$/,
    nearMiss: [
      consumerConnection(opensSession(waitsAt(0, 50)), changed(reads(75, 50, 0, -1, { errorCode: 6 }), { sessionId: 5, sessionEpoch: 1 })),
    ],
  },
  {
    code: 'transaction-open',
    about: 'a long one of a busy producer ends; not short ones back to back',
    trigger: [
      connectionOnPort(
        'importer',
        1,
        everySecond(15, (n) => inTransaction(n, 50 + 10 * n)),
      ),
      consumerConnection(
        everySecond(15, (n) => waitsAt(n + 0.5, 50)),
        waitsAt(16, 500),
      ),
    ],
    script: /^notice: .* was open for at least 14 s .* until the transaction ended\.$/,
    nearMiss: [importer, consumerConnection(everySecond(16, (n) => waitsAt(n + 1, 50 + n)))],
  },
  {
    code: 'transaction-open',
    about: 'the producer has only the id of the topic',
    trigger: [
      connectionOnPort('importer', 1, { ...inTransaction(0.5, 50), version: 13 }),
      consumerConnection(everySecond(16, (n) => waitsAt(n + 1, 50))),
    ],
    script: /^problem: .* \| A transaction has been open .* Probably it is transaction "import-7" of client "importer"/,
    nearMiss: [importer, consumerConnection(everySecond(9, (n) => waitsAt(n + 1, 50)))],
  },
  {
    code: 'consumer-stuck',
    about: 'retries on one connection after another',
    trigger: range(2).map((port) =>
      connectionOnPort(
        'reader',
        port,
        everySecond(4, (n) => reads(4 * port + n, 7, 3, 10)),
      ),
    ),
    script: /^problem: .* 8 times in 7 s/,
    nearMiss: range(2).map((port) =>
      connectionOnPort(
        'reader',
        port,
        everySecond(4, (n) => reads(4 * port + n, 7 + port, 2, 10)),
      ),
    ),
  },
  {
    code: 'records-passed-over',
    about: 'an offset beyond the end, without a reset',
    trigger: [consumerConnection(listOffsets(1, -1, 125), outOfRange(2, 126))],
    script: /Offset 126 is beyond the end of the log, which is at 125\. The capture shows no reset\.$/,
    nearMiss: [consumerConnection(reads(1, 124, 1, 125), outOfRange(2, 125))],
  },
  {
    code: 'consumer-stuck',
    about: 'each restart has a new client id; four starts are too few',
    trigger: restarts(5),
    script: /"consumer-4" .* of group "billing" is stuck at offset 7 .* started over at that offset 5 times/,
    nearMiss: restarts(4),
  },
  {
    code: 'consumer-stuck',
    about: 'at the first record; not a cache that asks for the start and reloads',
    trigger: [
      consumerConnection(
        listOffsets(0, -2, 0),
        everySecond(5, (n) => reads(2 * n + 1, 0, 9, 9)),
      ),
    ],
    script: /^problem: Client "reader" is stuck at offset 0/,
    nearMiss: [consumerConnection(everySecond(5, (n) => [listOffsets(2 * n, -2, 0), reads(2 * n + 1, 0, 9, 9)]))],
  },
  {
    code: 'consumer-stuck',
    about: 'beside a healthy process with its client id; not three that each retry once',
    trigger: [consumerConnection(everySecond(5, (n) => reads(2 * n, 7, 3, 10))), connectionOnPort('reader', 1, everySecond(40, keepsUp))],
    script: /^problem: Client "reader" was stuck at offset 7 (?!.*moved on)/,
    // The stuck process sends its last Fetch after 8 s, and stays connected.
    also: ['fetching-stopped'],
    nearMiss: range(3).map((n) => connectionOnPort('reader', n, reads(n, 7, 3, 10), reads(n + 6, 7, 3, 10))),
  },
  {
    code: 'lag-growing',
    about: 'beside a healthy process with its client id; not the prefetch of a slow poll',
    trigger: [
      consumerConnection(everySecond(20, (n) => reads(n, 5 * n, 5, endAt(n)))),
      connectionOnPort(
        'reader',
        1,
        everySecond(20, (n) => reads(n + 0.2, 10 * n + (n % 2), 9, endAt(n))),
      ),
    ],
    script: /^problem: Client "reader" fell 105 records behind/,
    nearMiss: [writer, consumerConnection(everySecond(4, (n) => commits(10 * n + 0.5, endAt(10 * n) - 66 * n)))],
  },
  {
    code: 'fetching-stopped',
    about: 'for 15 seconds, not 14',
    trigger: [writer, consumerConnection(everySecond(24, keepsUp))],
    script:
      /^notice: Client "reader" stopped fetching .* stayed connected, .* partition 0 of topic "orders"\. In the following 15 s, 160 records arrived/,
    nearMiss: [writer, consumerConnection(everySecond(25, keepsUp))],
  },
  {
    code: 'fetching-stopped',
    about: 'another consumer reads the topic too; not one that takes the partition over',
    trigger: [writer, consumerConnection(everySecond(10, keepsUp)), connectionOnPort('other', 1, everySecond(40, keepsUp))],
    script: /^notice: Client "reader" stopped/,
    nearMiss: [writer, consumerConnection(everySecond(10, keepsUp)), connectionOnPort('other', 1, everySecond(40, keepsUp).slice(10))],
  },
  {
    code: 'fetching-stopped',
    about: 'its idle connection is closed later; not a job that exits',
    trigger: [writer, { ...consumerConnection(everySecond(10, keepsUp)), closedBy: 'server', closedAt: 30 }],
    script: /the following 20 s/,
    nearMiss: [writer, { ...consumerConnection(everySecond(10, keepsUp)), closedBy: 'client' }],
  },
  {
    code: 'fetching-stopped',
    about: 'not while its Fetch has no response',
    trigger: [writer, consumerConnection(everySecond(10, keepsUp))],
    script: /300 records arrived that it did not read/,
    nearMiss: [writer, consumerConnection(everySecond(10, keepsUp), { ...keepsUp(10), response: null })],
  },
  {
    code: 'commit-too-low',
    about: 'three commits that stand, not two',
    trigger: committing(4, () => 1),
    script:
      /^notice: .* \| Client "reader" of group "billing" .* up to offset 39 and committed 39, not 40\. Probably the client commits one too low/,
    nearMiss: committing(3, () => 1),
  },
  {
    code: 'commit-too-low',
    about: 'not a consumer that once caught up',
    trigger: committing(6, () => 1),
    script: /one too low/,
    nearMiss: committing(6, (n) => (n === 2 ? 0 : 1)),
  },
  {
    code: 'commit-too-low',
    about: 'each start gets the last record again; not where that offset is a marker',
    trigger: range(3).map((n) => connectionOnPort('reader', n, reads(9 * n, 9, 1, 10), commits(9 * n + 1, 9))),
    script: /3 connections of the client began by fetching the last record\./,
    nearMiss: range(3).map((n) =>
      connectionOnPort(
        'reader',
        n,
        reads(9 * n, 9, 0, 10, { records: [batch(1, { offset: 9, attributes: 0x30 })] }),
        commits(9 * n + 1, 9),
      ),
    ),
  },
  {
    code: 'fetch-busy-loop',
    about: 'empty responses at once; not as many with records',
    trigger: [consumerConnection(everySecond(102, (n) => changed(reads(n / 500, 7, 0, 7), { minBytes: 0 })))],
    script:
      'notice: Client "reader" sent 101 Fetch requests in a busy loop | Client "reader" fetched in a busy loop and got 101 empty responses in 200 ms. The broker does not wait for records because fetch.min.bytes is 0.',
    nearMiss: [consumerConnection(everySecond(102, (n) => changed(reads(n / 500, n, 1, n + 1), { minBytes: 0 })))],
  },
  {
    code: 'fetch-sessions-lost',
    about: 'another client fills the cache',
    trigger: [
      evicted(3),
      connectionOnPort(
        'etl',
        1,
        everySecond(10, (n) => opensSession(reads(n / 5, 7, 0, 7))),
      ),
    ],
    script:
      'notice: Client "reader" lost 3 fetch sessions at broker 10.0.0.1:9092 | Client "reader" got FETCH_SESSION_ID_NOT_FOUND 3 times from broker 10.0.0.1:9092, and lost a fetch session each time. Probably the sessions were evicted by client "etl", which opened 10 sessions and never used one again.',
    nearMiss: [evicted(1)],
  },
  {
    code: 'fetch-sessions-lost',
    about: 'a client that uses one of its sessions again is not blamed',
    trigger: [
      evicted(3),
      connectionOnPort(
        'etl',
        1,
        everySecond(10, (n) => opensSession(reads(n / 5, 7, 0, 7))),
        inSession(2, 1),
      ),
    ],
    script: /Probably the broker's session cache is full\.$/,
    nearMiss: [evicted(2)],
  },
  {
    code: 'fetch-sessions-lost',
    about: 'a client of another broker is not blamed',
    trigger: [
      evicted(3),
      {
        ...connectionOnPort(
          'etl',
          1,
          everySecond(10, (n) => opensSession(reads(n / 5, 7, 0, 7))),
        ),
        server: '10.0.0.2:9092',
      },
    ],
    script: /Probably the broker's session cache is full\.$/,
    nearMiss: [evicted(2, 71)],
  },
  {
    code: 'partition-hot',
    about: 'a dominant key; not the sticky partitioner',
    trigger: [
      connectionOnPort(
        'writer',
        0,
        spread(() => [2, 30, 2]),
      ),
    ],
    script:
      /^notice: Partition 1 of topic "orders" received 88 % .* 300 of the 340 records written to the 3 partitions in the capture\. All came from client "writer"\.$/,
    nearMiss: [
      connectionOnPort(
        'writer',
        0,
        spread((n) => (n < 9 ? [0, 30] : [30, 0])),
      ),
    ],
  },
  {
    code: 'partition-hot',
    about: 'the others get nothing; not because another broker leads them',
    trigger: [
      connectionOnPort(
        'writer',
        0,
        spread(() => [30], 1000),
        leaders(11, 1, 1, 1),
      ),
    ],
    script: /300 of the 300 records written to the topic's 3 partitions.* records without a key normally stick to one partition/,
    nearMiss: [
      connectionOnPort(
        'writer',
        0,
        spread(() => [30], 1000),
        leaders(11, 1, 2, 2),
      ),
    ],
  },
  {
    code: 'producer-backlog',
    about: 'records wait longer and longer; not a clock that is off',
    trigger: delayed((n) => n / 2, 0.9),
    script:
      /^problem: .* \| Client "writer" built up a backlog\. The time from a record's timestamp to its acknowledgment grew by 9.5 s within 19 s\.$/,
    nearMiss: delayed(() => 60, 0.9),
  },
  {
    code: 'producer-backlog',
    about: 'it clears; an idle producer that copies event times has none',
    trigger: delayed((n) => (n < 15 ? n / 2 : 0), 0.9),
    script: /^notice: .*The backlog cleared 1 s after its peak\.$/,
    nearMiss: delayed((n) => n / 2, 0.002),
  },
  {
    code: 'producer-backlog',
    about: 'it has not cleared if it builds up again',
    trigger: delayed((n) => (n < 13 ? n / 2 : 0.8 * (n - 13)), 0.9),
    script: /grew by 6 s within 12 s\.$/,
    nearMiss: delayed(() => 0, 0.9),
  },
];
