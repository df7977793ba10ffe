import { type Segment, TcpFlag } from '../net/segment.ts';
import type { FlowEntry } from './flow-entry.ts';
import { seqDiff, seqGe, seqLe } from './seq.ts';
import type { Redirected } from './stream-sink.ts';

/** Connections remembered: on loopback an answer follows its request at once. */
const REMEMBERED = 64;
/** Bytes by which the numbers of a redirected connection's halves may differ when the second one is first seen. */
const MAX_BYTES_BETWEEN_HALVES = 0xffff;

/**
 * Finds the two halves of a redirected connection. Where a service mesh (Istio, Linkerd) or another rule of the host rewrites the address of a
 * server, a capture on loopback has the requests with the new one, and the answers with the one that the client asked for. Client and numbers fit
 * all the same.
 */
export class Redirects {
  /** The last connections that were opened: a ring. */
  readonly #recent: (FlowEntry | null)[] = new Array(REMEMBERED).fill(null);
  /** Sequence numbers of the segments that opened them: `npm run bench -- --only many`. */
  readonly #numbers = new Int32Array(REMEMBERED);
  #count = 0;

  /** `seq` is that of its first segment. */
  add(entry: FlowEntry, seq: number): void {
    const at = this.#count++ % REMEMBERED;
    this.#recent[at] = entry;
    this.#numbers[at] = seq;
  }

  /** The connection that a segment opens once more, between other endpoints; null where there is none. */
  openedBy(segment: Segment): FlowEntry | null {
    for (let at = this.#numbers.indexOf(segment.seq); at >= 0; at = this.#numbers.indexOf(segment.seq, at + 1)) {
      const entry = this.#recent[at];
      if (entry && repeatsFirstSegment(segment, entry)) return entry;
    }
    return null;
  }

  /** The connection whose other half a segment begins; null where there is none. */
  otherHalfOf(segment: Segment): FlowEntry | null {
    return this.#recent.find((entry) => entry !== null && isOtherHalf(segment, entry)) ?? null;
  }
}

/** Whether a segment between other endpoints begins a connection's second direction: nothing of that was seen, and both numbers fit. */
function isOtherHalf(segment: Segment, { key, connection, otherHalf, partOf }: FlowEntry): boolean {
  if (!key.sharesEndpoint(segment)) return false;
  const { seq, ack, flags } = segment;
  const [first, second] = [connection.half(0), connection.half(1)];
  if (second.hasPackets || connection.closed || otherHalf !== null || partOf !== null) return false;
  if ((flags & TcpFlag.ack) === 0 || !first.seen) return false;
  if ((flags & TcpFlag.syn) !== 0) return first.synSeen && first.synNext === ack;
  const acknowledgesFirst = seqGe(ack, first.lowestSeen) && seqLe(ack, first.highestSeen);
  return acknowledgesFirst && second.ackSeen && Math.abs(seqDiff(seq, second.acked)) <= MAX_BYTES_BETWEEN_HALVES;
}

/**
 * Whether a segment with the sequence number of a connection's first one is the same segment between other endpoints: a capture on a NAT
 * host has each packet twice. The other side can't have answered by then.
 */
function repeatsFirstSegment(segment: Segment, { key, connection }: FlowEntry): boolean {
  const { ack, flags } = segment;
  const second = connection.half(1);
  if (second.hasPackets || connection.half(0).synSeen !== ((flags & TcpFlag.syn) !== 0)) return false;
  if ((flags & TcpFlag.ack) !== 0 && (!second.ackSeen || second.lowestAck !== ack)) return false;
  return key.directionOf(segment) < 0;
}

/** The same connection before NAT, if the capture has both. Some programs use the same SYN numbers for all connections, so the data must match too. */
export function natOriginalOf({ openedBefore, connection }: FlowEntry): FlowEntry | null {
  const sent = connection.half(0);
  return !sent.synSeen || openedBefore?.connection.half(0).recentSums?.hasOneOf(sent.recentSums) ? openedBefore : null;
}

/** The server's two addresses, once both halves of a redirected connection were seen. */
export function redirectionOf({ key, otherHalf }: FlowEntry): Redirected | null {
  if (otherHalf === null) return null;
  // Both have the client in common.
  const isFromClient = key.endpoint(0) === otherHalf.key.endpoint(1);
  return isFromClient ? [key.endpoint(1), otherHalf.key.endpoint(0)] : [otherHalf.key.endpoint(1), key.endpoint(0)];
}
