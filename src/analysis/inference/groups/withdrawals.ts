import { compareTimes, elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Membership } from '../../entities/groups/memberships.ts';
import { HEARTBEATS_PER_SESSION, type Member, NO_GENERATION } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsAt } from '../../model/statistics/series.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { staticRejoinsOf, successorOf } from './successors.ts';

// Finds the times at which members did what their library does when the application doesn't poll in time:
//
//   protocol   member    the Java client               librdkafka
//   ---------  --------  ----------------------------  --------------------
//   classic    dynamic   leaves, and gives the reason  leaves
//   classic    static    stops its heartbeats          stops its heartbeats
//   consumer   both      leaves at its next heartbeat  stops its heartbeats
//
// See `AbstractCoordinator.handlePollTimeoutExpiry`, `AbstractHeartbeatRequestManager.poll` and
// `rd_kafka_cgrp_max_poll_interval_check_tmr_cb`. All of them join again with the next poll.

/** The default of `heartbeat.interval.ms`. */
const CLASSIC_HEARTBEAT_MILLIS = 3000;

/** A member left its group, or stopped its heartbeats without leaving. */
export interface Withdrawal {
  readonly member: Member;
  /** The member as it was at that time. Only a static member changes afterwards, when it takes its place again. */
  readonly state: Member;
  readonly how: 'left' | 'silent';
  /** The request with which it left, or its last one before the silence. */
  readonly request: RequestInfo;
  /** Its next join on the same connection, which shows that the process kept running. */
  readonly rejoin: RequestInfo | null;
}

/** In the order of their times. */
export function withdrawalsIn(model: Model, { members }: Membership): Withdrawal[] {
  const withdrawals = members.flatMap((member) => {
    const earlier = staticRejoinsOf(model, member).map(({ former, join }) => withdrawalOf(model, member, former, join));
    return [...earlier, withdrawalOf(model, member, member, successorOf(model, member)?.request ?? null)];
  });
  return withdrawals.filter((each) => each !== null).sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
}

function withdrawalOf(model: Model, member: Member, state: Member, nextJoin: RequestInfo | null): Withdrawal | null {
  const how = state.end?.how === 'left' ? 'left' : 'silent';
  const request = state.end?.how === 'left' ? state.end.request : requestBeforeSilence(model, state, nextJoin);
  if (request === null) return null;

  return { member, state, how, request, rejoin: nextJoin?.endpoint === request.endpoint ? nextJoin : null };
}

/** Null unless the member's kind may stay in its group after a poll timeout, and it stopped its heartbeats on an open connection. */
function requestBeforeSilence(model: Model, member: Member, nextJoin: RequestInfo | null): RequestInfo | null {
  const { instanceId, protocol, generation, end, silence, hasLostCoordinator } = member;
  const mayStay = protocol === 'consumer' || instanceId !== null;
  if (!mayStay || generation === NO_GENERATION || hasLostCoordinator) return null;

  // If the coordinator refused the member when it came back, the silence was before that.
  const request = end === null ? member.lastRequest : silence?.previousRequest;
  if (request?.responseState !== 'answered' || request === end?.request) return null;

  const connectedUntil = connectionOf(model, request)?.ended ?? model.capture.end;
  const backAt = (end === null ? nextJoin?.sentAt : silence?.last) ?? connectedUntil;
  const silentUntil = elapsed(connectedUntil, backAt) > 0 ? connectedUntil : backAt;

  // Once several heartbeats are missing, it doesn't matter whether the capture lacks later packets.
  const overdueAt = instantAt(secondsAt(request.answeredAt) + (HEARTBEATS_PER_SESSION * heartbeatMillisOf(member)) / 1000);
  if (elapsed(overdueAt, silentUntil) > 0) return wouldShowTraffic(model, request, request.answeredAt, overdueAt) ? request : null;

  // A consumer that joins again on its connection has stopped its heartbeats, however briefly.
  const hasRejoined = nextJoin?.endpoint === request.endpoint;
  return hasRejoined && wouldShowTraffic(model, request, request.answeredAt, silentUntil) ? request : null;
}

export function heartbeatMillisOf({ heartbeatIntervalMillis, heartbeatGapMillis }: Member): number {
  return heartbeatIntervalMillis ?? heartbeatGapMillis ?? CLASSIC_HEARTBEAT_MILLIS;
}
