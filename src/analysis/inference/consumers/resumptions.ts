import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import type { CommittedOffset } from '../../entities/consumers/offsets.ts';
import { membersOf } from '../../entities/groups/memberships.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { positionsOfGroup } from './partition-consumers.ts';

/**
 * Explains why a group reads nothing from a topic that has records: its consumers all started within the capture, and resumed from earlier
 * commits that equal the log ends. `offsets` are those of one group in one topic.
 *
 * Returns how many offsets the group had already passed, summed over the partitions: a log that starts at 100, with a commit at 130, adds
 * 30. Returns null if the sum is unknown or 0, or if the explanation doesn't apply.
 */
export function committedCountIfResumedAtLogEnd(model: Model, offsets: readonly CommittedOffset[]): number | null {
  if (offsets[0] === undefined) return null;

  const members = membersOf(model, offsets[0].group);
  const [firstMember] = members;
  if (firstMember === undefined || !members.every(({ isNew }) => isNew)) return null;
  if (!offsets.every((offset) => hasResumedAtLogEnd(model, offset, firstMember.request.sentAt))) return null;

  let count = 0;
  for (const { committed, log } of offsets) {
    const logStart = log?.logStartOffset ?? null;
    if (logStart === null) return null;
    count += (committed.value ?? 0) - logStart;
  }
  return count === 0 ? null : count;
}

/** Whether the first known commit equals the final log end, and each consumer began to fetch at that commit after the first join. */
function hasResumedAtLogEnd(model: Model, offset: CommittedOffset, firstJoinAt: PacketPosition): boolean {
  const commit = offset.committed.first;
  if (commit === null || commit.value !== offset.log?.highWatermark.value) return false;

  const positions = positionsOfGroup(model, offset);
  if (positions.length === 0) return false;

  return positions.every(({ request, firstOffset, reset }) => {
    const firstFetchAt = request.sentAt;
    const startsAtCommit = firstOffset === commit.value && reset === null;
    const followsCommitAndJoin = secondsOf(firstFetchAt) >= commit.time && isAfter(firstFetchAt, firstJoinAt);
    return startsAtCommit && followsCommitAndJoin;
  });
}
