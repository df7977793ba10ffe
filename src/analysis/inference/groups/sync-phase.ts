import type { Instant } from '../../../contract/time.ts';
import { wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter, isKnownBefore } from '../../../request/instants.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Participant } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import { wouldShowResponse, wouldShowTraffic } from '../capture/coverage.ts';

// In the second phase of a classic rebalance, the members send SyncGroup and wait for the leader's assignment.
// A participant is one member in one generation, with its `join` and `sync` requests as far as the capture shows them.

/** The time allowed for a SyncGroup. A leader may refresh its metadata before it computes the assignment. */
const SYNC_MILLIS = 5000;

/** When the leader stopped waiting for the response to its SyncGroup; null if the capture doesn't show that. */
export function syncWaitEnd(model: Model, { sync, member }: Participant): Instant | null {
  if (sync === undefined || member === undefined || sync.responseState === 'not-captured') return null;
  if (!wasLeftWaiting(sync.responseState)) return sync.answeredAt;

  const end = connectionOf(model, sync)?.ended ?? model.capture.end;
  // If the leader sent further requests before the connection ended, it must have got a response that the capture missed.
  const sentFurtherRequests = isAfter(member.lastRequest.sentAt, sync.sentAt) && isKnownBefore(member.lastRequest.sentAt, end);
  return sentFurtherRequests || !wouldShowResponse(model, sync, end) ? null : end;
}

export function neverSynced(model: Model, { join, sync, member }: Participant): boolean {
  if (join === undefined || sync !== undefined) return false;

  // If the member moved to another connection, the capture may have missed its SyncGroup.
  if (member?.lastRequest.endpoint !== join.endpoint) return false;

  const isOverdue = elapsed(join.answeredAt, model.capture.end) >= SYNC_MILLIS;
  return isOverdue && wouldShowTraffic(model, join, join.answeredAt, model.capture.end);
}
