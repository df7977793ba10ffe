// A commit is lost if the capture lacks the bytes that held it; the broker still got it. It can't exceed the log end of its time, so the
// records that were written after the loss are still known to be uncommitted. Times are seconds since 1970.
//
// A loss of under 3 s (`STALL_MILLIS`) shows only with the connection's next packet. Until then, the lag can be too high by one commit.

import type { RequestInfo } from '../../../../request/request-info.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt, secondsOf } from '../../../model/statistics/series.ts';
import { dropJustBefore, dropStartIn, dropThatHides, isOnlyInterrupted } from '../../capture/drops.ts';
import { lastResumedAt } from '../../capture/interruptions.ts';
import { ownerOf } from '../consumers.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/** The latest time up to `until` at which a commit of any member may have been lost; minus infinity if there is none. */
export function lastLossInGroup(model: Model, group: Group, until: number): number {
  const members = memberships(model).get(group)?.members ?? [];
  return members.reduce((latest, { lastRequest }) => Math.max(latest, lastLossOn(model, lastRequest, until)), NEVER);
}

/**
 * The highest offset that a lost commit may have had by `until`; null if no commit can have been lost since the offset was last seen. It
 * is infinite if the log end wasn't seen after the loss.
 */
export function maxLostCommit(model: Model, offset: CommittedOffset, until: number): number | null {
  const lostAt = lastLossOfCommitter(model, offset, until);
  if (lostAt <= secondsAt(offset.committed.lastSeenAt)) return null;

  return maxCommitAt(offset, lostAt);
}

/** The highest offset that can have been committed by a time: the next log end that was seen. It is infinite if there is none. */
export function maxCommitAt({ log }: CommittedOffset, seconds: number): number {
  const logEnd = log?.highWatermark.points().find(({ time }) => time >= seconds);
  return logEnd?.value ?? Number.POSITIVE_INFINITY;
}

function lastLossOfCommitter(model: Model, offset: CommittedOffset, until: number): number {
  // With transactions, a producer commits in the member's name, on a connection of its own.
  const onCommitConnection = offset.lastCommit === null ? NEVER : lastLossOn(model, offset.lastCommit, until);

  const owner = ownerOf(model, offset) ?? offset.member;
  const onMemberConnection = owner === null ? lastLossInGroup(model, offset.group, until) : lastLossOn(model, owner.lastRequest, until);
  return Math.max(onCommitConnection, onMemberConnection);
}

/** When bytes of a request's connection were last missing, up to `until`. */
function lastLossOn(model: Model, request: RequestInfo, until: number): number {
  const lastPacket = connectionOf(model, request)?.last ?? request.answeredAt;

  // Even if the connection had ended, the client may have opened another one during a drop.
  const drop = dropJustBefore(model, until) ?? dropThatHides(model, request);
  if (drop !== null && drop.from < until && secondsOf(lastPacket) < drop.to) return Math.min(until, drop.to);

  const holes = model.connections.holes.of(request.endpoint, request.server);
  const hole = holes.findLast((each) => (dropStartIn(model, each) ?? secondsAt(each.from)) < until);
  if (hole === undefined) return NEVER;

  const lossEnd = Math.min(until, secondsOf(hole.to ?? lastPacket));
  return isOnlyInterrupted(model) ? lastResumedAt(model, lossEnd) : lossEnd;
}
