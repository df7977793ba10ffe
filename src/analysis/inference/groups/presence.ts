import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { membersOf } from '../../entities/groups/memberships.ts';
import type { Ending, Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsAt, secondsOf } from '../../model/statistics/series.ts';
import { wouldShowClosing } from '../capture/tcp-coverage.ts';
import { departuresWithoutLeaving } from '../connections/departures.ts';
import { removalsOf } from './expiries.ts';
import { isCutOffFromCoordinator, sessionEndOf, showsExpiry } from './sessions.ts';
import { sessionTimeoutOf } from './timeouts.ts';

// Decides whether a member is still in its group at a time. Times are seconds since 1970.

/** Why a member no longer takes part in its group, as far as the capture shows. */
export interface Absence {
  /**
   * Besides the ways in which a membership ends:
   *
   * - `disconnected`: it closed its connection without leaving.
   * - `dropped`: the group rebalanced without it.
   * - `cut-off`: it lost its coordinator, and may have continued at a broker outside the capture.
   * - `silent`: no request was seen for longer than its session timeout.
   */
  readonly kind: Ending | 'disconnected' | 'dropped' | 'cut-off' | 'silent';
  /** For the last three kinds, the member's last request. */
  readonly at: PacketPosition;
  /** False while the coordinator may still count it as a member. */
  readonly isGone: boolean;
}

/** Null if the member is still there. */
export function absenceOf(model: Model, member: Member, time: number): Absence | null {
  const { end, fencedAt, lastRequest } = member;
  const hasHappened = (at: PacketPosition) => secondsOf(at) <= time;
  if (fencedAt && hasHappened(fencedAt)) return { kind: 'fenced', at: fencedAt, isGone: true };
  if (end && hasHappened(end.request.sentAt)) return { kind: end.how, at: end.request.sentAt, isGone: true };

  const rebalanceWithoutMember = removalsOf(model).get(member);
  const isDropped = rebalanceWithoutMember !== undefined && hasHappened(rebalanceWithoutMember.first);
  const sessionEnd = sessionEndOf(member, sessionTimeoutOf(model, member)?.millis);
  const isSilent = time > sessionEnd;
  const isGone = isDropped || (isSilent && showsExpiry(model, member, sessionEnd));

  const disconnectedAt = disconnectTimes(model).get(member);
  if (disconnectedAt && hasHappened(disconnectedAt)) return { kind: 'disconnected', at: disconnectedAt, isGone: isDropped || isSilent };

  const at = lastRequest.answeredAt;
  if (isDropped) return { kind: 'dropped', at, isGone };
  if (isCutOffFromCoordinator(member, time)) return { kind: 'cut-off', at, isGone };
  return isSilent ? { kind: 'silent', at, isGone } : null;
}

/** Whether a member has left, was removed, or has let its session expire. The default time is the end of the capture. */
export function isGone(model: Model, member: Member, time = secondsAt(model.capture.end)): boolean {
  return absenceOf(model, member, time)?.isGone ?? false;
}

/** The members that a group has at a time. */
export function membersAt(model: Model, group: Group, time: number): Member[] {
  return membersOf(model, group).filter((member) => secondsOf(member.request.sentAt) <= time && !isGone(model, member, time));
}

const disconnectTimes = memoized((model) => new Map(departuresWithoutLeaving(model).map(({ member, at }) => [member, at])));

/** Whether `witness` shows that nobody took over from `owner` since a time. A rebalance would have given every member a new generation. */
export function rulesOutTakeover(model: Model, witness: Member, owner: Member | null, since: number): boolean {
  return owner !== null && !mayHaveBeenReplaced(model, owner) && secondsOf(witness.generationSince) <= since;
}

/** A new process takes the place of a static member without a rebalance (KIP-345). That is expected only after the old one has exited. */
export function mayHaveBeenReplaced(model: Model, { instanceId, lastRequest }: Member): boolean {
  return instanceId !== null && !(wouldShowClosing(model) && connectionOf(model, lastRequest)?.outcome === 'open');
}
