import type { NonEmpty } from '../../../../base/collections.ts';
import type { Group } from '../../../entities/groups.ts';
import { membersOf } from '../../../entities/memberships.ts';
import { offsetsByGroup } from '../../../entities/offsets.ts';
import { hasDroppedAtLimit } from '../../../inference/blind-spots.ts';
import type { CommitStall } from '../../../inference/consumers/combined-stalls.ts';
import { wouldShowTraffic } from '../../../inference/coverage.ts';
import type { Member } from '../../../model/members.ts';
import type { Model } from '../../../model/model.ts';

/** The members that own the stalled partitions, or that may have been assigned them before the capture began. */
export function possibleOwners(model: Model, stalls: NonEmpty<CommitStall>): Member[] {
  const [{ owner, committedOffset, group, state }] = stalls;
  if (owner !== null) return stalls.flatMap((each) => each.owner ?? []);

  // The owner can be guessed only if it committed nothing. In an overtaken stall, it committed other partitions.
  const mayOwnerHaveCommitted = committedOffset.lastCommit !== null || state === 'overtaken' || hasDroppedAtLimit(model, 'commits');
  return mayOwnerHaveCommitted ? [] : membersWithoutCommits(model, group);
}

/** The members with an unknown assignment that committed nothing, although the capture would have shown their commits. */
function membersWithoutCommits(model: Model, group: Group): Member[] {
  const committers = new Set(
    offsetsByGroup(model)
      .get(group)
      ?.map(({ member }) => member),
  );
  const wouldShowCommit = (member: Member) => wouldShowTraffic(model, member.lastRequest, member.request.answeredAt, model.capture.end);
  return membersOf(model, group).filter((member) => member.assignment === null && !committers.has(member) && wouldShowCommit(member));
}
