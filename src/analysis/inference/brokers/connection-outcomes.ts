import { elapsed } from '../../../request/instants.ts';
import { MIN_RTO_MILLIS } from '../../../request/timings.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';

// What one TCP connection shows about its listener. `synCount` counts the captured SYNs, so it is 0 for a connection that began earlier.

/** Whether the server accepted the connection and did not just drop it. */
export function isServed(connection: CapturedConnection): boolean {
  const { answer, serverBytes, synCount, endedBy } = connection;
  if (answer !== 'accepted' || isResetAtOnce(connection)) return false;

  const isDropped = synCount > 0 && serverBytes === 0 && endedBy === 'server';
  return !isDropped;
}

/**
 * Whether a connection proves that the listener was running at its first captured packet. An idle connection from before the capture
 * doesn't: its first captured packet may be the FIN of a broker that is stopping.
 */
export function provesListenerRan(connection: CapturedConnection): boolean {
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
export function isResetAtOnce({ serverBytes, synCount, endedBy, isReset, first, ended }: CapturedConnection): boolean {
  if (synCount > 0 || serverBytes > 0 || endedBy !== 'server' || !isReset) return false;

  // "At once" means sooner than the client could have retransmitted its packet.
  const startsWithReset = first.number === ended?.number;
  return startsWithReset || elapsed(first, ended) < MIN_RTO_MILLIS;
}
