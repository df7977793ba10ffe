import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { describeConfigs, type ScriptedExchange } from '../../../helpers/lab.ts';
import { batch, produce } from '../../../helpers/traffic-lab.ts';
import { eachSecond, ops, ordersConfig, shop, TOO_FEW_REPLICAS, write } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';
import { accepted, idempotentWrite, NOW, onPort } from './producer-lab.ts';

const NOT_LEADER = 6;
const closedAfter = (...sizes: number[]) =>
  connectionFrom(
    'shop',
    [
      ordersMetadata(0),
      ...sizes.map((valueBytes, at) => produce(at + 1, { 'orders-0': { records: [batch(1, { valueBytes })] } }, { acks: 0 })),
    ],
    { closedBy: 'server' },
  );
const fireAndForget = produce(2, { 'orders-0': { records: [batch(1)] } }, { acks: 0 });
const MESSAGE_TOO_LARGE = 10;
const tooLarge = idempotentWrite(0, { sequence: 0, records: 8, errorCode: MESSAGE_TOO_LARGE });

interface DatedBatch {
  readonly records: number;
  readonly first: number;
  readonly last: number;
  readonly errorCode?: number;
}

/**
 * A Produce exchange with one batch that has no sequence numbers. `first` and `last` are the batch's base and maximum timestamps, in
 * milliseconds after the start of the capture.
 */
function dated(at: number, { records, first, last, errorCode = 0 }: DatedBatch): ScriptedExchange {
  const bytes = batch(records, { timestamp: NOW + first });
  bytes.writeBigInt64BE(BigInt(NOW + last), 35);
  return produce(at, { 'orders-0': { records: [bytes], errorCode } });
}

const HOUR = 3_600_000;

/** A Produce that is refused for a timestamp `age` milliseconds old. The broker allows a day before its clock, and an hour after it. */
function refusedTimestamp(age: number, brokerTime = NOW + 1000) {
  const range = `[${brokerTime - 24 * HOUR}, ${brokerTime + HOUR}]`;
  const errorMessage = `Timestamp ${NOW - age} of message with offset 0 is out of range. The timestamp should be within ${range}`;
  return shop(produce(1, { 'orders-0': { records: [batch(1)], errorCode: errorCodeOf('INVALID_TIMESTAMP'), errorMessage } }));
}

