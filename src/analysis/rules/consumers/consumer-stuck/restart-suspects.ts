import { groupBy } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { firstUncommittedOffset, offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { showsAllBrokers } from '../../../inference/capture/capture-point.ts';
import { movedAt } from '../../../inference/consumers/commit-rhythm.ts';
import { positionsOfGroup } from '../../../inference/consumers/partition-consumers.ts';
import type { RereadLoop } from '../../../inference/consumers/stalls/loop-criteria.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { offsetsInPartitions, type PartitionOffset } from '../../../wording/consumers/partition-offsets.ts';

// A consumer that crashes on a record restarts, and reads the same offsets again. The crash stops all its partitions, so the record need
// not be in a partition whose rereads were captured.

/** More offsets would make a sentence too long. */
const MAX_NAMED_SUSPECTS = 2;

/** The partitions that may hold the record on which a restarting consumer crashes, each with its first uncommitted offset. */
export type Suspects = ReadonlyMap<Partition, number>;

export function restartSuspectsByGroup(model: Model, loops: readonly RereadLoop[]): Map<Group | null, Suspects> {
  const suspectsByGroup = new Map<Group | null, Suspects>();
  for (const [group, restarts] of groupBy(loops.filter(isStillRestarting), (loop) => loop.group)) {
    if (group !== null) suspectsByGroup.set(group, restartSuspects(model, group, restarts));
  }
  return suspectsByGroup;
}

export function isStillRestarting({ isRestart, isOver }: RereadLoop): boolean {
  return isRestart && !isOver;
}

function restartSuspects(model: Model, group: Group, restarts: readonly RereadLoop[]): Suspects {
  const restartsBeganAt = secondsAt(spanOf(restarts).first);
  const suspects = new Map<Partition, number>();

  for (const committedOffset of offsetsByGroup(model).get(group) ?? []) {
    const advancedDespiteRestarts = movedAt(committedOffset) > restartsBeganAt;
    if (advancedDespiteRestarts) continue;

    const offset = firstUncommittedOffset(committedOffset);
    const positions = positionsOfGroup(model, committedOffset);
    const wasFetched = positions.some(({ furthestOffset }) => furthestOffset > offset);
    const mayBeFetchedFromUncapturedBroker = positions.length === 0 && !showsAllBrokers(model);
    if (wasFetched || mayBeFetchedFromUncapturedBroker) suspects.set(committedOffset.partition, offset);
  }
  return suspects;
}

/** A sentence on the `suspects` in partitions other than those of `stuckOffsets`; null if there are none. */
export function otherSuspectsSentence(stuckOffsets: readonly PartitionOffset[], suspects: Suspects): Message | null {
  const stuckSuspects = new Set(stuckOffsets.map(({ partition }) => partition).filter((partition) => suspects.has(partition)));
  const otherCount = suspects.size - stuckSuspects.size;
  if (otherCount === 0) return null;
  if (otherCount > MAX_NAMED_SUSPECTS)
    return message`the cause may also be in ${say.pluralize(otherCount, 'other partition')}, where the group did not advance either`;

  const suspectedOffsets = Array.from(suspects, ([partition, offset]) => ({ partition, offset }));
  const otherOffsets = suspectedOffsets.filter(({ partition }) => !stuckSuspects.has(partition));
  return message`the cause may also be at ${offsetsInPartitions(otherOffsets)}, where the group did not advance either`;
}
