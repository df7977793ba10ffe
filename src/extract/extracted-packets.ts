import { portOf } from '../contract/address.ts';
import type { ExtractNote } from '../pipeline/capture/extract-note.ts';
import { isLater, isSamePacket, type PacketPosition } from '../pipeline/capture/packet.ts';
import type { Closing, Exchange, Frame, KafkaConnection } from '../pipeline/kafka/exchange.ts';
import { hostPort } from '../pipeline/net/address.ts';
import { type Segment, TcpFlag } from '../pipeline/net/segment.ts';
import { ExtractedDirection } from './extracted-direction.ts';

const SIZE_BYTES = 4;
const ENDS = TcpFlag.fin | TcpFlag.rst;

interface ExtractedConnection {
  readonly client: string;
  /** One, or both of a server whose connections the host redirects. */
  readonly servers: readonly string[];
  readonly stream: number;
  /** TLS can only be decrypted from its beginning: all packets are taken. */
  readonly isWhole: boolean;
  readonly requests: ExtractedDirection;
  readonly responses: ExtractedDirection;
  /** The client's acknowledgment that ends the handshake was met. */
  isOpen: boolean;
  /** No other handshake between its endpoints was met since its own. */
  isCurrent: boolean;
  /** Its chosen frames lie between these packets. */
  first: PacketPosition;
  last: PacketPosition;
  /** Where the request begins that was chosen last, and whether that packet was taken. */
  lastRequest: PacketPosition;
  isWritten: boolean;
  /** The packet that ended it; null if the first reading met none. */
  end: PacketPosition | null;
}

/** What is taken of a segment: all of it where there is no note. */
export interface Taken {
  readonly note: ExtractNote | null;
}

/** Tells the packets that carry chosen exchanges, with the handshakes and the ends of their connections, from all others. */
export class ExtractedPackets {
  /** False if the first reading may have stopped before the ends of connections. */
  readonly #knowsAllEnds: boolean;
  readonly #connections = new Map<KafkaConnection, ExtractedConnection>();
  /** By source and destination port: all that is looked at of most segments. Connections one after the other may have the same. */
  readonly #byPorts = new Map<number, ExtractedConnection[]>();

  constructor(knowsAllEnds: boolean) {
    this.#knowsAllEnds = knowsAllEnds;
  }

