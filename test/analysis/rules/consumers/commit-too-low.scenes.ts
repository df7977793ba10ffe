import { commits, consumerConnection, endAt, everySecond, reads } from '../../../helpers/consumer-lab.ts';
import { connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { batch, commit, fetchExchange } from '../../../helpers/traffic-lab.ts';
import type { Scene } from '../scene.ts';

/** A consumer that fetches ten records every 6 s. After each poll it commits an offset that is `short(poll)` below the log end offset. */
const committing = (polls: number, short: (poll: number) => number) => [
  consumerConnection(
    everySecond(polls, (n) => [
      reads(6 * n, { offset: 10 * n, count: 10, highWatermark: endAt(n) }),
      commits(6 * n + 0.5, endAt(n) - short(n)),
    ]),
    reads(6 * polls, { offset: 10 * polls, count: 0, highWatermark: 10 * polls }),
  ),
];

/** A consumer that gets one record at each of these times, and at once commits the offset of that record. */
const committingFetchedOffsets = (times: readonly number[]) => [
  consumerConnection(times.flatMap((at, n) => [reads(at, { offset: n, count: 1, highWatermark: n + 1 }), commits(at + 0.1, n)])),
];

const inThreePartitions = <Fields>(fields: Fields) => ({ 'orders-0': fields, 'orders-1': fields, 'orders-2': fields });

/** Each connection gets offset 9 of three partitions, and twice commits 9, as a consumer does until it has processed that record. */
const startingAtLastRecords = (connections: number) =>
  range(connections).map((n) =>
    connectionOnPort(
      'reader',
      n,
      fetchExchange(
        9 * n,
        inThreePartitions({ fetchOffset: 9 }),
        inThreePartitions({ highWatermark: 10, records: [batch(1, { offset: 9 })] }),
      ),
      [1, 6].map((second) => commit(9 * n + second, 'billing', inThreePartitions({ committedOffset: 9 }))),
    ),
  );

export const scenes: readonly Scene[] = [
  {
    code: 'commit-too-low',
    about: 'three commits that stand, not two',
    trigger: committing(4, () => 1),
    expected:
      /^notice: .* \| Client "reader" of group "billing" .* up to offset 39 and committed 39, not 40\. Probably the client commits .* one too low/,
    nearMiss: committing(3, () => 1),
  },
  {
    code: 'commit-too-low',
    about: 'not a consumer that once caught up',
    trigger: committing(6, () => 1),
    expected: /one too low/,
    nearMiss: committing(6, (n) => (n === 2 ? 0 : 1)),
  },
  {
    code: 'commit-too-low',
    about: 'a consumer that waits for records, not one that prefetches a record while it takes 10 s for the previous one',
    trigger: committingFetchedOffsets([0, 1, 11, 12, 22, 23, 33, 34]),
    expected: /up to offset 7 and committed 7, not 8/,
    nearMiss: committingFetchedOffsets(range(8).map((n) => 10 * n)),
  },
  {
    code: 'commit-too-low',
    about: 'each start gets the last record again; not where that offset is a marker',
    trigger: range(3).map((n) =>
      connectionOnPort('reader', n, reads(9 * n, { offset: 9, count: 1, highWatermark: 10 }), commits(9 * n + 1, 9)),
    ),
    expected: /fetched the last record again at the start of 3 connections\./,
    nearMiss: range(3).map((n) =>
      connectionOnPort(
        'reader',
        n,
        reads(9 * n, { offset: 9, highWatermark: 10, records: [batch(1, { offset: 9, attributes: 0x30 })] }),
        commits(9 * n + 1, 9),
      ),
    ),
  },
  {
    code: 'commit-too-low',
    about: 'records that a second connection gets too, not new ones that are still being processed',
    trigger: startingAtLastRecords(2),
    expected: /again at the start of 2 connections/,
    nearMiss: startingAtLastRecords(1),
  },
];
