import { compareTimes } from '../../../request/instants.ts';
import { type SharePartition, sharePartitionsOf } from '../../entities/consumers/shares.ts';
import type { ExpiredLocks } from '../../model/consumers/share-groups/share-locks.ts';
import { memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';

export const LOCK_KEY = 'share.record.lock.duration.ms';
export const RENEW_KEY = 'share.renew.acknowledge.enable';

/** The locks of one client that expired in one partition of a share group. */
export type PartitionExpiry = ExpiredLocks & { readonly share: SharePartition };

/** The expiries of all share groups, in the order of their first acquisitions. */
export const allLockExpiries = memoized((model) =>
  sharePartitionsOf(model)
    .flatMap(expiriesIn)
    .sort((one, other) => compareTimes(one.first.request.sentAt, other.first.request.sentAt)),
);

function expiriesIn(share: SharePartition): PartitionExpiry[] {
  if (!share.expiredLocks) return [];
  return [...share.expiredLocks.values()].map((locks) => ({ ...locks, share }));
}

/** Only a member that came back shows that more time would have been enough. */
export function hasComeBack({ first: { session, lockedUntil }, refused }: PartitionExpiry): boolean {
  return refused > 0 || secondsOf(session.lastRequest.sentAt) >= lockedUntil;
}
