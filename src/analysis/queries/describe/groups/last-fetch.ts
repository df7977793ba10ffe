// Finds the last Fetch of a group's member.

import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isBefore } from '../../../../request/instants.ts';
import type { Member } from '../../../model/groups/members.ts';
import { memoized } from '../../../model/model.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

export interface LastFetch {
  readonly at: PacketPosition;
  /** Another member with the same client id and host may have sent it. */
  readonly isShared: boolean;
}

/**
 * A client that joins again becomes a new member, the "successor" of its previous member. `consecutiveMembers` has the members of those
 * clients that were never two members at once. Only they can have successors.
 */
const successionOf = memoized((model) => {
  const successors = new Map<Member, Member>();
  const consecutiveMembers = new Set<Member>();

  for (const members of groupBy(model.groups.members(), ({ lastRequest }) => lastRequest.client).values()) {
    if (overlapInTime(members)) continue;
    for (const [index, member] of members.entries()) {
      consecutiveMembers.add(member);
      const successor = members[index + 1];
      if (successor) successors.set(member, successor);
    }
  }
  return { successors, consecutiveMembers };
});

function overlapInTime(members: readonly Member[]): boolean {
  return members.some((member, index) => {
    const previous = members[index - 1];
    return previous !== undefined && isBefore(member.request.sentAt, previous.lastRequest.sentAt);
  });
}

/**
 * A Fetch names only its client, so it is attributed to a member by time. If a client joined as member A at 10 s and as member B at 50 s, A
 * gets the last Fetch between 10 s and 50 s, and B gets the last Fetch after 50 s.
 */
export function lastFetchOf({ model, details }: ScopeFacts, member: Member): LastFetch | null {
  const { successors, consecutiveMembers } = successionOf(model);
  // `lastFetches` has only a client's latest Fetch, which may be a successor's. So each member's activity saves the Fetch that was the
  // latest when that member appeared, which is the last one of its predecessor.
  const successor = successors.get(member);
  const successorActivity = successor && details.activities.get(successor);
  const at = successorActivity ? successorActivity.predecessorFetchAt : details.lastFetches.get(member.lastRequest.client);
  if (!at) return null;

  const isBeforeJoin = member.isNew && isBefore(at, member.request.sentAt);
  const hasSimultaneousMembers = !consecutiveMembers.has(member);
  return isBeforeJoin ? null : { at, isShared: hasSimultaneousMembers };
}
