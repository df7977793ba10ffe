import { groupBy } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { membersAt } from '../../groups/presence.ts';
import { assigneeOf, ownerOf } from '../consumers.ts';
import type { ConsumedPartition } from '../group-partitions.ts';
import { historyOf, isWithoutCommit } from '../group-partitions.ts';

// Divides a group's partitions among its consumers. Times are seconds since 1970, and `end` is the end of the examined time window.

/** A member of the group, or a client that commits without joining it. */
export interface Consumer {
  readonly member: Member | null;
  /** False for the entry that has all partitions whose consumer the capture doesn't show. */
  readonly isKnown: boolean;
  readonly partitions: readonly ConsumedPartition[];
  /** Those of `partitions` that have a committed offset. */
  readonly offsets: readonly CommittedOffset[];
  /** The offsets that it may have advanced. An unknown consumer may be any member, so it has those of the whole group. */
  readonly advancedOffsets: readonly CommittedOffset[];
}

/** `partitions` belong to one group. */
export function consumersOf(model: Model, partitions: readonly ConsumedPartition[], end: number): Consumer[] {
  const [first] = partitions;
  if (first === undefined) return [];

  const members = membersAt(model, first.group, end);
  const ownerAtEnd = (consumed: ConsumedPartition) => memberOf(model, consumed, members, end);
  const byConsumer = groupBy(partitions, (consumed) => ownerAtEnd(consumed) ?? historyOf(consumed)?.lastCommit?.client);

  return Array.from(byConsumer, ([memberOrClient, itsPartitions]) => {
    const isKnown = memberOrClient !== undefined;
    const offsets = offsetsAmong(itsPartitions);
    const advancedOffsets = (isKnown ? offsets : offsetsAmong(partitions)).filter(({ committed }) => committed.changes > 0);
    return { member: ownerAtEnd(itsPartitions[0]), isKnown, partitions: itsPartitions, offsets, advancedOffsets };
  });
}

function offsetsAmong(partitions: readonly ConsumedPartition[]): CommittedOffset[] {
  return partitions.flatMap((consumed) => (isWithoutCommit(consumed) ? [] : consumed));
}

/** The member that is assigned the partition or, if that is unknown, the one that committed it. `members` are those present at `end`. */
function memberOf(model: Model, consumed: ConsumedPartition, members: readonly Member[], end: number): Member | null {
  if (isWithoutCommit(consumed) && members.length === 1) return members[0] ?? null;

  const history = historyOf(consumed);
  const owner = history === null ? assigneeOf(model, consumed.group, consumed.partition) : ownerOf(model, history);
  // The model has only each member's last assignment, which may be later than the time window.
  const isOwnerAtEnd = owner && secondsOf(owner.assignment?.since ?? owner.request.sentAt) <= end;
  return isOwnerAtEnd ? owner : (history?.member ?? null);
}
