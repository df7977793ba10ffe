import { ordersMetadata } from '../cluster-lab.ts';
import { leaders, range } from '../group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../lab.ts';
import { type BatchOptions, batch, produce, topicNames } from '../traffic-lab.ts';
import type { Scene } from './scene.ts';

/** The start time of the synthetic captures, in milliseconds since 1970. */
const NOW = 1_700_000_000_000;
const DAY = 86_400_000;
const [REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, MESSAGE_TOO_LARGE, INVALID_RECORD] = [7, 6, 10, 87];

const write = (at: number, records: number, options: BatchOptions, result = {}, more: Partial<ScriptedExchange> = {}) =>
  produce(at, { 'orders-0': { records: [batch(records, { timestamp: NOW, ...options })], ...result } }, more);
const on = (port: number, ...script: ScriptedExchange[]): ScriptedConnection => ({ client: `10.0.0.9:${port}`, script });

const part = (at: number, sequence: number, records: number, errorCode = 0, timestamp = NOW) =>
  write(at, records, { producerId: 7, sequence, timestamp }, { errorCode, baseOffset: errorCode ? -1 : sequence });
const tooLarge = part(0, 0, 8, MESSAGE_TOO_LARGE);
const accepted = [on(1, part(0, 0, 8))];

/**
 * A Produce exchange with one batch that has no sequence numbers. `first` and `last` are the batch's base and maximum timestamps, in
 * milliseconds after the start of the capture.
 */
function dated(at: number, records: number, first: number, last: number, errorCode = 0): ScriptedExchange {
  const bytes = batch(records, { timestamp: NOW + first });
  bytes.writeBigInt64BE(BigInt(NOW + last), 35);
  return produce(at, { 'orders-0': { records: [bytes], errorCode } });
}

const retried = (first: Partial<ScriptedExchange>, options: BatchOptions = {}) => [
  on(1, write(0, 2, options, { baseOffset: 5 }, first)),
  on(2, write(3, 2, options, { baseOffset: 7 })),
];

function failsAfter(steady: readonly number[], end: number, errorCode = INVALID_RECORD): ScriptedConnection[] {
  const writes = steady.map((at) => write(at, 1, { timestamp: NOW + at * 1000 }));
  return [on(1, ...writes, write(20, 1, {}, { errorCode })), on(2, topicNames(end, 'orders'))];
}
const EVERY_TWO = [8, 10, 12, 14, 16, 18];
const stopped = {
  code: 'producer-stopped',
  trigger: failsAfter(EVERY_TWO, 51),
  script: /did not resume/,
  also: ['records-refused'],
} as const;

/** All records are written to partition 0 on broker 1, which is advertised by host name. `leaderIds` has the leader of each partition. */
function hotAtNamedBroker(...leaderIds: number[]): ScriptedConnection[] {
  const scripted = leaders(0, ...leaderIds);
  const brokers = [1, 2].map((nodeId) => ({ nodeId, host: `kafka-${nodeId}`, port: 9092, rack: null }));
  const writes = range(10).map((n) => write(n + 1, 30, { valueBytes: 1000 }, { baseOffset: 30 * n }));
  return [on(1, { ...scripted, response: { ...scripted.response, brokers } }, ...writes)];
}

/** Broker 1 acknowledges the offsets 5 to 7, and then broker 2 leads and appends at `baseOffset`. */
const failover = (baseOffset: number): ScriptedConnection[] => [
  on(1, ordersMetadata(0), write(1, 3, {}, { baseOffset: 5 })),
  {
    ...on(2, ordersMetadata(5, { leaderId: 2, leaderEpoch: 1 }), write(6, 1, { timestamp: NOW + 6000 }, { baseOffset })),
    server: '10.0.0.2:9092',
  },
];

const twoWrites = [write(1, 3, {}), write(2, 3, { timestamp: NOW + 2000 }, { baseOffset: 3 })];

