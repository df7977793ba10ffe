import type { PacketPosition } from '../capture/packet.ts';
import type { Encryption, Redirected } from '../tcp/stream-sink.ts';

/** By what a connection is known. */
export interface ConnectionName {
  /** Number from 0, as Wireshark counts `tcp.stream`. */
  readonly stream: number;
  /** `192.0.2.1:51234`, `[2001:db8::1]:9092`. */
  readonly client: string;
  readonly server: string;
}

/** A TCP connection that speaks Kafka. */
export interface KafkaConnection extends ConnectionName {
  /** Whom a PROXY protocol header names as the client, where one came first: `client` is a load balancer then. */
  readonly proxiedFor?: string;
  /** Bytes of that header. */
  readonly headerBytes?: number;
  /** The same connection at the other side of a translation of addresses (NAT) or of a TCP proxy: the capture has all of it twice, and this is the second time. */
  twin?: ConnectionName;
  /** The capture holds the connection's beginning (SYN). */
  readonly fromStart: boolean;
  /** The first packet of that handshake. */
  readonly opened?: PacketPosition;
  /** Where it was decrypted. */
  readonly tls?: Encryption;
  /** Whom a certificate says the client is; null where it showed none, absent where that isn't known. */
  readonly certificateName?: string | null;
  /** The name that the client asked for in its TLS handshake (SNI). */
  readonly serverName?: string;
}

/** Why an exchange isn't complete. */
export type Reason =
  | 'connection-reset'
  | 'connection-closed'
  | 'capture-ended'
  | 'no-server-packets'
  | 'not-answered-in-order'
  | 'gap'
  | 'snaplen'
  | 'not-decrypted'
  | 'malformed'
  | 'version-unsupported'
  | 'evicted'
  /** A Produce with acks 0. */
  | 'no-answer-asked'
  | 'frame-too-large';

/** One Kafka frame of an asked-for API, with the bytes that the capture holds of it. */
export interface Frame {
  /**
   * Size prefix first; shorter than `size + 4` where bytes are missing: it ends at the first that is. The frame's own copy, except in an
   * exchange of the `recordApis`, where they are borrowed.
   */
  readonly bytes: Uint8Array;
  /**
   * Bytes of records that are left out of `bytes`. Above 0, `bytes` are not those of the wire: records fields hold batch headers only, and
   * lengths are adjusted (`record-scan.ts`). Frames that are printed are never scanned.
   */
  readonly omittedBytes?: number;
  /** Value of the size prefix: bytes of the frame without it. */
  readonly size: number;
  /** Packet with the first byte. */
  readonly first: PacketPosition;
  /** Packet that completed the frame; null if it never ended. */
  readonly last: PacketPosition | null;
  /** Offset of the size prefix in its direction, counted from the first byte seen. */
  readonly streamOffset: number;
  /** TCP sequence number of its first byte, as int32; null where the packets have no such numbers. */
  readonly seq: number | null;
  /** Bytes from there to its last one, where it was encrypted: more than the frame has. */
  readonly encryptedBytes?: number;
  /** Why bytes are missing; null if none are. */
  readonly damage: Reason | null;
}

/** Whether both bodies of an exchange were decoded whole, a side is cut short or malformed, or no response was seen. */
export type Status = 'complete' | 'partial' | 'unanswered';

/** What a request waited for before the broker began with it. */
export interface Waited {
  readonly nanos: number;
  /** API of the request before it on the connection, whose answer had to come first. */
  readonly behind: number;
  /** The part of it during which a quota throttled the connection. */
  readonly mutedNanos: number;
}

/** A request and its response, undecoded. The correlator makes one for each request of an asked-for API. */
export interface Exchange {
  readonly connection: KafkaConnection;
  /** Where a host redirects the connection: `connection.server` is one of these. */
  readonly redirected?: Redirected;
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  /** Bytes of the client id, null for null. Not necessarily UTF-8. */
  readonly clientId: Uint8Array | null;
  readonly request: Frame;
  readonly response: Frame | null;
  /** Null or absent where it was its turn at once, and where that isn't known. */
  readonly waited?: Waited | null;
  /** Null where the pair is whole. */
  readonly reason: Reason | null;
}

/** How a connection ended: `by`, `at` and `beganWithReset` are those of its `ConnectionEnd`. */
export interface Closing {
  readonly by: 'client' | 'server';
  readonly at: PacketPosition;
  readonly beganWithReset: boolean;
  /** Also true if a FIN came first, and a reset answered data that was still under way. */
  readonly endedWithReset: boolean;
}

/** Takes exchanges in the order in which they became complete, or were given up. */
export interface ExchangeSink {
  exchange(exchange: Exchange): void;
  /** Comes behind the connection's last exchange. */
  closed?(connection: KafkaConnection, closing: Closing): void;
}

/** Header-level facts of a request of any API, and of its answer. */
export interface Call {
  readonly connection: KafkaConnection;
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  /** Null for a null client id, and where bytes of it are missing. */
  readonly clientId: Uint8Array | null;
  /** Bytes with the size prefix. */
  readonly requestBytes: number;
  readonly first: PacketPosition;
  /** Null if the request never ended. */
  readonly last: PacketPosition | null;
  /** Null where no answer was seen. */
  readonly response: { readonly bytes: number; readonly first: PacketPosition; readonly last: PacketPosition | null } | null;
  /** Null or absent where it was its turn at once, and where that isn't known. */
  readonly waited?: Waited | null;
  /** Why no answer was seen, or not all of it; null where all was, and where none was asked for (Produce with acks 0). */
  readonly reason: Reason | null;
}

/** What the first bytes of a request say. */
export interface RequestHead {
  readonly apiKey: number;
  readonly correlationId: number;
  readonly clientId: Uint8Array | null;
  /** Of the whole frame, with its size prefix. */
  readonly bytes: number;
}

/** Takes the requests of all APIs as they are answered or given up, and what isn't Kafka. */
export interface TrafficSink {
  /** A request begins. `head` and `first` are borrowed, but the head's `clientId` may be kept. */
  request(connection: KafkaConnection, head: RequestHead, first: PacketPosition): void;
  /** A request was answered or given up. Comes before the exchange of an API that was asked for. */
  call(call: Call): void;
  /** Bytes of a connection are missing: requests, tokens or answers may be among them. */
  gap(connection: KafkaConnection): void;
  /** Bytes of a SASL token that a client sent without a Kafka header (after SaslHandshake 0). Borrowed, like `first`; never to be printed. */
  token(connection: KafkaConnection, bytes: Uint8Array, start: number, end: number, first: PacketPosition): void;
  /** A client that speaks plain text was answered in TLS. `position` is borrowed. */
  tlsExpected?(connection: KafkaConnection, position: PacketPosition): void;
  notKafka(connection: KafkaConnection, protocol: string, detail: string, position: PacketPosition): void;
}
