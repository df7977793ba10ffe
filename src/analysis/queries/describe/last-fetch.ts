// Finds the last Fetch of a group's member.

import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Member } from '../../model/members.ts';
import { memoized } from '../../model/model.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';

export interface LastFetch {
  readonly at: PacketPosition;
  /** Another member with the same client id and host may have sent it. */
  readonly isShared: boolean;
}

/**
 * A Fetch names only its client, so it is attributed to a member by time. If a client joined as member A at 10 s and as member B at 50 s, A
 * gets the last Fetch between 10 s and 50 s, and B gets the last Fetch after 50 s. B is the "successor" of A.
 */
export function lastFetchOf({ model, details }: ScopeFacts, member: Member): LastFetch | null {
  const turn = turnsByMember(model).get(member);
  const at = lastFetchBeforeSuccessor(details, member, turn?.successor);
  if (!at) return null;

  const isBeforeJoin = member.isNew && isBefore(at, member.request.sentAt);
  return isBeforeJoin ? null : { at, isShared: turn === undefined };
}

/** Without a known successor, this is the client's last Fetch of all. */
function lastFetchBeforeSuccessor(details: ScopeFacts['details'], member: Member, successor: Member | undefined) {
  const successorActivity = successor && details.activities.get(successor);
  if (successorActivity) return successorActivity.predecessorFetchAt;
  return details.lastFetches.get(member.lastRequest.client);
}

/** The members that took turns on their client. If any members of a client overlap in time, none of its members has an entry. */
const turnsByMember = memoized((model) => {
  const turns = new Map<Member, { readonly successor: Member | undefined }>();
  const membersByClient = groupBy(model.groups.members(), ({ lastRequest }) => lastRequest.client);
  for (const members of membersByClient.values()) {
    if (overlapInTime(members)) continue;
    for (const [index, member] of members.entries()) turns.set(member, { successor: members[index + 1] });
  }
  return turns;
});

function overlapInTime(members: readonly Member[]): boolean {
  return members.some((member, index) => {
    const previous = members[index - 1];
    return previous !== undefined && isBefore(member.request.sentAt, previous.lastRequest.sentAt);
  });
}