  /** Some of them can only be read with the secrets of their TLS connections. */
  get needKeyLog(): boolean {
    return [...this.#connections.values()].some(({ isWhole }) => isWhole);
  }

  /** Chooses an exchange. */
  add({ connection, redirected, request, response }: Exchange): void {
    const extracted = this.#connectionOf(connection, redirected ?? [connection.server], request.first);
    const last = response?.last ?? response?.first ?? request.last ?? request.first;
    if (isLater(extracted.first, request.first)) extracted.first = request.first;
    if (isLater(last, extracted.last)) extracted.last = last;
    extracted.lastRequest = request.first;
    const { requests, responses } = extracted;
    const { headerBytes = 0 } = connection;
    if (headerBytes > 0 && requests.first === null && request.seq !== null)
      requests.add(0, headerBytes, (request.seq - request.streamOffset) | 0);
    addFrame(requests, request);
    if (response !== null) addFrame(responses, response);
  }

  closed(connection: KafkaConnection, { at }: Closing): void {
    const extracted = this.#connections.get(connection);
    if (extracted !== undefined) extracted.end = at;
  }

  /** What to take of a segment; null where it is left out. Segments come in the order of the capture. */
  take(segment: Segment): Taken | null {
    const candidates = this.#byPorts.get(portsKey(segment.sourcePort, segment.destinationPort));
    if (candidates === undefined) return null;
    const source = endpoint(segment, true);
    const destination = endpoint(segment, false);
    const ours = candidates.filter(
      ({ client, servers }) => (client === source && servers.includes(destination)) || (servers.includes(source) && client === destination),
    );
    const connection = ownerOf(segment, source, ours);
    if (connection === undefined || this.#isIgnoredReset(connection, segment)) return null;
    const taken = connection.isWhole ? { note: null } : takeOf(connection, segment, connection.client === source);
    if (taken !== null) for (const each of ours) each.isWritten ||= isSamePacket(segment.packet, each.lastRequest);
    return taken;
  }

  /** Without the packets around it, a reset that its receiver ignored would look like the end. */
  #isIgnoredReset({ isWhole, end, last }: ExtractedConnection, { flags, packet }: Segment): boolean {
    if (isWhole || (flags & TcpFlag.rst) === 0) return false;
    return end === null ? this.#knowsAllEnds || isLater(last, packet) : isLater(end, packet);
  }

  /** Each connection was met again up to its last chosen request: not so where a file was overwritten meanwhile, as by `tcpdump -W`. */
  get isComplete(): boolean {
    return [...this.#connections.values()].every(({ isWritten }) => isWritten);
  }

  #connectionOf(connection: KafkaConnection, servers: readonly string[], at: PacketPosition): ExtractedConnection {
    const known = this.#connections.get(connection);
    if (known !== undefined) return known;
    const { stream, client, tls, opened = at } = connection;
    const made: ExtractedConnection = {
      ...{ client, servers, stream, isWhole: tls !== undefined, isOpen: false, isCurrent: true, isWritten: false, end: null },
      ...{ requests: new ExtractedDirection(), responses: new ExtractedDirection(), first: opened, last: at, lastRequest: at },
    };
    this.#connections.set(connection, made);
    const clientPort = Number(portOf(client));
    const serverPorts = servers.map((server) => Number(portOf(server)));
    for (const key of new Set(serverPorts.flatMap((port) => [portsKey(clientPort, port), portsKey(port, clientPort)]))) {
      this.#byPorts.set(
        key,
        [...(this.#byPorts.get(key) ?? []), made].sort((a, b) => a.stream - b.stream),
      );
    }
    return made;
  }
}

/**
 * Which of the connections between the same endpoints a segment belongs to, by handshake, sequence numbers and place in the capture. Where TLS was
 * decrypted the numbers aren't known, and all connections between the endpoints are taken.
 */
function ownerOf(segment: Segment, source: string, connections: readonly ExtractedConnection[]): ExtractedConnection | undefined {
  const { flags, seq, ack, payloadLength, packet } = segment;
  const isOpening = (flags & (TcpFlag.syn | TcpFlag.ack)) === TcpFlag.syn;
  let owner: ExtractedConnection | undefined;
  let best = -1;
  for (const connection of connections) {
    const { client, requests, responses, first, last } = connection;
    if (connection.isWhole) return connection;
    const [own, other] = client === source ? [requests, responses] : [responses, requests];
    if (isOpening) connection.isCurrent = own.first === ((seq + 1) | 0);
    const hasBegun = !isLater(first, packet);
    const isDuring = hasBegun && !isLater(packet, last) && !isOpening;
    if (!(connection.isCurrent || isDuring) || !(own.isNear(seq) || other.isNear(ack))) continue;
    const offset = own.offsetOf(seq);
    const isChosen = own.within(offset, offset + payloadLength).length > 0;
    if (isChosen) connection.isCurrent = true;
    const rank = 4 * Number(isChosen) + 2 * Number(isDuring) + Number(hasBegun);
    if (rank > best || (rank === best && hasBegun)) [owner, best] = [connection, rank];
  }
  return owner;
}

function addFrame(direction: ExtractedDirection, { streamOffset, size, seq }: Frame): void {
  if (seq !== null) direction.add(streamOffset, SIZE_BYTES + size, seq);
}

function takeOf(connection: ExtractedConnection, segment: Segment, isFromClient: boolean): Taken | null {
  const { requests, responses } = connection;
  const [own, other] = isFromClient ? [requests, responses] : [responses, requests];
  const { flags, payloadLength } = segment;
  const isSyn = (flags & TcpFlag.syn) !== 0;
  own.first ??= isSyn ? (segment.seq + 1) | 0 : segment.seq;
  if ((flags & TcpFlag.ack) !== 0) other.first ??= segment.ack;
  if (isSyn) return { note: null };
  const offset = own.offsetOf(segment.seq);
  // For every segment, so that the offset stays right beyond 2 GiB where the capture lacks the other direction.
  const acknowledged = (flags & TcpFlag.ack) === 0 ? 0 : other.offsetOf(segment.ack);
  const parts = own
    .within(offset, offset + payloadLength)
    .map(({ start, end }) => ({ start: start - offset, end: end - offset, leftOut: own.leftOutBefore(start) }));
  if (parts.length === 0) {
    const opens = isFromClient && !connection.isOpen && offset === 0 && payloadLength === 0;
    if (!opens && (flags & ENDS) === 0) return null;
    parts.push({ start: payloadLength, end: payloadLength, leftOut: own.leftOutBefore(offset + payloadLength) });
  }
  connection.isOpen = true;
  const acknowledgedLeftOut = other.leftOutBefore(acknowledged);
  const [part] = parts;
  const isAll = parts.length === 1 && part?.start === 0 && part.end === payloadLength && part.leftOut === 0 && acknowledgedLeftOut === 0;
  return { note: isAll ? null : { parts, acknowledgedLeftOut } };
}

function portsKey(source: number, destination: number): number {
  return source * 0x10000 + destination;
}

function endpoint(segment: Segment, isSource: boolean): string {
  const { ipVersion } = segment;
  return isSource
    ? hostPort(ipVersion, segment.source0, segment.source1, segment.source2, segment.source3, segment.sourcePort)
    : hostPort(ipVersion, segment.destination0, segment.destination1, segment.destination2, segment.destination3, segment.destinationPort);
}
