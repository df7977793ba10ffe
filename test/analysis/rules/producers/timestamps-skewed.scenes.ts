import { batch, fetchExchange, produce } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';
import { NOW, onPort, writeBatch } from './producer-lab.ts';

const DAY = 86_400_000;
const LOG_APPEND_TIME = 0x08;

const unacknowledgedInSeconds = onPort(1, writeBatch(0, 5, { timestamp: NOW / 1000 }, {}, { acks: 0 }));
const writeToOtherPartition = (logAppendTimeMs: number) =>
  onPort(2, produce(1, { 'orders-1': { records: [batch(1, { timestamp: NOW })], logAppendTimeMs } }));
const readWithAttributes = (attributes: number) =>
  onPort(
    3,
    fetchExchange(
      2,
      { 'orders-0': { fetchOffset: 0 } },
      { 'orders-0': { records: [batch(5, { timestamp: NOW, attributes })], highWatermark: 5 } },
    ),
  );

export const scenes: readonly Scene[] = [
  {
    code: 'timestamps-skewed',
    about: 'seconds, and retention follows; not records without a timestamp',
    trigger: [
      onPort(
        1,
        writeBatch(0, 5, { timestamp: NOW / 1000 }),
        writeBatch(9, 1, { timestamp: NOW / 1000 }, { baseOffset: 5, logStartOffset: 5 }),
      ),
    ],
    expected:
      /^problem: .* \| Client "writer" wrote 6 records to topic "orders" .*1700000000, which is in 1970.*log start offset.* Probably the timestamps are in seconds/,
    nearMiss: [onPort(1, writeBatch(0, 5, { timestamp: -1 }))],
  },
  {
    code: 'timestamps-skewed',
    about: 'seconds; not if the broker replaces them with LogAppendTime',
    trigger: [onPort(1, writeBatch(0, 5, { timestamp: NOW / 1000 }, { logAppendTimeMs: -1 }))],
    expected: /which is in 1970/,
    nearMiss: [
      onPort(
        1,
        writeBatch(0, 5, { timestamp: NOW / 1000 }, { logAppendTimeMs: NOW }),
        writeBatch(9, 1, { timestamp: NOW / 1000 }, { logAppendTimeMs: NOW + 9000, baseOffset: 5, logStartOffset: 5 }),
      ),
    ],
  },
  {
    code: 'timestamps-skewed',
    about: "seconds with acks=0; not if another producer's response shows LogAppendTime",
    trigger: [unacknowledgedInSeconds, writeToOtherPartition(-1)],
    expected: /which is in 1970/,
    nearMiss: [unacknowledgedInSeconds, writeToOtherPartition(NOW + 1000)],
  },
  {
    code: 'timestamps-skewed',
    about: 'seconds with acks=0 while responses show both timestamp types; not if a Fetch response shows only LogAppendTime',
    trigger: [unacknowledgedInSeconds, writeToOtherPartition(-1), readWithAttributes(LOG_APPEND_TIME)],
    expected: /which is in 1970/,
    nearMiss: [unacknowledgedInSeconds, readWithAttributes(LOG_APPEND_TIME)],
  },
  {
    code: 'timestamps-skewed',
    about: 'over a day old',
    trigger: [onPort(1, writeBatch(0, 5, { timestamp: NOW - DAY - 1000 }))],
    expected: /^notice: .* 24 h before the capture's clock\.$/,
    nearMiss: [onPort(1, writeBatch(0, 5, { timestamp: NOW - DAY + 1000 }))],
  },
  {
    code: 'timestamps-skewed',
    about: 'over an hour ahead',
    trigger: [onPort(1, writeBatch(0, 5, { timestamp: NOW + 3_601_000 }))],
    expected: /^notice: .* 60 min after the capture's clock\.$/,
    nearMiss: [onPort(1, writeBatch(0, 5, { timestamp: NOW + 3_599_000 }))],
  },
];
