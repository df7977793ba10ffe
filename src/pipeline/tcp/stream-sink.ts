import type { PacketPosition } from '../capture/packet.ts';

/** A half of a connection: 0 is what the first endpoint sends, 1 what the second sends. */
export type Direction = 0 | 1;

export function opposite(direction: Direction): Direction {
  return direction === 0 ? 1 : 0;
}

/** Whether a packet is one of those asked for. The position is borrowed. */
export type PositionTest = (at: PacketPosition) => boolean;

/** How a connection is encrypted. */
export interface Encryption {
  /** `TLSv1.3` */
  readonly version: string;
  /** `TLS_AES_256_GCM_SHA384` */
  readonly cipher: string;
}

/** The two addresses of a server whose connections a host redirects, as for the sidecar of a service mesh: where requests go to, and where answers come from. */
export type Redirected = readonly [to: string, from: string];

/** The first FIN of a connection, or the first reset that its receiver did not ignore. */
export interface ConnectionEnd {
  readonly at: PacketPosition;
  /** Who closed. It is the other side if the segment at `at` answers a FIN that the capture lacks. */
  readonly by: Direction;
  readonly isReset: boolean;
}

/** When a connection was opened and how it ended, as far as the capture has shown it yet. */
export interface LifetimeFacts {
  /** The first packet of its handshake. */
  readonly opened: PacketPosition | null;
  /** Until the sink is closed, later packets can show that a reset was ignored. */
  readonly end: ConnectionEnd | null;
}

/** What a sink leaves behind when its connection is evicted. */
export interface Suspension extends StreamSinkFactory {
  /** Nothing is under way, so that nothing is lost. */
  readonly isIdle: boolean;
}

/** A TCP connection as its stage sees it. */
export interface TcpConnection {
  /** Number from 0, as Wireshark counts `tcp.stream`. */
  readonly stream: number;
  /** The endpoint that sends direction 0 or 1: `192.0.2.1:51234`. */
  endpoint(direction: Direction): string;
  /** Direction of the endpoint that opened the connection, as SYN or SYN+ACK tell; null where the handshake is missing. */
  readonly opener: Direction | null;
  /** A guess at the opener, for a protocol that doesn't tell. */
  readonly likelyClient?: Direction;
  /** What is delivered first of a direction, bytes or a gap, is known to be its beginning. */
  beginsWhole(direction: Direction): boolean;
  /** TCP sequence number, as int32, of the byte at that offset of a direction; null where the packets have no such numbers. */
  seqAt(direction: Direction, streamOffset: number): number | null;
  /** The capture holds a packet that this endpoint sent. */
  hasPackets(direction: Direction): boolean;
  readonly lifetime?: LifetimeFacts | undefined;
  /** Where its bytes were decrypted. */
  readonly tls?: Encryption;
  /** Name in the certificate that the opener showed (RFC 2253); null where it showed none, absent where that isn't known. */
  readonly certificateName?: string | null;
  /** Where a host redirects the connection: the server that one side sends to, and the one from which the answers come. Null until both were met. */
  readonly redirected?: Redirected | null;
  /** The same connection before NAT, with the same directions, if the capture has both. Only the later of the two has it. */
  readonly natDuplicateOf?: Pick<TcpConnection, 'stream' | 'endpoint'> | null;
  /** Bytes of a PROXY protocol header that the opener sent first: they aren't delivered, but stream offsets count them. */
  readonly headerBytes?: number;
  /** Whom that header names as the client: `203.0.113.24:51544`. */
  readonly proxiedFor?: string;
  /** The name that the client asked for in its TLS handshake (SNI). */
  readonly serverName?: string;
  /** From now on another sink takes what comes; absent where that can't be. */
  replaceSink?(sink: StreamSink): void;
}

/** Why bytes are missing: never captured, cut away by the snapshot length, or encrypted with a secret that isn't there. */
export type GapCause = 'gap' | 'snaplen' | 'not-decrypted';

/** How a connection came to its end: FIN from both sides, RST, the end of the capture, or room made for others. */
export type CloseCause = 'closed' | 'reset' | 'capture-ended' | 'evicted';

/** What is wrong with a segment. */
export type Suspicion =
  /** It differs from another copy of the same bytes. */
  | 'conflict'
  /** Its checksum is wrong though the direction's others are right; it is delivered, since no better copy came. */
  | 'damaged'
  /** Its checksum is wrong; it wasn't needed. */
  | 'damaged-copy'
  /** It came after its bytes were reported as missing, or after the direction was begun without them. */
  | 'late'
  /** It is a SYN that shows, late, that bytes before the first one delivered are missing. */
  | 'missing-beginning'
  /** Its sequence number lies beyond any window, or behind the FIN. */
  | 'stray';

/**
 * Takes the two byte streams of one connection, each in order and every byte once, as bytes or as part of a gap. Between the two
 * directions the order is that of cause: bytes come after those of the other direction that their sender had acknowledged.
 */
export interface StreamSink {
  /**
   * The next bytes of a direction: `bytes[start, end)`, borrowed until the call returns. Each call begins where a segment began, or
   * behind what an earlier segment had brought of it. `position` is borrowed as well.
   */
  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void;
  /** The next `length` bytes of a direction are missing. `position` is the packet that shows it. */
  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void;
  /** Something is wrong with `length` bytes of a segment. */
  suspect(direction: Direction, suspicion: Suspicion, length: number, position: PacketPosition): void;
  /** Whether anybody looks at the next `length` bytes of a direction; where not, their checksums needn't be verified. */
  wants(direction: Direction, length: number): boolean;
  /**
   * A direction ended with FIN and all its bytes were delivered. `unacknowledged` is the packet with the FIN, where the other side hasn't acknowledged all that
   * stands before it.
   */
  end(direction: Direction, unacknowledged?: PacketPosition): void;
  /** Called before an eviction: gives what opens the next sink, should the connection go on. Null or absent where it can't be resumed. */
  suspend?(): Suspension | null;
  /** Nothing more comes. Called once. */
  close(cause: CloseCause): void;
  /** Whether a request may still become known, or be answered, that began with a packet for which `isAsked` holds. */
  hasOpen(isAsked: PositionTest): boolean;
  /** Nothing of this connection is looked at any more: the reassembler may stop working on it. */
  readonly ignoring: boolean;
}

/** Makes the sink of a connection when its first byte or gap is delivered. */
export interface StreamSinkFactory {
  open(connection: TcpConnection): StreamSink;
}
