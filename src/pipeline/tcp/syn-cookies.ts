import { nanosBetween } from '../capture/packet.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import type { FlowEntry } from './flow-entry.ts';
import { seqAdd, seqDiff } from './seq.ts';
import { type Direction, opposite } from './stream-sink.ts';

// A server that uses SYN cookies keeps no state for a handshake (RFC 4987, section 3.6), so it may answer a retransmitted SYN with another
// initial sequence number. It is still one connection, which continues with the number of the SYN-ACK that reached the client first.

/** Linux retransmits a SYN six times by default (`tcp_syn_retries`), so this leaves a margin. */
const MAX_SYN_ACKS = 16;
/**
 * A SYN is retransmitted after a second (RFC 6298, section 2.1), or half of that on some systems. An earlier SYN-ACK with another number is
 * a copy from the other side of a firewall that rewrites the numbers: see `rivals.ts`.
 */
const MIN_RETRANSMISSION_NANOS = 450e6;

/**
 * Makes the server's direction start at the number that the handshake ends with. Call it before a segment is applied: for each SYN or
 * SYN-ACK, and for all segments while `entry.serverStarts` is set. Returns false for a SYN-ACK that came too late, which must be ignored.
 */
export function followHandshake(entry: FlowEntry, segment: Segment, direction: Direction): boolean {
  const { connection } = entry;
  const { opener, opened } = connection.lifetime;
  if (opener === null || opened === null || connection.isOver || connection.half(direction).checksums.isDamaged(segment)) return true;

  const client = connection.half(opener);
  const server = connection.half(opposite(opener));
  const flags = segment.flags & (TcpFlag.syn | TcpFlag.ack | TcpFlag.rst);
  const start = seqAdd(segment.seq, 1);
  const mayBeRetransmission = nanosBetween(opened, segment.packet) >= MIN_RETRANSMISSION_NANOS;

  if (flags === TcpFlag.ack) {
    chooseStart(entry, opposite(opener), direction === opener ? segment.ack : segment.seq);
    return true;
  }
  if (flags === TcpFlag.syn) {
    entry.isSynRetransmitted = mayBeRetransmission && start === client.first && !server.ackSeen;
    return true;
  }

  const answersSyn = flags === (TcpFlag.syn | TcpFlag.ack) && direction !== opener && segment.ack === client.first;
  const hasNewStart = server.synSeen && start !== server.synNext;
  if (!answersSyn || !mayBeRetransmission || !hasNewStart) return true;

  const isHandshakeComplete = server.ackSeen || server.highestSeen !== server.synNext;
  if (isHandshakeComplete) return !entry.isSynRetransmitted;

  entry.serverStarts = [...(entry.serverStarts ?? [server.synNext]), start].slice(-MAX_SYN_ACKS);
  server.restartAt(start);
  entry.analysis?.restartServerAt(start, segment.seq);
  return true;
}

/** `used` is the server's first sequence number after the handshake. It lies beyond the start if the capture lacks segments. */
function chooseStart(entry: FlowEntry, serverDirection: Direction, used: number): void {
  const distance = (start: number) => seqDiff(used, start) >>> 0;
  const start = entry.serverStarts?.reduce((nearest, each) => (distance(each) < distance(nearest) ? each : nearest));
  const server = entry.connection.half(serverDirection);
  entry.serverStarts = null;
  if (start === undefined || start === server.synNext) return;
  server.restartAt(start);
  entry.analysis?.restartServerAt(start, start);
}
