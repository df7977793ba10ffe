import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { showsExpiry } from './sessions.ts';

// A consumer that joins its group again becomes a new member. This file works out which members were the same consumer.

/** Two joins that are further apart than this are not linked. It is three times the default `max.poll.interval.ms`. */
const MAX_MILLIS_BETWEEN_JOINS = 900_000;
/** The most ended memberships to remember. The limit keeps the search for a member's predecessor linear. */
const MAX_ENDED_MEMBERS = 256;

/** A member that replaced an earlier one on the same host. Its client id may differ, because the Java client numbers its default ids. */
export interface Rejoin {
  readonly oldMember: Member;
  readonly newMember: Member;
  /** The new member uses the connection of the earlier one, so the process kept running. */
  readonly isSameProcess: boolean;
}

interface MemberEvent {
  readonly kind: 'join' | 'end';
  readonly member: Member;
  readonly at: PacketPosition;
}

/** Links the members of one host into chains, in which each member replaces the previous one. */
export function rejoinChainsOf(model: Model, members: readonly Member[]): Rejoin[][] {
  const endedMembers: Member[] = [];
  const chainsByLastMember = new Map<Member, Rejoin[]>();

  for (const { kind, member, at } of eventsOf(model, members)) {
    if (kind === 'end') {
      endedMembers.push(member);
      if (endedMembers.length > MAX_ENDED_MEMBERS) endedMembers.shift();
      continue;
    }

    const predecessor = takePredecessor(endedMembers, member);
    if (predecessor === undefined || elapsed(predecessor.request.sentAt, at) > MAX_MILLIS_BETWEEN_JOINS) continue;

    const chain = chainsByLastMember.get(predecessor) ?? [];
    chain.push({
      oldMember: predecessor,
      newMember: member,
      isSameProcess: finalRequestOf(predecessor).endpoint === member.request.endpoint,
    });
    chainsByLastMember.delete(predecessor);
    chainsByLastMember.set(member, chain);
  }
  return [...chainsByLastMember.values()];
}

/** The joins and ends that the capture shows, in order of time. */
function eventsOf(model: Model, members: readonly Member[]): MemberEvent[] {
  const events: MemberEvent[] = [];
  // A new member without a generation never completed its join.
  const admittedMembers = members.filter(({ generation, isNew }) => generation > 0 || !isNew);

  for (const member of admittedMembers) {
    if (member.isNew) events.push({ kind: 'join', member, at: member.request.sentAt });
  }
  for (const member of admittedMembers) {
    if (isCertainlyGone(model, member)) events.push({ kind: 'end', member, at: finalRequestOf(member).sentAt });
  }
  return events.sort((one, other) => compareTimes(one.at, other.at));
}

function isCertainlyGone(model: Model, member: Member): boolean {
  if (member.end !== null) return true;

  // Silence counts only if the capture would have shown further requests.
  return showsExpiry(model, member) && wouldShowTraffic(model, member.lastRequest, member.lastRequest.answeredAt, model.capture.end);
}

/**
 * Removes and returns the member that ended last. One with the same client id is preferred, so that a rolling restart gives a short chain
 * for each consumer instead of one long chain.
 */
function takePredecessor(endedMembers: Member[], newMember: Member): Member | undefined {
  const index = endedMembers.findLastIndex(({ request: firstRequest }) => firstRequest.client === newMember.request.client);
  return index === -1 ? endedMembers.pop() : endedMembers.splice(index, 1)[0];
}

/** The last request that a member sent as a member. */
export function finalRequestOf({ end, lastRequest }: Member): RequestInfo {
  return end?.request ?? lastRequest;
}
