import type { NonEmpty } from '../../../../base/collections.ts';
import { groupBy, groupByFields, maxBy, maxOf } from '../../../../base/collections.ts';
import { lengthOf, type Period } from '../../../../base/period.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { workedOnBacklog } from '../../../inference/consumers/commit-rhythm.ts';
import { type CommitterState, committerStateAt } from '../../../inference/consumers/committers.ts';
import { MIN_RECORDS } from '../../../inference/consumers/consumers.ts';
import type { ConsumedPartition } from '../../../inference/consumers/group-partitions.ts';
import { historyOf, isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import { isCertainStall } from '../../../inference/consumers/stalls/stalls.ts';
import type { Model } from '../../../model/model.ts';
import { peakLagOf } from './peak-lag.ts';
import type { ProvenStall } from './proven-stalls.ts';
import { provenStalls } from './proven-stalls.ts';

/** The stalled partitions of one topic at one consumer. The times are those of the longest stall. */
export interface CommitStall extends ProvenStall {
  readonly group: Group;
  readonly partitions: readonly ConsumedPartition[];
  /** The stalls of the single partitions, from the first to the last of `waits`. */
  readonly parts: readonly ProvenStall[];
  /** How long records waited in each of the partitions. */
  readonly waits: readonly Period[];
  /** For a stall that is over, the number of other stalls in the same partition that are over too. Otherwise 0. */
  readonly otherStalls: number;
  /** Set if the consumer commits without joining its group. It may be `silent` and yet connected, as under back pressure. */
  readonly committerState: CommitterState | null;
}

export function combinedStalls(model: Model): CommitStall[] {
  const stalls = [...offsetsByGroup(model).values()].flatMap((offsets) => provenStalls(model, offsets));
  return [...groupBy(stalls, ({ consumer }) => consumer).values()]
    .flatMap((itsStalls) =>
      groupByFields(itsStalls, ({ owner, consumed, state }) => [owner?.id, consumed.topic, state, isWithoutCommit(consumed)]),
    )
    .map((similarStalls) => combine(model, similarStalls))
    .filter(({ parts }) => parts.some(isCertainStall) || peakLagOf(parts) >= MIN_RECORDS);
}

function combine(model: Model, stalls: NonEmpty<ProvenStall>): CommitStall {
  const longest = maxBy(stalls, lengthOf);
  const stallsByPartition = groupBy(stalls, ({ consumed }) => consumed);
  const longestOfEach = Array.from(stallsByPartition.values(), (each) => maxBy(each, lengthOf));
  const from = longestOfEach.reduce((time, stall) => Math.min(time, stall.from), longest.from);
  const to = maxOf(longestOfEach, (stall) => stall.to);
  const isOtherStall = (stall: ProvenStall) =>
    stall !== longest && stall.consumed === longest.consumed && !workedOnBacklog(stall.topicOffsets, stall);
  const history = historyOf(longest.consumed);

  return {
    ...longest,
    group: longest.consumed.group,
    partitions: [...stallsByPartition.keys()],
    parts: stalls.filter((stall) => stall.to > from && stall.from < to),
    waits: longestOfEach.map(({ waitingFrom, to }) => ({ from: waitingFrom, to })),
    otherStalls: stalls.filter(isOtherStall).length,
    committerState: history !== null && longest.owner === null ? committerStateAt(model, history, longest.to) : null,
  };
}

export function longestWaitOf(stalls: NonEmpty<CommitStall>): Period {
  return maxBy<Period>([stalls[0], ...stalls.flatMap(({ waits }) => waits)], lengthOf);
}
