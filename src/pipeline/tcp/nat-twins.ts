// NAT changes addresses, but not sequence numbers. A twin is a connection whose numbers are those of another one. `redirects.ts` finds the
// twins that begin with the same segment. This file also finds those of which the capture lacks the first segment on one side.

import { int16, int32 } from '../../base/wire/bytes.ts';
import { hasNoControls } from '../../base/wire/text.ts';
import { MAX_HELD_BYTES } from '../../limits.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import type { FlowEntry } from './flow-entry.ts';
import { type FlowKey, isServerPort, portRank } from './flow-table.ts';
import type { HalfStream } from './half-stream.ts';
import { seqAdd, seqDiff, seqGe, seqLe, seqLt } from './seq.ts';
import { type Direction, type NatTwin, opposite } from './stream-sink.ts';

/** Of a Kafka request: the offsets of its API key, version and client id. A larger size is taken for bytes from the middle of a frame. */
const API_KEY_AT = 4;
const API_VERSION_AT = 6;
const CLIENT_ID_AT = 14;
const MAX_LIKELY_FRAME_BYTES = 64 << 20;

/** The connection that is probably this one before NAT. Only their data can confirm that. */
export function natTwinOf({ natCandidate, lateNatCandidate }: FlowEntry): FlowEntry | null {
  return natCandidate ?? lateNatCandidate;
}

/**
 * Whether a segment was captured nearer the client than `twin`, which began with the same sequence numbers. A segment is captured on its
 * sender's side first. The clocks of two capture points may reverse that order, but routing never raises a TTL. `ttlRise` is the segment's
 * TTL minus that of the twin's first segment.
 */
export function isNearerClient(segment: Segment, twin: FlowEntry, ttlRise: number): boolean {
  const isFirstCapture = followsBareAck(segment, twin);
  if (isFromServer(segment, twin.key, 0)) return !isFirstCapture && ttlRise <= 0;
  return isFirstCapture && ttlRise >= 0;
}

/** Whether `twin` began with an ACK without data, and lacks this segment, whose data has the same sequence number. */
export function followsBareAck(segment: Segment, twin: FlowEntry): boolean {
  return segment.payloadLength > 0 && twin.connection.half(0).highestSeen === segment.seq;
}

/**
 * `direction` is the segment's in `twin`. Without a handshake, the ports of both sides decide, since NAT may publish a broker on a port
 * that looks like a client's. If all look like that, the payload decides.
 */
function isFromServer(segment: Segment, twin: FlowKey, direction: Direction): boolean {
  if (isSyn(segment)) return (segment.flags & TcpFlag.ack) !== 0;

  const sourcePorts = [segment.sourcePort, direction === 0 ? twin.sourcePort : twin.destinationPort];
  const destinationPorts = [segment.destinationPort, direction === 0 ? twin.destinationPort : twin.sourcePort];
  const hasServerPort = sourcePorts.some(isServerPort) || destinationPorts.some(isServerPort);
  if (!hasServerPort && beginsFrame(segment)) return !beginsRequest(segment);

  return Math.min(...sourcePorts.map(portRank)) < Math.min(...destinationPorts.map(portRank));
}

function beginsFrame({ bytes, start, end }: Segment): boolean {
  if (end - start < CLIENT_ID_AT) return false;

  const size = int32(bytes, start);
  return size >= CLIENT_ID_AT - 4 && size <= MAX_LIKELY_FRAME_BYTES;
}

/** A response with a small correlation id begins like a Produce request, so the client id must be text too. Nearly all clients send one. */
function beginsRequest({ bytes, start, end }: Segment): boolean {
  const idBytes = int16(bytes, start + CLIENT_ID_AT - 2);
  const idStart = start + CLIENT_ID_AT;
  const hasClientId = idBytes > 0 && idStart + idBytes <= end && hasNoControls(bytes, idStart, idStart + idBytes);
  return hasClientId && bytes[start + API_KEY_AT] === 0 && bytes[start + API_VERSION_AT] === 0;
}

