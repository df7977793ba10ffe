import { Recent } from '../../phrases/recent.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import { apiKeysOf, JOIN_GROUP, LEAVE_GROUP } from '../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../instants.ts';
import type { ConnectedPeriod } from './connected-period.ts';

/** The time that a closing client may take from its first close to its LeaveGroup. */
const SHUTDOWN_MILLIS = 2000;

export const memberApis = apiKeysOf('JoinGroup', 'SyncGroup', 'Heartbeat');

/** A member of a classic group, as of its last request on any connection. */
export interface Membership {
  lastRequest: PacketPosition;
  period: ConnectedPeriod;
  /** The value of `period.losses` at the last request. Data that the capture lost after that may have contained the LeaveGroup. */
  losses: number;
  /** False after an error, and for a static member, which does not leave when it closes (KIP-345). */
  isExpectedToLeave: boolean;
  hasLeft: boolean;
}

/** Tracks group members by member id, since a client may join, send heartbeats and leave on different connections. */
export class Memberships {
  readonly #members = new Recent<Membership>();

  /** The member that sent a JoinGroup, SyncGroup or Heartbeat; null for any other exchange. */
  note({ exchange, request, response }: DecodedExchange, errorCode: number, period: ConnectedPeriod): Membership | null {
    const { apiKey } = exchange;
    if (apiKey === LEAVE_GROUP) this.#leave(request, period);
    // The three requests have these fields in common.
    const body = memberApis.has(apiKey) ? viewOf<'HeartbeatRequest'>(request) : null;
    const memberId = body?.memberId || (apiKey === JOIN_GROUP && viewOf<'JoinGroupResponse'>(response)?.memberId);
    if (!body || !memberId) return null;
    const key = `${body.groupId} ${memberId}`;
    const known = this.#members.get(key);
    const isAccepted = response === null ? known?.isExpectedToLeave === true : errorCode === 0;
    const member = Object.assign(known ?? { hasLeft: false }, {
      lastRequest: exchange.request.first,
      period,
      losses: period.losses,
      isExpectedToLeave: isAccepted && !body.groupInstanceId,
    });
    this.#members.set(key, member);
    return member;
  }

  #leave(request: DecodedExchange['request'], period: ConnectedPeriod): void {
    const body = viewOf<'LeaveGroupRequest'>(request);
    if (body === null) period.losses++;
    else
      for (const { memberId } of body.members ?? [body]) {
        const member = this.#members.get(`${body.groupId} ${memberId}`);
        if (member !== undefined) member.hasLeft = true;
      }
  }
}

/**
 * Whether a member went away at a close: it sent neither a LeaveGroup nor any later request, although the trace, which lasts until `end`,
 * would have shown them. If the capture `lacksPackets`, it may have missed a LeaveGroup on a connection that is still open.
 */
export function isGoneWithoutLeave(member: Membership, closedAt: PacketPosition, end: PacketTime | null, lacksPackets: boolean): boolean {
  const { lastRequest, period, losses, isExpectedToLeave, hasLeft } = member;
  const mayLeaveUnseen = period.openConnections > 0 && (lacksPackets || elapsed(closedAt, end) < SHUTDOWN_MILLIS);
  return isExpectedToLeave && !hasLeft && !isAfter(lastRequest, closedAt) && period.losses === losses && !mayLeaveUnseen;
}
