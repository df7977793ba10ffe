import { groupBy } from '../../../../base/collections.ts';
import { completedByDescription, describedTopicsOf, type MemberTopics } from '../../../entities/groups/assignments.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Participant } from '../../../model/groups/participants.ts';
import type { Scope } from '../../../scope/scope.ts';

/** Returns a function that finds a member's subscription and assignment, as of the end of the time window. */
export function memberTopicsAtWindowEnd(scope: Scope): (member: Member) => MemberTopics | undefined {
  const lastJoinOf = lastJoinLookup(scope);

  return (member) => {
    const lastJoin = lastJoinOf(member);
    // A description of the group fills in what the member's own requests don't show.
    const description = describedTopicsOf(scope.model, member);
    const isDescribedInTime = description && scope.isBeforeWindowEnd(description.request.sentAt);
    return completedByDescription(lastJoin, isDescribedInTime ? description : undefined);
  };
}

/** Finds a member's last join before the end of the time window. The model stores a `Participant` for each join. */
function lastJoinLookup(scope: Scope): (member: Member) => Participant | undefined {
  const { participants } = scope.model.groups;
  const windowEndsWithCapture = scope.filter?.options.until === undefined;
  if (windowEndsWithCapture) return (member) => participants.of(member);

  // A join counts from its SyncGroup request, if it has one, because that exchange delivers the assignment.
  const joins = [...participants.all()].filter(({ sync, request }) => scope.isBeforeWindowEnd((sync ?? request).sentAt));
  const joinsByMember = groupBy(joins, ({ member }) => member);
  return (member) => joinsByMember.get(member)?.at(-1);
}
