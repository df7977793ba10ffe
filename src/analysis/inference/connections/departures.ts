import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { type CapturedConnection, connectionOf } from '../../entities/connections/connections.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { lacksPackets } from '../capture/coverage.ts';

/** The time that a closing client may take from its first close to its LeaveGroup. */
const CLOSE_TO_LEAVE_MILLIS = 2000;

/** A member that went away without leaving its group. Its partitions stay assigned to it until its session times out. */
export interface Departure {
  readonly member: Member;
  /** The connection of the member's last request, which the client closed. */
  readonly connection: CapturedConnection;
  readonly at: PacketPosition;
}

/** The members that closed their connection without leaving, if the capture would have shown them leave. */
export const departuresWithoutLeaving = memoized((model) => {
  const departures: Departure[] = [];
  for (const member of model.groups.members()) {
    if (!isExpectedToLeave(member)) continue;

    const connection = connectionOf(model, member.lastRequest);
    if (connection?.outcome !== 'closed-by-client' || connection.ended === null) continue;
    if (wouldShowLeaving(model, member, connection.ended)) departures.push({ member, connection, at: connection.ended });
  }
  return departures;
});

/** A static member stays in its group on purpose (KIP-345), and a member without a coordinator can't leave. */
function isExpectedToLeave({ end, generation, instanceId, hasLostCoordinator }: Member): boolean {
  const isInGroup = end === null && generation > NO_GENERATION;
  const isStatic = instanceId !== null;
  return isInGroup && !isStatic && !hasLostCoordinator;
}

function wouldShowLeaving(model: Model, { lastRequest }: Member, closedAt: PacketPosition): boolean {
  const lifeCycle = model.profiles.of(lastRequest.client)?.lifeCycle;
  if (lifeCycle === undefined) return false;

  const { mayHaveLeftAfter, lastDisconnect } = lifeCycle;
  // After the packet `mayHaveLeftAfter`, the client sent bytes that the capture lacks, or a LeaveGroup of unknown effect. A later request
  // of the member proves that the member did not leave then.
  const mayHaveLeftUnseen = mayHaveLeftAfter !== null && !isAfter(lastRequest.sentAt, mayHaveLeftAfter);
  if (mayHaveLeftUnseen) return false;

  const hasClosedAllConnections = lastDisconnect !== null && isAfter(lastDisconnect, lastRequest.sentAt);
  if (hasClosedAllConnections) return true;

  // The client still has other connections. If it gave up waiting for a response, it may have moved to a coordinator that isn't captured.
  if (lastRequest.responseState !== 'answered') return false;

  const hadTimeToLeave = elapsed(closedAt, model.capture.end) >= CLOSE_TO_LEAVE_MILLIS;
  return hadTimeToLeave && !lacksPackets(model);
}
