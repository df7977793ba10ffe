// Reasons why a group may be behind, although it is up to date wherever the capture shows its lag.

import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Model } from '../../../model/model.ts';
import { showsAllWrites } from '../../capture/capture-point.ts';
import { FEW_OFFSETS } from '../consumers.ts';
import { isLogEndOld } from '../lag/log-end-age.ts';
import { isMemberFetching } from '../stalls/fetch-activity.ts';
import type { Stall } from '../stalls/stalls.ts';
import type { GroupEvidence } from './evidence.ts';
import { hasNewCommit } from './partitions.ts';

/** The stalls that may still last: those in doubt, and those that were going on when the capture lost sight of the commits. */
export function possibleStalls({ stalls, span }: GroupEvidence): Stall[] {
  return stalls.filter(({ from, hiddenSince }) => hiddenSince === null || hiddenSince >= Math.max(span.from, from + MIN_STALL_SECONDS));
}

/** Whether the group advances in a partition of which the capture has no log end. */
export function hasCommitsWithoutLogEnd({ partitions, span }: GroupEvidence): boolean {
  return partitions.some((partition) => hasNewCommit(partition, span) && partition.logEnd === null);
}

/** Whether a member commits nothing, and may have partitions whose writes the capture lacks. A member without partitions looks the same. */
export function mayHaveHungMember(model: Model, evidence: GroupEvidence): boolean {
  const { members, partitions, partitionCount, isPartitionCountKnown, span } = evidence;
  const hasAllPartitions = isPartitionCountKnown && partitions.length >= partitionCount;
  if (hasAllPartitions || showsAllWrites(model)) return false;

  const committers = new Set(partitions.filter(({ committed }) => committed !== null).map(({ consumer }) => consumer.member));
  const membersWithoutCommit = members.filter((member) => member.assignment?.partitions !== 0 && !committers.has(member));
  // If some of the group's leaders are outside the capture, a member may fetch here and still hang at one of those.
  if (hasCommitsWithoutLogEnd(evidence)) return membersWithoutCommit.length > 0;

  return !membersWithoutCommit.every((member) => isMemberFetching(model, member, span));
}

/**
 * Whether many records are uncommitted, and nobody has asked for the log end since long. A consumer that works through long batches sees
 * the log end only when it fetches the next one, so on its host the records seem to arrive just then.
 */
export function hasUnwatchedBacklog(model: Model, { partitions, span }: GroupEvidence): boolean {
  return partitions.some(({ partition: { log }, committed, logEnd, offset }) => {
    const isBacklog = (logEnd?.value ?? 0) - offset > FEW_OFFSETS;
    return isBacklog && log !== undefined && isLogEndOld(model, log, span.to, committed ?? undefined);
  });
}