/** The direction of a connection whose last segment this one repeats, or whose next it is; null if there is none. */
export function continuedDirection(segment: Segment, { connection }: FlowEntry): Direction | null {
  if (connection.closed) return null;
  if (continues(segment, connection.half(0), connection.half(1))) return 0;
  return continues(segment, connection.half(1), connection.half(0)) ? 1 : null;
}

function continues(segment: Segment, half: HalfStream, other: HalfStream): boolean {
  const { seq, ack } = segment;
  if (isSyn(segment)) return other.synSeen && other.synNext === ack && (!half.seen || isRepeated(segment, half));

  const fitsSeq = half.isKnown && (seq === half.sendNext || isRepeated(segment, half));
  const acknowledgesSeen = other.seen && seqGe(ack, other.lowestSeen) && seqLe(ack, other.highestSeen);
  return fitsSeq && (acknowledgesSeen || (other.ackSeen && other.acked === ack));
}

function isSyn({ flags }: Segment): boolean {
  return (flags & TcpFlag.syn) !== 0;
}

function isRepeated(segment: Segment, half: HalfStream): boolean {
  return half.seen && seqAdd(segment.seq, isSyn(segment) ? 1 : segment.payloadLength) === half.highestSeen;
}

/** Records that `opened`, which begins with this segment, has the sequence numbers of a direction of `earlier`. */
export function noteLateTwins(opened: FlowEntry, segment: Segment, earlier: FlowEntry, direction: Direction): void {
  if (isBeforeNat(segment, earlier, direction)) earlier.lateNatCandidate = opened;
  else opened.lateNatCandidate = natTwinOf(earlier) ?? earlier;
}

/** A client's segment is captured before NAT first, and a server's segment after NAT first. */
function isBeforeNat(segment: Segment, earlier: FlowEntry, direction: Direction): boolean {
  const { connection, key } = earlier;
  const { opener } = connection.lifetime;
  const isServers = opener === null ? isFromServer(segment, key, direction) : direction !== opener;
  const server = isServers ? direction : opposite(direction);
  const fromServer = connection.half(server);
  const hasResponse = connection.delivery.sink !== null && fromServer.seen && fromServer.highestSeen !== fromServer.lowestSeen;
  const isFirstResponse = isServers && segment.seq === fromServer.lowestSeen;
  // Earlier responses may have been passed on with the addresses of `earlier`, which must then stay the original.
  if ((hasResponse && !isFirstResponse) || natTwinOf(earlier) !== null) return false;

  const half = connection.half(direction);
  const isSecondCapture = isRepeated(segment, half) && connection.half(opposite(direction)).acked === segment.ack;
  return isServers ? isSecondCapture : !isSecondCapture;
}

/** The directions of twins may be opposite, so a sequence number is looked for in both. */
export class NatTwinView implements NatTwin {
  readonly stream: number;
  readonly #entry: FlowEntry;

  constructor(entry: FlowEntry) {
    this.stream = entry.stream;
    this.#entry = entry;
  }

  get isWaiting(): boolean {
    return this.#entry.connection.delivery.isWaiting;
  }

  get isUnused(): boolean {
    const { delivery } = this.#entry.connection;
    return !delivery.closed && delivery.sink === null;
  }

  hasDelivered(seq: number): boolean {
    return this.#halves.some((half) => half.hasNextSeq && seqGe(seq, half.base) && seqLt(seq, half.next) && !half.gaps?.has(seq));
  }

  lacks(seq: number): boolean {
    if (this.#entry.connection.closed || this.hasDelivered(seq)) return false;
    return this.#halves.some(({ ackSeen, acked }) => ackSeen && seqLt(seq, acked) && seqDiff(acked, seq) <= MAX_HELD_BYTES);
  }

  get #halves(): HalfStream[] {
    const { connection } = this.#entry;
    return [connection.half(0), connection.half(1)];
  }
}