export const scenes: readonly Scene[] = [
  {
    code: 'records-refused',
    about: 'the timestamp limit of a broker before 3.6',
    trigger: [
      ops(describeConfigs(0, 'topic:orders', [{ key: 'message.timestamp.difference.max.ms', value: String(HOUR), source: 1 }])),
      shop(write(1, errorCodeOf('INVALID_TIMESTAMP'))),
    ],
    expected: /message\.timestamp\.difference\.max\.ms was 3600000 \(1 hour, /,
    nearMiss: [shop(write(1))],
  },
  {
    code: 'records-refused',
    about: "the epoch times in the broker's message, for an old record",
    trigger: [refusedTimestamp(65 * HOUR)],
    expected: /timestamp was 2\.7 d old.* limit is 1 d/,
    nearMiss: [shop(write(1))],
  },
  {
    code: 'records-refused',
    about: "the epoch times in the broker's message, for a record in the future",
    trigger: [refusedTimestamp(-3 * HOUR)],
    expected: /timestamp was 3 h in the future.* limit is 1 h/,
    nearMiss: [shop(write(1))],
  },
  {
    code: 'records-refused',
    about: "no age of a record if the broker's clock is far from the capture's",
    trigger: [refusedTimestamp(0, NOW + 48 * HOUR)],
    expected: /^(?!.*the limit is).* should be within \[\d+, \d+\]/,
    nearMiss: [shop(write(1))],
  },
  {
    code: 'records-refused',
    about: 'too few replicas, unlike a leader that moved',
    trigger: [shop(write(1, TOO_FEW_REPLICAS))],
    expected: /^problem:.* "orders" failed once with NOT_ENOUGH_REPLICAS(?!.*succeeded).* min.insync.replicas.* "shop"/,
    nearMiss: [shop(write(1, NOT_LEADER))],
  },
  {
    code: 'records-refused',
    about: 'a retry that succeeds is no problem',
    trigger: [shop(write(1, TOO_FEW_REPLICAS), write(2))],
    expected: /^notice:.* "orders" failed once with NOT_ENOUGH_REPLICAS.* "shop".* succeeded 1 s later/,
    nearMiss: [shop(write(2))],
  },
  {
    code: 'records-refused',
    about: 'retries that go on failing, unlike many that each succeed',
    trigger: [shop(...eachSecond(20, (at) => write(at, NOT_LEADER)))],
    expected: /^problem:.* "orders" failed 20 times with NOT_LEADER_OR_FOLLOWER.* "shop".* 19 s/,
    nearMiss: [shop(...eachSecond(40, (at) => write(at, at % 2 === 0 ? 0 : NOT_LEADER)))],
  },
  {
    code: 'records-refused',
    about: 'acks=0, by closing',
    trigger: [connectionFrom('shop', [ordersMetadata(1), fireAndForget], { closedBy: 'server' })],
    expected: /^problem: Broker 1 closed 1 connection.* acks=0.* "shop".* "orders".* Probably the records were refused/,
    nearMiss: [connectionFrom('shop', [ordersMetadata(1), fireAndForget], { closedBy: 'server', closedAt: 600 })],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with a batch that is far larger than the others',
    trigger: [closedAfter(10, 10, 5000)],
    expected: /while 2 other Produce requests had at most .* Probably the batches were refused for exceeding the topic's max.message.bytes/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with a large batch that is within the limit of the topic',
    trigger: [ops(ordersConfig('max.message.bytes', '10000')), closedAfter(10, 10, 5000)],
    expected: /2 other Produce requests had at most.* Probably the records were refused/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'records-refused',
    about: 'acks=0, with batches of one size',
    trigger: [closedAfter(5000, 5000, 5000)],
    expected: /^(?!.*at most).* 1 connection.* Probably the records were refused/,
    nearMiss: [connectionFrom('shop', [fireAndForget])],
  },
  {
    code: 'records-refused',
    about: 'a batch that was split twice and accepted is no loss',
    trigger: [
      onPort(
        1,
        tooLarge,
        idempotentWrite(1, { sequence: 0, records: 4, errorCode: MESSAGE_TOO_LARGE }),
        idempotentWrite(2, { sequence: 0, records: 2 }),
        idempotentWrite(3, { sequence: 2, records: 2 }),
        idempotentWrite(4, { sequence: 4, records: 4 }),
      ),
    ],
    expected:
      /^notice: Client "writer".* split 2 batches after MESSAGE_TOO_LARGE.* 129 bytes.* accepted after.* all the records again.* "orders"/,
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'of a split batch, only the record that is too large by itself is lost',
    trigger: [
      onPort(
        1,
        tooLarge,
        idempotentWrite(1, { sequence: 0, records: 7 }),
        idempotentWrite(2, { sequence: 7, records: 1, errorCode: MESSAGE_TOO_LARGE }),
      ),
    ],
    expected:
      /^problem:.* "orders" failed twice with MESSAGE_TOO_LARGE.* 78 bytes.* 180 bytes was accepted after.* "writer".* refused 1 record/,
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'newer records under the same sequence numbers are no split',
    trigger: [
      onPort(
        1,
        tooLarge,
        idempotentWrite(1, { sequence: 0, records: 4, timestamp: NOW + 1 }),
        idempotentWrite(2, { sequence: 4, records: 4, timestamp: NOW + 2 }),
      ),
    ],
    expected:
      /^problem:.* "orders" failed once with MESSAGE_TOO_LARGE.* 197 bytes.* 129 bytes.* "writer".* refused 8 records.* Smaller batches/,
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'without idempotence a split shows by its timestamps',
    trigger: [
      onPort(
        1,
        dated(0, { records: 8, first: 0, last: 7, errorCode: MESSAGE_TOO_LARGE }),
        dated(1, { records: 4, first: 0, last: 3 }),
        dated(2, { records: 4, first: 4, last: 7 }),
      ),
    ],
    expected: /^notice: Client "writer".* split 1 batch after MESSAGE_TOO_LARGE.* 197 bytes.* 129 bytes.* all the records again.* "orders"/,
    nearMiss: accepted,
  },
  {
    code: 'records-refused',
    about: 'without idempotence, records of one millisecond prove no split',
    trigger: [
      onPort(
        1,
        dated(0, { records: 8, first: 0, last: 0, errorCode: MESSAGE_TOO_LARGE }),
        dated(1, { records: 4, first: 0, last: 0 }),
        dated(2, { records: 4, first: 0, last: 0 }),
      ),
    ],
    expected:
      /^problem:.* "orders" failed once with MESSAGE_TOO_LARGE.* 197 bytes.* 129 bytes.* "writer".* refused 8 records.* Smaller batches/,
    nearMiss: accepted,
  },
];
