import { consumerConnection, reads, writes } from '../../../helpers/consumer-lab.ts';
import { epoch, join, listOffsets, offsetFetch } from '../../../helpers/group-lab.ts';
import { readShareState, shareFetch, shareJoin, worker } from '../../../helpers/share-lab.ts';
import type { Scene } from '../scene.ts';
import { configured, otherClient } from './share-group-lab.ts';

const before = otherClient('writer', writes(0.5, 0));
const joins = (memberEpoch: number) => otherClient('worker-1', shareJoin(1, memberEpoch));
const beginsAt = (offset: number) => worker(1, shareFetch(2), shareFetch(5, { acquires: { from: offset, to: offset, deliveryCount: 1 } }));
const reset = (value: string) => configured('share.auto.offset.reset', value);
const startsAtEnd = [
  join(0, 1),
  offsetFetch(1, -1),
  listOffsets(2, { timestamp: -1, offset: 50 }),
  reads(3, { offset: 50, count: 0, highWatermark: 50 }),
];

export const scenes: readonly Scene[] = [
  {
    code: 'began-at-end',
    about: 'a member goes to the end, and does not just ask for it',
    trigger: [
      consumerConnection(
        join(0, 1),
        offsetFetch(1, -1),
        listOffsets(2, { timestamp: -1, offset: 50 }),
        reads(3, { offset: 50, count: 0, highWatermark: 50 }),
      ),
    ],
    expected:
      'notice: Group "billing" skipped the existing records of topic "orders" | Client "reader" of group "billing" had no committed offset in partition 0 of topic "orders". Reading began at the log end, so the earlier records were skipped. Probably the consumer has auto.offset.reset=latest.',
    nearMiss: [
      consumerConnection(
        join(0, 1),
        offsetFetch(1, -1),
        listOffsets(2, { timestamp: -1, offset: 50 }),
        reads(3, { offset: 0, count: 50, highWatermark: 50 }),
        reads(4, { offset: 50, count: 0, highWatermark: 50 }),
      ),
    ],
  },
  {
    code: 'began-at-end',
    about: 'KIP-848; an empty log has nothing to skip',
    trigger: [
      consumerConnection(
        epoch(0, { from: 0, to: 1 }),
        offsetFetch(1, -1),
        listOffsets(2, { timestamp: -1, offset: 50 }),
        reads(3, { offset: 50, count: 0, highWatermark: 50 }),
      ),
    ],
    expected: /began at the log end/,
    nearMiss: [
      consumerConnection(
        epoch(0, { from: 0, to: 1 }),
        offsetFetch(1, -1),
        listOffsets(2, { timestamp: -1, offset: 50 }),
        reads(3, { offset: 50, count: 0, highWatermark: 50, logStartOffset: 50 }),
      ),
    ],
  },
  {
    code: 'began-at-end',
    about: 'a new share group; not an old one that has caught up',
    trigger: [before, reset('latest'), joins(2), beginsAt(10)],
    expected:
      'notice: Share group "workers" skipped the existing records of topic "orders" | Share group "workers" was new in partition 0 of topic "orders". It began at offset 10, the log end, and so skipped up to 10 earlier records. Its share.auto.offset.reset is latest.',
    nearMiss: [before, reset('latest'), joins(5), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'a share group that gets nothing; not one that begins at the earliest offset',
    trigger: [before, joins(2), worker(1, shareFetch(2), shareFetch(5))],
    expected:
      /was not seen to read the earlier records .* Probably its share.auto.offset.reset, which the capture lacks, has the default value latest/,
    nearMiss: [before, joins(2), beginsAt(0)],
  },
  {
    code: 'began-at-end',
    about: "the share coordinator's state; not with a stored start offset",
    trigger: [otherClient('leader', readShareState(1, -1)), beginsAt(10)],
    expected: /^notice: Share group "workers" began at the end of topic "orders" .* It began at offset 10/,
    nearMiss: [otherClient('leader', readShareState(1, 10)), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'a share group waits for its first record; not one that reads from the start of a log whose oldest records are deleted',
    trigger: [joins(2), beginsAt(10)],
    expected: /Its members in the capture began at the log end/,
    nearMiss: [joins(2), worker(1, shareFetch(2), shareFetch(2.5, { acquires: { from: 10, to: 19, deliveryCount: 1 } }))],
  },
  {
    code: 'began-at-end',
    about: 'a share group; not where other members may have got the earlier records',
    trigger: [before, joins(2), beginsAt(10)],
    expected: /up to 10 earlier records/,
    nearMiss: [before, reset('earliest'), joins(2), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'not a consumer that goes back to the earlier records',
    trigger: [consumerConnection(startsAtEnd, reads(4, { offset: 50, count: 5, highWatermark: 55 }))],
    expected: /so the earlier records were skipped/,
    nearMiss: [
      consumerConnection(
        startsAtEnd,
        reads(4, { offset: 0, count: 50, highWatermark: 50 }),
        reads(5, { offset: 50, count: 0, highWatermark: 50 }),
      ),
    ],
  },
];
