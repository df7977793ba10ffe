import { MAX_HELD_BYTES } from '../../limits.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import type { FlowEntry } from './flow-entry.ts';
import type { HalfStream } from './half-stream.ts';
import { isSilent } from './identity.ts';
import { seqAdd, seqGe, seqGt } from './seq.ts';
import { type Direction, opposite } from './stream-sink.ts';

/*
 * New sequence numbers between the same endpoints usually mean that the previous connection is over, but not always. A stray SYN is
 * answered by an ACK and changes nothing (RFC 9293, section 3.10.7.4). And a capture of both sides of a firewall that rewrites sequence
 * numbers has two sequence spaces at once.
 *
 * So both connections are followed until the packets decide. They are called rivals, and the older one is "displaced" until it sends new
 * data.
 */

/**
 * The rival to which a segment belongs. The displaced or less recently used one gets it only if the segment's `seq` and `ack` are within
 * {@link MAX_HELD_BYTES} of its own, and nearer to them than to the other rival's. It also gets a repeat of its own bytes if
 * the other rival has no sequence numbers for that direction yet.
 */
export function ownerOf(segment: Segment, one: FlowEntry, other: FlowEntry): FlowEntry {
  const isOneBehind = one.displaced !== null || (other.displaced === null && one.lastUsed < other.lastUsed);
  const [behind, ahead] = isOneBehind ? [one, other] : [other, one];
  if (isRepeatOf(behind, segment) && !senderHalf(ahead, segment).isKnown) return behind;

  return distance(behind, segment) < Math.min(distance(ahead, segment), MAX_HELD_BYTES) ? behind : ahead;
}

function senderHalf({ key, connection }: FlowEntry, segment: Segment): HalfStream {
  return connection.half(key.directionOf(segment) as Direction);
}

function isRepeatOf(entry: FlowEntry, segment: Segment): boolean {
  return segment.payloadLength > 0 && !hasNewData(entry, segment) && seqGe(segment.seq, senderHalf(entry, segment).lowestSeen);
}

/** The distance of a segment from a connection's current numbers: the larger of the distances of `seq` and `ack`. */
function distance({ key, connection }: FlowEntry, segment: Segment): number {
  const direction = key.directionOf(segment) as Direction;
  const bySeq = connection.half(direction).distanceTo(segment.seq);
  const byAck = (segment.flags & TcpFlag.ack) === 0 ? -1 : connection.half(opposite(direction)).distanceTo(segment.ack);
  return bySeq < 0 && byAck < 0 ? Number.POSITIVE_INFINITY : Math.max(bySeq, byAck);
}

/** Whether a segment has bytes beyond those that a connection has seen so far. */
export function hasNewData(entry: FlowEntry, segment: Segment): boolean {
  const half = senderHalf(entry, segment);
  return segment.payloadLength > 0 && (!half.seen || seqGt(seqAdd(segment.seq, segment.payloadLength), half.highestSeen));
}

/** Whether a displaced connection is over, given this segment of its rival. */
export function isReplaced({ displaced, connection }: FlowEntry, { flags, payloadLength, packet }: Segment): boolean {
  const isAccepted = payloadLength > 0 || (flags & (TcpFlag.ack | TcpFlag.rst)) === TcpFlag.ack;
  if (displaced === null || !isAccepted) return false;
  if (isSilent(connection, packet)) return true;

  // A response may be recorded after the handshake of the next connection, so an open request is awaited.
  const { delivery } = connection;
  const hasData = delivery.sink !== null || delivery.isWaiting;
  return displaced.isBySyn && hasData && !delivery.sink?.hasOpen(() => true);
}

/**
 * The rival that carries the same bytes as `entry`, as on the two sides of a firewall that rewrites sequence numbers; else null. Of the
 * two, only the first for which this is called is marked as the duplicate.
 */
export function repeatedRivalOf(entry: FlowEntry): FlowEntry | null {
  const { rival, connection } = entry;
  if (rival === null || rival.repeatsRival || rival.connection.closed) return null;
  entry.repeatsRival ||= connection.half(0).recentSums?.beginsLikeOneOf(rival.connection.half(0).recentSums) === true;
  return entry.repeatsRival ? rival : null;
}
