import { elapsed } from '../../../request/instants.ts';
import { MIN_RTO_MILLIS } from '../../../request/timings.ts';
import type { CapturedConnection } from '../../entities/connections.ts';

// What one TCP connection shows about its listener. `attempts` counts the captured SYNs, so it is 0 for a connection that began earlier.

/** Whether the server accepted the connection and did not just drop it. */
export function isServed(connection: CapturedConnection): boolean {
  const { answer, serverBytes, synCount: attempts, endedBy } = connection;
  if (answer !== 'accepted' || isResetAtOnce(connection)) return false;

  const isDropped = attempts > 0 && serverBytes === 0 && endedBy === 'server';
  return !isDropped;
}

/** Whether a connection shows that the listener worked at its first packet. An idle one from before the capture is first seen by its FIN. */
export function showsWork(connection: CapturedConnection): boolean {
  return isServed(connection) && (connection.synCount > 0 || connection.serverBytes > 0);
}

export function isNotAccepted({ outcome }: CapturedConnection): boolean {
  return outcome === 'refused' || outcome === 'unanswered';
}

/** A proxy that routes by the TLS server name accepts the connection, and closes it when it cannot reach that broker. */
export function isDroppedByProxy({ server, serverBytes, endedBy }: CapturedConnection): boolean {
  return server.isShared && server.name !== null && serverBytes === 0 && endedBy === 'server';
}

/**
 * Whether the server did nothing but reset a connection whose SYN was not captured. Either it refused that SYN, or the connection had ended
 * at some earlier time (RFC 9293, section 3.5.2). Neither shows that the listener was open.
 */
export function isResetAtOnce({ serverBytes, synCount: attempts, endedBy, isReset, first, ended }: CapturedConnection): boolean {
  if (attempts > 0 || serverBytes > 0 || endedBy !== 'server' || !isReset) return false;
  return first.number === ended?.number || elapsed(first, ended) < MIN_RTO_MILLIS;
}
