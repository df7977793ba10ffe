import { consumerConnection, reads, writes } from '../consumer-lab.ts';
import { connectionOnPort, join, listOffsets, offsetFetch, range } from '../group-lab.ts';
import { describe, type ScriptedExchange } from '../lab.ts';
import {
  ACCEPT,
  archive,
  describeShareOffsets,
  INVALID_RECORD_STATE,
  REJECT,
  RELEASE,
  RENEW,
  readShareState,
  shareAcknowledge,
  shareFetch,
  shareJoin,
  withEpoch,
  worker,
} from '../share-lab.ts';
import { topicNames } from '../traffic-lab.ts';
import type { Scene } from './scene.ts';

const other = (clientId: string, ...script: ScriptedExchange[]) => connectionOnPort(clientId, 10 + clientId.length, script);
const configured = (key: string, value: string) => other('ops', describe(0, 'group:workers', [{ key, value, source: 8 }]));
const limit = (value: number) => configured('share.delivery.count.limit', String(value));

/** Offset 7 is delivered once a second, and released. The last delivery gets the acknowledgement `last`. */
const failing = (deliveries: number, last = RELEASE) => [
  ...range(deliveries).map((n) => shareFetch(n + 1, { ...(n > 0 && { acknowledges: [7, 7, RELEASE] }), acquires: [7, 7, n + 1] })),
  shareAcknowledge(deliveries + 1, { acknowledges: [7, 7, last] }),
];

/** Offset 7 goes to one member after another, and each closes its connection. `lastClosedBy` closes the last one. */
const crashing = (deliveries: number, lastClosedBy: 'client' | 'server' = 'client') =>
  range(deliveries).map((n) => ({
    ...worker(n + 1, shareFetch(n + 1, { acquires: [7, 7, n + 1] })),
    closedBy: n + 1 < deliveries ? ('client' as const) : lastClosedBy,
  }));
const refusedRenewal = shareAcknowledge(5, { acknowledges: [0, 9, RENEW], acknowledgeErrorCode: INVALID_RECORD_STATE });

const acquires = shareFetch(1, { acquires: [0, 9, 1] });
const takesOver = (at: number, deliveryCount = 2) => worker(2, shareFetch(at, { acquires: [0, 9, deliveryCount] }));
const expired = [worker(1, acquires), takesOver(16.5)];
const expiryNearMisses = {
  'not a release': [worker(1, acquires, shareAcknowledge(2, { acknowledges: [0, 9, RELEASE] })), takesOver(16.5)],
  'not a redelivery before the lock ends': [worker(1, acquires), takesOver(10)],
  'not a renewed lock': [worker(1, acquires, shareAcknowledge(10, { acknowledges: [0, 9, RENEW] })), takesOver(16.5)],
  'not a closed session': [worker(1, acquires, withEpoch(-1, shareAcknowledge(2))), takesOver(30)],
  'not a closed connection': [{ ...worker(1, acquires), closedBy: 'client' as const }, takesOver(30)],
  'not where the capture lacks a request': [worker(1, acquires, withEpoch(2, shareFetch(3))), takesOver(30)],
  'not a new leader, which keeps the delivery count': [worker(1, acquires), takesOver(30, 1)],
};

const reports = (from: number, to: number) =>
  other('ops', topicNames(0, 'orders'), describeShareOffsets(1, 0, from), describeShareOffsets(41, 9, to));

const before = other('writer', writes(0.5, 0));
const joins = (memberEpoch: number) => other('worker-1', shareJoin(1, memberEpoch));
const beginsAt = (offset: number) => worker(1, shareFetch(2), shareFetch(5, { acquires: [offset, offset, 1] }));
const reset = (value: string) => configured('share.auto.offset.reset', value);
const startsAtEnd = [join(0, 1), offsetFetch(1, -1), listOffsets(2, -1, 50), reads(3, 50, 0, 50)];

