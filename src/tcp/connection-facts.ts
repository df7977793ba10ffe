import type { PacketPosition, PacketTime } from '../capture/packet.ts';

/** A wait is a stall from here on: four retransmission timeouts in a row on Linux. */
export const STALL_MILLIS = 3000;

export type Side = 'client' | 'server';

/** What was seen of a connection, whatever it speaks. */
export interface ConnectionFacts {
  readonly stream: number;
  readonly client: string;
  readonly server: string;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  /** SYNs of the client; 0 where the capture lacks the beginning, and the sides are a guess. */
  readonly attempts: number;
  /** Null where the server said nothing. */
  readonly answer: 'accepted' | 'refused' | null;
  readonly clientBytes: number;
  readonly serverBytes: number;
  /** The first bytes of each side; none where the capture lacks the connection's beginning. */
  readonly clientBegins: Uint8Array;
  readonly serverBegins: Uint8Array;
  /** How often the server sent data after the client had. */
  readonly responses: number;
  /** Who sent the first FIN or RST, captured or not; `network` for a reset with another TTL than that of its alleged sender. */
  readonly endedBy: Side | 'network' | null;
  /** The first captured FIN or RST. */
  readonly ended: PacketPosition | null;
  /** It was an RST, as a socket sends that is closed with unread data (RFC 2525, section 2.17). */
  readonly isReset: boolean;
  /** If its last segments with data are as small as a TLS alert, who sent the first of these. */
  readonly firstToAlert: Side | null;
  /** Bytes of its gaps that the receiver lacked too: the network dropped them, not the capture. */
  readonly droppedBytes: number;
  /** It has a segment without data. An export of the packets that Wireshark displays as Kafka has none. */
  readonly hasBareSegment: boolean;
}

/** A time in which one side's data did not get on. */
export interface Stall {
  /**
   * Whose turn it was. `unacknowledged` and `foreign-reset`: the network's. `zero-window`: the receiver's, which did not read.
   * `unanswered`: the server's, which had acknowledged the data and sent none to anybody.
   */
  readonly kind: 'unacknowledged' | 'foreign-reset' | 'zero-window' | 'unanswered';
  readonly stream: number;
  readonly client: string;
  readonly server: string;
  /** Whose data waited; of a reset, who got it. */
  readonly sender: Side;
  readonly first: PacketPosition;
  /** The last packet that shows it. A stall that didn't recover may have lasted longer. */
  readonly last: PacketPosition;
  /** Of a reset: how long data had been under way; 0 if none was. */
  readonly millis: number;
  readonly outcome: 'recovered' | 'closed' | 'open';
  readonly retransmissions: number;
  /** How long the capture had shown no packet of the connection before. */
  readonly idleMillis: number;
  /** What the path delivered in that direction meanwhile. */
  readonly passed: 'nothing' | 'smaller-segments' | 'other-connections';
  readonly ttls: readonly [ofReset: number, usual: number] | null;
}

export type StallCore = Pick<Stall, 'kind' | 'first' | 'last' | 'millis' | 'outcome'> & Partial<Stall>;

/** A series of short delays of one kind on a path. */
export interface Episode {
  /** Its events are repairs of lost segments, waits for a delayed ACK, or round trips in which a window or buffer held the sender. */
  readonly kind: 'loss' | 'nagle' | 'window';
  /** Null for loss, which counts both directions. */
  readonly sender: Side | null;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  readonly events: number;
  /** `loss`: segments sent meanwhile. `nagle`: delayed ACKs meanwhile. */
  readonly chances: number;
  /** `loss`: segments lost. `window`: bytes sent. */
  readonly amount: number;
  /** `loss`: events in which the receiver reported the hole. `window`: events that filled the receive window. */
  readonly confirmed: number;
  /** `loss`: segments that seemed lost, and arrived after their retransmission. */
  readonly revoked: number;
  /** How long data was held, in all and at most. */
  readonly millis: number;
  readonly longestMillis: number;
}

/** Takes the bytes of one direction of a path as they pass. `at` is borrowed. */
export interface ByteMeter {
  add(at: PacketTime, bytes: number): void;
}

export interface DirectionFacts {
  /** The headers of its packets were captured. */
  readonly isSeen: boolean;
  /** Of payload, each once. */
  readonly bytes: number;
  /** With data, as on the wire, retransmissions included. */
  readonly segments: number;
  /** Retransmitted segments that the receiver needed, and those that it didn't. */
  readonly lost: number;
  readonly spurious: number;
  /** How often the receiver's window closed. */
  readonly zeroWindows: number;
  /** The least time from a segment to its ACK: from the tap to the receiver and back. */
  readonly ackMillis: number | null;
  /** That ACK carried no data, so the time includes no work of the application. */
  readonly isAckBare: boolean;
  readonly meter: ByteMeter | null;
}

/** The connections between a client host and a server. */
export interface PathFacts {
  /** The endpoints of the first of them. */
  readonly client: string;
  readonly server: string;
  /** A SYN showed which side is the server. */
  readonly isServerCertain: boolean;
  readonly connections: number;
  /** Connections with a reset. */
  readonly resets: number;
  /** How many simultaneous captures saw it. */
  readonly taps: number;
  readonly toServer: DirectionFacts;
  readonly toClient: DirectionFacts;
  readonly episodes: readonly Episode[];
}

/** The part of the time from a request to its response that was not spent at the server, as far as it is known by now; else 0. */
export interface Travel {
  /** Of several taps, the one that has a segment first times it: this is what that adds to the time at the tap nearer the server. */
  readonly betweenTapsMillis: number;
  /** From that tap to the server and back. */
  readonly toServerMillis: number;
}

/** How far the clocks of two captures, by index, are apart. */
export interface ClockOffset {
  readonly behind: number;
  readonly ahead: number;
  readonly millis: number;
  /** Half the round trip between the two. */
  readonly errorMillis: number;
}

/** The connections of a run, which can be queried at any moment. */
export interface WatchedConnections {
  /** In the order in which they began. Positions are valid until the next packet is read. */
  facts(): ConnectionFacts[];
  paths(): PathFacts[];
  stalls(): Stall[];
  /** Of a connection's path. It keeps up to date. */
  travel(client: string, server: string): Travel | null;
  clockOffsets(): ClockOffset[];
  /** Set before the first packet by who wants bytes over time. */
  openMeter: (() => ByteMeter) | null;
  /** How many are missing from the facts because of `MAX_WATCHED_CONNECTIONS`. */
  readonly dropped: number;
}
