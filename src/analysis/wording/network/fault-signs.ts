// The course of a network fault.

import { maxBy, maxOf } from '../../../base/collections.ts';
import { STALL_MILLIS } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { EARLY_MILLIS, REQUEST_TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type CapturedConnection, connectionsOfHost, type TcpStall } from '../../entities/connections/connections.ts';
import type { Course, LastingState } from '../../findings/course.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsOf } from '../../model/statistics/series.ts';

export function courseOfFault(model: Model, { kind, stalls, episodes }: PathFault): Course {
  // The segments that one burst lost were no separate attempts.
  const delays = episodes.map((each) => ({
    first: each.first,
    last: each.last,
    count: each.kind === 'loss' ? each.bursts : each.events,
    successes: null,
  }));
  // A new connection ends an idle drop for the client, however long TCP retransmits on the old one.
  if (kind === 'idle-drop') return openStalls(stalls);

  const lastRecoveryAt = maxOf(stalls, ({ outcome, last }) => (outcome === 'recovered' ? secondsOf(last) : 0));
  const sinceRecovery = stalls.filter(({ last }) => secondsOf(last) > lastRecoveryAt);
  return [
    ...delays,
    ...openStalls(stalls),
    ...sinceRecovery.filter(({ outcome }) => outcome === 'open').map(untilNextRetransmission),
    ...(kind === 'mtu' ? abandonedAtMtu(model, sinceRecovery) : []),
  ];
}

/** The stalls that neither recovered nor ended with their connection. */
export function openStalls(stalls: readonly TcpStall[]): LastingState[] {
  return stalls.filter(({ outcome }) => outcome === 'open').map(({ last }) => ({ confirmedAt: last, isOver: false }));
}

/** The limit is for a receiver, which sees no retransmissions, and for a client that has given up on the connection unseen. */
function untilNextRetransmission({ first, millis, maxPossibleMillis }: TcpStall): LastingState {
  const presumedMillis = Math.min(maxPossibleMillis, millis + REQUEST_TIMEOUT_MILLIS);
  return { confirmedAt: instantAt(secondsOf(first) + presumedMillis / 1000), isOver: false };
}

/** Closing a connection doesn't end an MTU fault: the client connects again, and its next large message stalls too. */
function abandonedAtMtu(model: Model, stalls: readonly TcpStall[]): LastingState[] {
  const closedStalls = stalls.filter(({ outcome }) => outcome === 'closed');
  if (closedStalls.length === 0) return [];

  const stall = maxBy(closedStalls, ({ last }) => secondsOf(last));
  const connections = connectionsOfHost(model, stall.host);
  // A connection that has only just been opened can't show its stall yet.
  const isTooNew = ({ first }: CapturedConnection) => elapsed(first, model.capture.end) < STALL_MILLIS;
  const replacements = connections.filter((each) => each.server === stall.server && isAfter(each.first, stall.last) && !isTooNew(each));

  let abandonedAt = stall.last;
  for (const connection of replacements) {
    if (elapsed(abandonedAt, connection.first) < EARLY_MILLIS && hasTimedOutLike(stall, connection)) abandonedAt = connection.last;
    else if (mayHaveCarriedFullSegment(stall, connection)) return [];
  }
  return [{ confirmedAt: abandonedAt, isOver: false }];
}

/** A receiver sees no stall if no smaller segment follows the lost ones. It sees only that the client gives up after about the same time. */
function hasTimedOutLike({ millis }: TcpStall, { outcome, first, ended }: CapturedConnection): boolean {
  const openMillis = elapsed(first, ended);
  return outcome === 'closed-by-client' && openMillis > millis / 2 && openMillis < 2 * millis;
}

function mayHaveCarriedFullSegment({ sender, evidence }: TcpStall, { clientBytes, serverBytes }: CapturedConnection): boolean {
  return (sender === 'client' ? clientBytes : serverBytes) >= (evidence?.lostSegmentBytes ?? 0);
}
