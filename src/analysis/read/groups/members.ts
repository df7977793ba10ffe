import { errorCodesOf, notCoordinatorErrors } from '../../../protocol/schema/error-codes.ts';
import type { Groups } from '../../model/groups/groups.ts';
import type { Member } from '../../model/groups/members.ts';

export const [UNKNOWN_MEMBER_ID] = errorCodesOf('UNKNOWN_MEMBER_ID');
/**
 * The coordinator sends this error only to a member that is still in the group, so it differs from a removal
 * (`GroupMetadataManager.throwIfConsumerGroupMemberEpochIsInvalid`).
 */
const [FENCED_MEMBER_EPOCH] = errorCodesOf('FENCED_MEMBER_EPOCH');
const [FENCED_INSTANCE_ID] = errorCodesOf('FENCED_INSTANCE_ID');

/**
 * Records what the response to a member's request says about its membership, in any group protocol. `errorCode` is undefined without a
 * response. `instanceId` is the `group.instance.id` in the request.
 */
export function recordMemberResponse(groups: Groups, member: Member, errorCode: number | undefined, instanceId?: string | null): void {
  if (errorCode === undefined) return;
  if (errorCode === 0) {
    groups.undoRemovalByFormerCoordinator(member);
    groups.recordAcceptedRequest(member);
  }

  if (errorCode === FENCED_INSTANCE_ID) member.fencedAt ??= member.lastRequest.answeredAt;
  else if (instanceId) groups.recordInstanceId(member, instanceId);

  if (notCoordinatorErrors.has(errorCode)) member.hasLostCoordinator = true;
  if (errorCode === UNKNOWN_MEMBER_ID) groups.endMembership(member, 'removed');
  if (errorCode === FENCED_MEMBER_EPOCH) groups.endMembership(member, 'fenced');
}
