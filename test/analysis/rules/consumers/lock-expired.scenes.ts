import {
  ACCEPT,
  INVALID_RECORD_STATE,
  RELEASE,
  RENEW,
  shareAcknowledge,
  shareFetch,
  withEpoch,
  worker,
} from '../../../helpers/share-lab.ts';
import type { Scene } from '../scene.ts';
import { acquires, configured } from './share-group-lab.ts';

const refusedRenewal = shareAcknowledge(5, {
  acknowledges: { from: 0, to: 9, types: [RENEW] },
  acknowledgeErrorCode: INVALID_RECORD_STATE,
});
const takesOver = (at: number, deliveryCount = 2) => worker(2, shareFetch(at, { acquires: { from: 0, to: 9, deliveryCount } }));
const expired = [worker(1, acquires), takesOver(16.5)];
const expiryNearMisses = {
  'not a release': [worker(1, acquires, shareAcknowledge(2, { acknowledges: { from: 0, to: 9, types: [RELEASE] } })), takesOver(16.5)],
  'not a redelivery before the lock ends': [worker(1, acquires), takesOver(10)],
  'not a renewed lock': [worker(1, acquires, shareAcknowledge(10, { acknowledges: { from: 0, to: 9, types: [RENEW] } })), takesOver(16.5)],
  'not a closed session': [worker(1, acquires, withEpoch(-1, shareAcknowledge(2))), takesOver(30)],
  'not a closed connection': [{ ...worker(1, acquires), closedBy: 'client' as const }, takesOver(30)],
  'not where the capture lacks a request': [worker(1, acquires, withEpoch(2, shareFetch(3))), takesOver(30)],
  'not a new leader, which keeps the delivery count': [worker(1, acquires), takesOver(30, 1)],
};

export const scenes: readonly Scene[] = [
  {
    code: 'lock-expired',
    about: 'a renewal is refused; not if the member then acknowledges in time',
    trigger: [worker(1, acquires, refusedRenewal), takesOver(16.5)],
    expected: /The broker had refused to renew it\. Probably share.renew.acknowledge.enable is false for the group\.$/,
    also: ['request-refused'],
    nearMiss: [
      worker(1, acquires, refusedRenewal, shareAcknowledge(6, { acknowledges: { from: 0, to: 9, types: [RELEASE] } })),
      takesOver(16.5),
    ],
  },
  {
    code: 'lock-expired',
    about: "a renewal is refused because of the group's config; not one that is granted",
    trigger: [configured('share.renew.acknowledge.enable', 'false'), worker(1, acquires, refusedRenewal), takesOver(16.5)],
    expected: /refused to renew it, because share.renew.acknowledge.enable is false for the group\.$/,
    also: ['request-refused'],
    nearMiss: expiryNearMisses['not a renewed lock'],
  },
  {
    code: 'lock-expired',
    about: 'the same records expire twice, so their number is an upper bound',
    trigger: [
      worker(
        1,
        acquires,
        shareFetch(17, { acquires: { from: 0, to: 9, deliveryCount: 2 } }),
        shareFetch(33, { acquires: { from: 0, to: 9, deliveryCount: 3 } }),
      ),
    ],
    expected: /did not acknowledge up to 20 records/,
    nearMiss: [worker(1, acquires)],
  },
  ...Object.entries(expiryNearMisses).map(([about, nearMiss]) => ({
    code: 'lock-expired' as const,
    about: `another member gets the records; ${about}`,
    trigger: expired,
    expected:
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
        shareAcknowledge(2, { acknowledges: { from: 2, to: 5, types: [ACCEPT] } }),
        shareAcknowledge(20, { acknowledges: { from: 6, to: 9, types: [ACCEPT] }, acknowledgeErrorCode: INVALID_RECORD_STATE }),
        shareFetch(21, { acquires: { from: 0, to: 1, deliveryCount: 2 } }),
        shareFetch(22, { acquires: { from: 6, to: 9, deliveryCount: 2 } }),
      ),
    ],
    expected: /not acknowledge 6 records .* delivered 6 of them again\. It refused the late acknowledgement of 4 records\./,
    also: ['request-refused'],
    nearMiss: [
      worker(
        1,
        acquires,
        shareAcknowledge(5, { acknowledges: { from: 0, to: 9, types: [ACCEPT] }, acknowledgeErrorCode: INVALID_RECORD_STATE }),
      ),
    ],
  },
];
