// Measures the time from `member.lastRequest` to the next request of a group member.

import { elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { AUTO_COMMIT_MILLIS, type Member } from './members.ts';

/**
 * A "coordinator gap" is a time in which a member had lost its coordinator, and may have committed at one outside the capture. Its lag in
 * that time is unknown. Beyond this many gaps, the oldest two are joined, so the time between them counts as unknown too.
 */
const KEPT_GAPS = 4;
/** Enough for several rolling restarts, each of which moves a coordinator away and back. */
const KEPT_CONNECTIONS = 8;

/** Keeps the time between the member's previous request and this one, if it is the longest so far. */
export function recordSilence(member: Member, { sentAt }: RequestInfo): void {
  const { end, silence, lastRequest } = member;
  // The silence is kept to explain why a membership ended, so requests after the end don't count. The exception is a membership that ended
  // with its first request in the capture: there, only the later requests can show how far apart the member's requests are.
  const hasEnded = end !== null;
  const endedWithFirstRequest = end?.request === member.request;
  if (hasEnded && !endedWithFirstRequest) return;

  const longestMillis = silence === null ? 0 : elapsed(silence.first, silence.last);
  if (elapsed(lastRequest.answeredAt, sentAt) > longestMillis)
    member.silence = { first: lastRequest.answeredAt, last: sentAt, previousRequest: lastRequest };
}

/** Measures the `heartbeat.interval.ms` of a classic member, which no request states. */
export function recordHeartbeat(member: Member, { sentAt }: RequestInfo): void {
  const { heartbeatAt, generationSince, end } = member;
  if (end !== null) return;

  if (heartbeatAt !== null && isAfter(heartbeatAt, generationSince)) member.heartbeatGapMillis = elapsed(heartbeatAt, sentAt);
  member.heartbeatAt = sentAt;
}

/** Keeps the time from the loss of the coordinator or the connection to this request, if the member may have committed elsewhere in it. */
export function recordCoordinatorGap(member: Member, { sentAt: last }: RequestInfo): void {
  const first = member.lastRequest.answeredAt;
  const hadTimeToCommit = elapsed(first, last) > AUTO_COMMIT_MILLIS;
  if (!hadTimeToCommit) return;

  const gaps = [...member.coordinatorGaps, { first, last }];
  const [oldest, next] = gaps;
  if (oldest && next && gaps.length > KEPT_GAPS) gaps.splice(0, 2, { first: oldest.first, last: next.last });
  member.coordinatorGaps = gaps;
}

/** Keeps the connection that the member used until this request. One that it returns to has a single entry. */
export function recordFormerConnection(member: Member, { answeredAt: last }: RequestInfo): void {
  const { server, endpoint } = member.lastRequest;
  const earlierUse = member.formerConnections.find((each) => each.server === server && each.endpoint === endpoint);
  const others = member.formerConnections.filter((each) => each !== earlierUse);
  const first = earlierUse?.first ?? member.connectedSince;
  member.formerConnections = [...others, { server, endpoint, first, last }].slice(-KEPT_CONNECTIONS);
}
