import { rebalanceApis } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { groupOfMember, memberships } from '../../entities/groups/memberships.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsAt, secondsOf } from '../../model/statistics/series.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';

// Interprets the silence after a member's last request. Times are seconds since 1970.

/** A coordinator responds to a heartbeat or commit within this time: the default of `offsets.commit.timeout.ms`. */
const RESPONSE_SECONDS = 5;

/** When the member's session expires unless it sends another request. */
export function sessionEndOf(member: Member, sessionMillis = member.assumedSessionTimeoutMillis): number {
  const rebalanceMillis = isWaitingForRebalance(member) ? member.assumedPollIntervalMillis : 0;
  return secondsOf(member.lastRequest.answeredAt) + (rebalanceMillis + sessionMillis) / 1000;
}

/** Whether the capture shows that the session expired: the group went on without the member, or its heartbeats would have been seen. */
export function showsExpiry(model: Model, member: Member, sessionEnd = sessionEndOf(member)): boolean {
  const lastRequestOfGroup = memberships(model).get(groupOfMember(model, member))?.lastRequest;
  if (secondsAt(lastRequestOfGroup?.answeredAt) > sessionEnd) return true;
  if (secondsAt(model.capture.end) <= sessionEnd || isCutOffFromCoordinator(member, sessionEnd)) return false;

  const { server, answeredAt } = member.lastRequest;
  return wouldShowTraffic(model, { server }, answeredAt, instantAt(sessionEnd));
}

/**
 * Whether a member is known to have lost its coordinator, or seems to have while still in the group: its last request got no response, or
 * the coordinator closed the connection after that request, before the session would have expired.
 */
export function isCutOffFromCoordinator(member: Member, time: number): boolean {
  const { lastRequest, disconnectedAt, assumedSessionTimeoutMillis } = member;
  const secondsSinceRequest = time - secondsOf(lastRequest.sentAt);
  if (member.hasLostCoordinator) return secondsSinceRequest >= 0;
  if (member.end !== null) return false;

  const lacksResponse = lastRequest.responseState !== 'answered' && !isWaitingForRebalance(member);
  if (lacksResponse && secondsSinceRequest > RESPONSE_SECONDS) return true;

  if (disconnectedAt === null || secondsOf(disconnectedAt) > time) return false;
  const millisUntilDisconnect = elapsed(lastRequest.sentAt, disconnectedAt);
  return millisUntilDisconnect >= 0 && millisUntilDisconnect < assumedSessionTimeoutMillis;
}

/** During a rebalance, the coordinator delays its responses on purpose, and the member sends no heartbeats. */
function isWaitingForRebalance({ lastRequest }: Member): boolean {
  return lastRequest.responseState !== 'answered' && rebalanceApis.has(lastRequest.apiKey);
}
