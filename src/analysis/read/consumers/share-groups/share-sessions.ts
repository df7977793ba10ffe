import { FINAL_EPOCH, type ShareRequest } from '../../../../protocol/decode/shares.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { ShareSession } from '../../../model/consumers/share-groups/share-locks.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import type { ConnectionState } from '../../connection-state.ts';

/** The share session on each connection, and the epoch that its next request must have. */
const openSessions = new WeakMap<ConnectionState, ShareSession & { nextEpoch: number }>();

/** Records a request in the session of its connection, which is opened if necessary, and returns that session. */
export function advanceSession(
  connectionState: ConnectionState,
  { memberId, shareSessionEpoch: epoch, topics }: ShareRequest,
  request: RequestInfo,
): ShareSession {
  const nextEpoch = epoch + 1;
  const openSession = openSessions.get(connectionState);
  if (openSession !== undefined) {
    const isExpectedEpoch = epoch === openSession.nextEpoch || epoch === FINAL_EPOCH;
    if (openSession.memberId === memberId && isExpectedEpoch) {
      if (epoch !== FINAL_EPOCH || hasAcknowledgements(topics)) openSession.lastRequest = request;
      openSession.nextEpoch = nextEpoch;
      return openSession;
    }
    // The request begins a new session, or follows requests that the capture lacks.
    endSession(connectionState, 'interrupted');
  }

  const session = { memberId, lastRequest: request, knownUntil: Number.POSITIVE_INFINITY, isClosed: false, nextEpoch };
  openSessions.set(connectionState, session);
  return session;
}

function hasAcknowledgements(topics: ShareRequest['topics']): boolean {
  return topics.some(({ partitions }) => partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0));
}

/**
 * Stops following a connection's session. 'interrupted' is any end that the member didn't choose, including requests that the capture
 * lacks. `endSeconds` is the time of the end, in seconds since 1970. Without it, the session is known only until its latest request.
 */
export function endSession(connectionState: ConnectionState, how: 'closed-by-member' | 'interrupted', endSeconds?: number): void {
  const session = openSessions.get(connectionState);
  if (session === undefined) return;

  session.knownUntil = endSeconds ?? secondsOf(session.lastRequest.sentAt);
  session.isClosed = how === 'closed-by-member';
  openSessions.delete(connectionState);
}