export const shareScenes: readonly Scene[] = [
  {
    code: 'delivery-limit-reached',
    about: "the group's limit; not a record that is accepted on its last delivery",
    trigger: [limit(3), worker(1, failing(3))],
    script:
      'problem: 1 record of topic "orders" reached the delivery limit of share group "workers" | In topic "orders", offset 7 of partition 0 was delivered 3 times to share group "workers". On the last delivery, client "worker-1" released it. That is the delivery limit (share.delivery.count.limit), so the group will not get the record again.',
    nearMiss: [limit(3), worker(1, failing(3, ACCEPT))],
  },
  {
    code: 'delivery-limit-reached',
    about: 'the default limit; not where the group has a higher one',
    trigger: [worker(1, failing(5), shareFetch(10))],
    script:
      /reached the default delivery limit .* That is the default delivery limit, and the capture shows no further delivery\. The capture lacks the group's own/,
    nearMiss: [limit(6), worker(1, failing(5), shareFetch(10))],
  },
  {
    code: 'delivery-limit-reached',
    about: 'the default limit; not at the end of the capture',
    trigger: [worker(1, failing(5), shareFetch(10))],
    script: /delivered 5 times/,
    nearMiss: [worker(1, failing(5))],
  },
  {
    code: 'delivery-limit-reached',
    about: 'the default limit; not where another record was delivered more often',
    trigger: [worker(1, failing(5), shareFetch(10, { acquires: [8, 8, 4] }))],
    script: /offset 7 of partition 0 was/,
    nearMiss: [worker(1, failing(5), shareFetch(10, { acquires: [8, 8, 6] }))],
  },
  {
    code: 'delivery-limit-reached',
    about: 'the leader archives a released record; not a rejected one',
    trigger: [
      worker(1, failing(2).with(2, { ...shareAcknowledge(3, { acknowledges: [7, 7, RELEASE] }), takes: 0.2 })),
      other('leader', archive(3.1, 7, 2)),
    ],
    script: /delivered twice .* will not get the record again/,
    nearMiss: [
      worker(1, failing(2).with(2, { ...shareAcknowledge(3, { acknowledges: [7, 7, REJECT] }), takes: 0.2 })),
      other('leader', archive(3.1, 7, 2)),
    ],
  },
  {
    code: 'delivery-limit-reached',
    about: 'the last lock expires; not while it lasts',
    trigger: [limit(2), worker(1, acquires, shareFetch(17, { acquires: [0, 9, 2] }), shareFetch(33))],
    script: /^notice: 10 records .* offsets 0-9 of partition 0 were delivered twice .* the lock of client "worker-1" expired/,
    also: ['lock-expired'],
    nearMiss: [limit(2), worker(1, acquires, shareFetch(17, { acquires: [0, 9, 2] }), shareFetch(30))],
  },
  {
    code: 'delivery-limit-reached',
    about: 'each member closes its connection; not a broker that closes it, and may forget the delivery',
    trigger: [limit(3), ...crashing(3)],
    script: /delivered 3 times .* client "worker-3" ended its share session without acknowledging it\. That is the delivery limit/,
    nearMiss: [limit(3), ...crashing(3, 'server')],
  },
  {
    code: 'delivery-limit-reached',
    about: 'five members close their connections; not unless another one fetches afterwards',
    trigger: [...crashing(5), worker(6, shareFetch(10))],
    script: /reached the default delivery limit .* delivered 5 times/,
    nearMiss: crashing(5),
  },
  {
    code: 'lock-expired',
    about: 'a renewal is refused; not if the member then acknowledges in time',
    trigger: [worker(1, acquires, refusedRenewal), takesOver(16.5)],
    script: /The broker had refused to renew it\. Probably share.renew.acknowledge.enable is false for the group\.$/,
    also: ['request-refused'],
    nearMiss: [worker(1, acquires, refusedRenewal, shareAcknowledge(6, { acknowledges: [0, 9, RELEASE] })), takesOver(16.5)],
  },
  {
    code: 'lock-expired',
    about: "a renewal is refused because of the group's config; not one that is granted",
    trigger: [configured('share.renew.acknowledge.enable', 'false'), worker(1, acquires, refusedRenewal), takesOver(16.5)],
    script: /refused to renew it, because share.renew.acknowledge.enable is false for the group\.$/,
    also: ['request-refused'],
    nearMiss: expiryNearMisses['not a renewed lock'],
  },
  {
    code: 'lock-expired',
    about: 'the same records expire twice, so their number is an upper bound',
    trigger: [worker(1, acquires, shareFetch(17, { acquires: [0, 9, 2] }), shareFetch(33, { acquires: [0, 9, 3] }))],
    script: /did not acknowledge up to 20 records/,
    nearMiss: [worker(1, acquires)],
  },
  ...Object.entries(expiryNearMisses).map(([about, nearMiss]) => ({
    code: 'lock-expired' as const,
    about: `another member gets the records; ${about}`,
    trigger: expired,
    script:
      'problem: Locks of share group "workers" on topic "orders" expired | Client "worker-1" of share group "workers" did not acknowledge 10 records of topic "orders" before the lock expired. The broker delivered 10 of them again. The first lock to expire was on offsets 0-9 of partition 0, and lasted 15 s (share.record.lock.duration.ms).',
    nearMiss,
  })),
  {
    code: 'lock-expired',
    about: 'a late acknowledgement of the rest is refused; not an early one',
    trigger: [
      worker(
        1,
        acquires,
        shareAcknowledge(2, { acknowledges: [2, 5, ACCEPT] }),
        shareAcknowledge(20, { acknowledges: [6, 9, ACCEPT], acknowledgeErrorCode: INVALID_RECORD_STATE }),
        shareFetch(21, { acquires: [0, 1, 2] }),
        shareFetch(22, { acquires: [6, 9, 2] }),
      ),
    ],
    script: /not acknowledge 6 records .* delivered 6 of them again\. It refused the late acknowledgement of 4 records\./,
    also: ['request-refused'],
    nearMiss: [worker(1, acquires, shareAcknowledge(5, { acknowledges: [0, 9, ACCEPT], acknowledgeErrorCode: INVALID_RECORD_STATE }))],
  },
  {
    code: 'lag-growing',
    about: 'the lag that a broker reports for a share group; not a small change of a large lag',
    trigger: [reports(270, 530)],
    script:
      'notice: The lag of share group "workers" on topic "orders" grew to 530 records | The broker reported a lag of 270 records for share group "workers" in partition 0 of topic "orders". After 40 s it reported 530.',
    nearMiss: [reports(5000, 5260)],
  },
  {
    code: 'began-at-end',
    about: 'a new share group; not an old one that has caught up',
    trigger: [before, reset('latest'), joins(2), beginsAt(10)],
    script:
      'notice: Share group "workers" skipped the existing records of topic "orders" | Share group "workers" was new in partition 0 of topic "orders". It began at offset 10, the end of the log, and so skipped up to 10 earlier records. Its share.auto.offset.reset is latest.',
    nearMiss: [before, reset('latest'), joins(5), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'a share group that gets nothing; not one that begins at the earliest offset',
    trigger: [before, joins(2), worker(1, shareFetch(2), shareFetch(5))],
    script:
      /was not seen to read the earlier records .* Probably its share.auto.offset.reset, which the capture lacks, has the default value latest/,
    nearMiss: [before, joins(2), beginsAt(0)],
  },
  {
    code: 'began-at-end',
    about: "the share coordinator's state; not with a stored start offset",
    trigger: [other('leader', readShareState(1, -1)), beginsAt(10)],
    script: /^notice: Share group "workers" began at the end of topic "orders" .* It began at offset 10/,
    nearMiss: [other('leader', readShareState(1, 10)), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'a share group waits for its first record; not one that reads from the start of a log whose oldest records are deleted',
    trigger: [joins(2), beginsAt(10)],
    script: /Its members in the capture began at the end of the log/,
    nearMiss: [joins(2), worker(1, shareFetch(2), shareFetch(2.5, { acquires: [10, 19, 1] }))],
  },
  {
    code: 'began-at-end',
    about: 'a share group; not where other members may have got the earlier records',
    trigger: [before, joins(2), beginsAt(10)],
    script: /up to 10 earlier records/,
    nearMiss: [before, reset('earliest'), joins(2), beginsAt(10)],
  },
  {
    code: 'began-at-end',
    about: 'not a consumer that goes back to the earlier records',
    trigger: [consumerConnection(startsAtEnd, reads(4, 50, 5, 55))],
    script: /so the earlier records were skipped/,
    nearMiss: [consumerConnection(startsAtEnd, reads(4, 0, 50, 50), reads(5, 50, 0, 50))],
  },
];