export const producerScenes: readonly Scene[] = [
  {
    code: 'records-lost',
    about: 'the new leader reuses offsets; not if it continues the log',
    trigger: failover(5),
    script:
      /^problem: Topic "orders" lost at least 3 acknowledged records .*"writer" wrote with acks=all.* offsets 5 to 7.* broker 2.* unclean/,
    also: ['leader-changed'],
    nearMiss: failover(8),
  },
  {
    code: 'offsets-went-back',
    about: 'the same broker reuses offsets without a restart; not if it continues the log',
    trigger: [on(1, ...twoWrites, write(9, 1, { timestamp: NOW + 9000 }))],
    script:
      /^notice: The offsets of topic "orders" went back \| .* 6 records .* went back from offset 6 to 0\..* may have been deleted and created again/,
    nearMiss: [on(1, ...twoWrites, write(9, 1, { timestamp: NOW + 9000 }, { baseOffset: 6 }))],
  },
  {
    code: 'partition-hot',
    about: 'at a broker that is advertised by host name; not where another leads the idle partitions',
    trigger: hotAtNamedBroker(1, 1, 1),
    script: /300 of the 300 records written to the topic's 3 partitions/,
    nearMiss: hotAtNamedBroker(1, 2, 2),
  },
  {
    code: 'records-refused',
    about: 'a batch that was split twice and accepted is no loss',
    trigger: [on(1, tooLarge, part(1, 0, 4, MESSAGE_TOO_LARGE), part(2, 0, 2), part(3, 2, 2), part(4, 4, 4))],
    script:
      'notice: Client "writer" had to split 2 batches after MESSAGE_TOO_LARGE | After MESSAGE_TOO_LARGE, client "writer" split 2 batches for topic "orders" and sent all the records again. A batch is larger than the topic\'s max.message.bytes. The smallest refused batch had 129 bytes, but that size was accepted after the first refusal.',
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'of a split batch, only the record that is too large by itself is lost',
    trigger: [on(1, tooLarge, part(1, 0, 7), part(2, 7, 1, MESSAGE_TOO_LARGE))],
    script:
      'problem: Produce to topic "orders" failed twice with MESSAGE_TOO_LARGE | Produce from client "writer" for topic "orders" failed twice in 2 s with MESSAGE_TOO_LARGE. The cluster refused 1 record. A batch is larger than the topic\'s max.message.bytes. The smallest refused batch had 78 bytes, but one of 180 bytes was accepted after the first refusal.',
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'newer records under the same sequence numbers are no split',
    trigger: [on(1, tooLarge, part(1, 0, 4, 0, NOW + 1), part(2, 4, 4, 0, NOW + 2))],
    script:
      'problem: Produce to topic "orders" failed once with MESSAGE_TOO_LARGE | Produce from client "writer" for topic "orders" failed once with MESSAGE_TOO_LARGE. The cluster refused 8 records. A batch is larger than the topic\'s max.message.bytes. The smallest refused batch had 197 bytes, and the largest accepted one had 129 bytes. Smaller batches were accepted, but that does not show that the limit was raised.',
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'without idempotence a split shows by its timestamps',
    trigger: [on(1, dated(0, 8, 0, 7, MESSAGE_TOO_LARGE), dated(1, 4, 0, 3), dated(2, 4, 4, 7))],
    script:
      'notice: Client "writer" had to split 1 batch after MESSAGE_TOO_LARGE | After MESSAGE_TOO_LARGE, client "writer" split 1 batch for topic "orders" and sent all the records again. A batch is larger than the topic\'s max.message.bytes. The smallest refused batch had 197 bytes, and the largest accepted one had 129 bytes.',
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'without idempotence, records of one millisecond prove no split',
    trigger: [on(1, dated(0, 8, 0, 0, MESSAGE_TOO_LARGE), dated(1, 4, 0, 0), dated(2, 4, 0, 0))],
    script:
      'problem: Produce to topic "orders" failed once with MESSAGE_TOO_LARGE | Produce from client "writer" for topic "orders" failed once with MESSAGE_TOO_LARGE. The cluster refused 8 records. A batch is larger than the topic\'s max.message.bytes. The smallest refused batch had 197 bytes, and the largest accepted one had 129 bytes. Smaller batches were accepted, but that does not show that the limit was raised.',
    nearMiss: accepted,
  },
  {
    code: 'records-duplicated',
    about: 'the retry is acknowledged before the original; not with idempotence',
    trigger: retried({ takes: 3.5 }),
    script:
      'problem: Topic "orders" received 2 duplicate records | Client "writer" wrote 2 records twice to topic "orders". The producer is not idempotent, and sent 1 batch again after 3 s. In partition 0, the batch and its duplicate begin at offsets 5 and 7.',
    nearMiss: retried({ takes: 3.5 }, { producerId: 7, sequence: 0 }),
  },
  {
    code: 'records-duplicated',
    about: 'the wait is that of the first of several batches',
    trigger: [
      ...retried({ takes: 3.5 }),
      on(3, write(10, 3, {}, { baseOffset: 9 }, { takes: 9 })),
      on(4, write(18, 3, {}, { baseOffset: 12 })),
    ],
    script: /sent 2 batches again, the first after 3 s\./,
    also: ['answers-slow'],
    nearMiss: accepted,
  },
  {
    code: 'records-duplicated',
    about: 'a late response; not the replay of a batch that was acknowledged in time',
    trigger: retried({ takes: 0.51 }),
    script: /^problem/,
    nearMiss: retried({ takes: 0.49 }),
  },
  {
    code: 'records-duplicated',
    about: 'a batch that timed out may be in the log, a refused one is not',
    trigger: [on(1, write(0, 2, {}, { errorCode: REQUEST_TIMED_OUT, baseOffset: -1 }), write(1, 2, {}))],
    script: /^notice: .* \| Client "writer" may have written 2 records twice .* after REQUEST_TIMED_OUT/,
    also: ['records-refused'],
    nearMiss: [on(1, write(0, 2, {}, { errorCode: NOT_LEADER_OR_FOLLOWER, baseOffset: -1 }), write(1, 2, {}))],
  },
  {
    code: 'timestamps-skewed',
    about: 'seconds, and retention follows; not records without a timestamp',
    trigger: [on(1, write(0, 5, { timestamp: NOW / 1000 }), write(9, 1, { timestamp: NOW / 1000 }, { baseOffset: 5, logStartOffset: 5 }))],
    script:
      /^problem: .* \| Client "writer" wrote 6 records to topic "orders" .*1700000000, which is in 1970.*log start offset.* Probably the timestamps are in seconds/,
    nearMiss: [on(1, write(0, 5, { timestamp: -1 }))],
  },
  {
    code: 'timestamps-skewed',
    about: 'over a day old',
    trigger: [on(1, write(0, 5, { timestamp: NOW - DAY - 1000 }))],
    script: /^notice: .* 24 h before the capture's clock\.$/,
    nearMiss: [on(1, write(0, 5, { timestamp: NOW - DAY + 1000 }))],
  },
  {
    code: 'timestamps-skewed',
    about: 'over an hour ahead',
    trigger: [on(1, write(0, 5, { timestamp: NOW + 3_601_000 }))],
    script: /^notice: .* 60 min after the capture's clock\.$/,
    nearMiss: [on(1, write(0, 5, { timestamp: NOW + 3_599_000 }))],
  },
  { ...stopped, about: 'silent for longer than a request timeout', nearMiss: failsAfter(EVERY_TWO, 49) },
  { ...stopped, about: 'not within five of its own pauses', nearMiss: failsAfter([5, 11.5, 18], 51) },
  {
    ...stopped,
    about: 'of two hosts, the shorter silence counts',
    trigger: [
      ...failsAfter(EVERY_TWO, 70),
      {
        client: '10.0.0.8:1',
        script: [...[18, 20, 22, 24, 26, 28].map((at) => write(at, 1, {})), write(30, 1, {}, { errorCode: INVALID_RECORD })],
      },
    ],
    script: /no Produce request there in its last 40 s\./,
    nearMiss: accepted,
  },
  { ...stopped, about: 'not a short job', nearMiss: failsAfter([9, 10, 12, 14, 16, 18], 51) },
  { ...stopped, about: 'not after a retriable error', nearMiss: failsAfter(EVERY_TWO, 51, REQUEST_TIMED_OUT) },
  {
    ...stopped,
    about: 'not where it restarted with another client id',
    nearMiss: [...stopped.trigger, on(3, write(25, 1, {}, {}, { clientId: 'writer-2' }))],
  },
];
