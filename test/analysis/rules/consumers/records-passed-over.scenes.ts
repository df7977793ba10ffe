import { consumerConnection, outOfRange, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, listOffsets } from '../../../helpers/group-lab.ts';
import { batch, fetchExchange } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'records-passed-over',
    about: 'records were deleted before a consumer read them; a follower sees to that itself',
    trigger: [consumerConnection(outOfRange(2, 100), reads(3, { offset: 5000, count: 1, highWatermark: 6000, logStartOffset: 5000 }))],
    expected:
      /^problem: Client "reader".* up to 4,900 records.* deleted before.* OFFSET_OUT_OF_RANGE in partition 0 of topic "orders".* log start offset/,
    nearMiss: [consumerConnection(changed(outOfRange(2, 100), { replicaId: 2 }))],
  },
  {
    code: 'records-passed-over',
    about: 'a reset to the end on a new connection; not a replica that was behind',
    trigger: [
      consumerConnection(outOfRange(2, 10)),
      connectionOnPort('reader', 1, reads(3, { offset: 1000, count: 0, highWatermark: 1000, logStartOffset: 20 })),
    ],
    expected: /990 records.* 10 of.* deleted.* 980.* still in the log/,
    nearMiss: [consumerConnection(outOfRange(2, 10), reads(3, { offset: 10, count: 1, highWatermark: 1000 }))],
  },
  {
    code: 'records-passed-over',
    about: 'a recreated topic; not a seek',
    trigger: [consumerConnection(outOfRange(2, 100), reads(3, { offset: 0, count: 1, highWatermark: 1 }))],
    expected: /Offset 100 was beyond the log end.* went back to offset 0\.$/,
    nearMiss: [
      consumerConnection(reads(2, { offset: 100, count: 1, highWatermark: 101 }), reads(3, { offset: 0, count: 1, highWatermark: 101 })),
    ],
  },
  {
    code: 'records-passed-over',
    about: 'beside 20 kB of records, and the capture ends before the reset',
    trigger: [
      consumerConnection(
        fetchExchange(
          1,
          {},
          { 'orders-1': { records: [batch(20, { valueBytes: 1000 })] }, 'orders-0': { errorCode: errorCodeOf('OFFSET_OUT_OF_RANGE') } },
        ),
      ),
    ],
    expected: /^problem: Client "reader".* out-of-range.* does not show.* partition 0 of topic "orders"/,
    nearMiss: [consumerConnection(reads(1, { offset: 9, count: 1, highWatermark: 1000 }), outOfRange(2, 10))],
  },
  {
    code: 'records-passed-over',
    about: 'an offset beyond the end, without a reset',
    trigger: [consumerConnection(listOffsets(1, { timestamp: -1, offset: 125 }), outOfRange(2, 126))],
    expected: /Offset 126 is beyond.* 125.* no reset/,
    nearMiss: [consumerConnection(reads(1, { offset: 124, count: 1, highWatermark: 125 }), outOfRange(2, 125))],
  },
];
