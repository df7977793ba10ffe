// Heartbeats also stop, on a connection that stays open, if the member's host crashes or is cut off.

import { groupBy } from '../../../base/collections.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import { type CapturedConnection, connectionOf, connectionsOfHost, type TcpStall } from '../../entities/connections/connections.ts';
import { HEARTBEATS_PER_SESSION } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { stalls } from '../network/paths.ts';
import { heartbeatMillisOf, type Withdrawal } from './withdrawals.ts';

/**
 * - `up`: a connection of the host outlasted the heartbeats. A new connection would prove nothing, since the host may have restarted.
 * - `unreachable`: the host stopped acknowledging data when the heartbeats stopped.
 */
export type HostState = 'up' | 'unreachable' | 'unknown';

const unacknowledgedByHost = memoized((model) => {
  const unacknowledged = stalls(model).filter(({ kind }) => kind === 'unacknowledged');
  return groupBy(unacknowledged, ({ host }) => host);
});

/** The state of a member's host just after the member left its group, or stopped sending heartbeats. */
export function hostStateAfter(model: Model, { how, request, rejoin, state }: Withdrawal): HostState {
  if (how === 'left' || rejoin !== null) return 'up';

  const host = connectionOf(model, request)?.host;
  if (host === undefined) return 'unknown';

  // A few missed heartbeats. The session timeout itself may be minutes.
  const silenceMillis = HEARTBEATS_PER_SESSION * heartbeatMillisOf(state);
  const isInSilence = ({ first, last }: TcpStall) => elapsed(request.sentAt, first) <= silenceMillis && isBefore(request.sentAt, last);
  const stalledStreams = new Set(
    unacknowledgedByHost(model)
      .get(host)
      ?.filter(isInSilence)
      .map(({ stream }) => stream),
  );

  const hasOutlasted = (connection: CapturedConnection) =>
    isBefore(connection.first, request.sentAt) &&
    !stalledStreams.has(connection.stream) &&
    elapsed(request.sentAt, connection.ended ?? connection.last) - idleMillisAtEnd(connection) > silenceMillis;
  if (connectionsOfHost(model, host).some(hasOutlasted)) return 'up';
  return stalledStreams.size > 0 ? 'unreachable' : 'unknown';
}

/** A broker closes an idle connection whether or not its peer is up, and a host that has restarted resets it. */
function idleMillisAtEnd({ endedBy, isReset, lastData }: CapturedConnection): number {
  const isClosedByApplication = endedBy === 'client' && !isReset;
  return isClosedByApplication ? 0 : (lastData?.millisBeforeEnd ?? 0);
}
