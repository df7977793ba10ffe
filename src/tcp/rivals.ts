import { MAX_HELD_BYTES } from '../limits.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import type { Connection } from './connection.ts';

/*
 * Other sequence numbers between the same endpoints usually mean that the connection before is over, but not always: a stray SYN is answered by an
 * acknowledgment and changes nothing (RFC 9293, section 3.10.7.4), and a capture of both sides of a firewall that rewrites sequence numbers has two
 * spaces at once. So both connections are followed, as rivals, until the packets show which it is.
 */

/** The one of two rivals whose numbers a segment continues. One that was displaced has to fit closely, and better. */
export function ownerOf(segment: Segment, one: Connection, other: Connection): Connection {
  const isOneBehind = one.displaced !== null || (other.displaced === null && one.lastUsed < other.lastUsed);
  const [behind, ahead] = isOneBehind ? [one, other] : [other, one];
  return behind.distanceTo(segment) < Math.min(ahead.distanceTo(segment), MAX_HELD_BYTES) ? behind : ahead;
}

/** Whether a segment of its rival shows that a displaced connection is over. */
export function isReplaced(connection: Connection, { flags, payloadLength, packet }: Segment): boolean {
  const { displaced } = connection;
  const isAccepted = payloadLength > 0 || (flags & (TcpFlag.ack | TcpFlag.rst)) === TcpFlag.ack;
  if (displaced === null || !isAccepted) return false;
  return connection.isSilentAt(packet) || (displaced.isBySyn && connection.hasData);
}
