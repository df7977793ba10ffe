import type { NonEmpty } from '../../../../base/collections.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { membersOf } from '../../../entities/groups/memberships.ts';
import { hasDroppedAtLimit } from '../../../inference/capture/blind-spots.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { historyOf } from '../../../inference/consumers/group-partitions.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import type { CommitStall } from './combined-stalls.ts';

/** The members that own the stalled partitions, or that may have been assigned them before the capture began. */
export function possibleOwners(model: Model, stalls: NonEmpty<CommitStall>): Member[] {
  const [{ owner, consumed, group }] = stalls;
  if (owner !== null) return stalls.flatMap((each) => each.owner ?? []);

  // The owner is unknown. Unless it was seen to commit this partition, suspect the members without commits.
  if (historyOf(consumed)?.lastCommit || hasDroppedAtLimit(model, 'commits')) return [];
  return membersWithoutCommits(model, group);
}

/** The members with an unknown assignment that committed nothing, although the capture would have shown their commits. */
function membersWithoutCommits(model: Model, group: Group): Member[] {
  const committedOffsets = offsetsByGroup(model).get(group) ?? [];
  const committers = new Set(committedOffsets.map(({ member }) => member));
  const wouldShowCommit = ({ request: firstRequest, lastRequest }: Member) =>
    wouldShowTraffic(model, lastRequest, firstRequest.answeredAt, model.capture.end);
  return membersOf(model, group).filter((member) => member.assignment === null && !committers.has(member) && wouldShowCommit(member));
}
