import type { PacketPosition, PacketTime } from '../capture/packet.ts';

/** A wait is a stall from here on: four retransmission timeouts in a row on Linux. */
export const STALL_MILLIS = 3000;

/** Smaller segments fit through any tunnel: IPv6 guarantees an MTU of 1280 (RFC 8200, section 5). */
export const FULL_SIZE_BYTES = 1200;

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
  /** Bytes of its gaps that the network dropped, not the capture: the receiver lacked them too, or never acknowledged them during a cut. */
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
  /** Up to `last`. Of a reset: how long data had been under way; 0 if none was. */
  readonly millis: number;
  /** How long it can have gone on without showing: until the next retransmission or window probe was due, or the capture ended. */
  readonly presumedMillis: number;
  readonly outcome: 'recovered' | 'closed' | 'open';
  readonly retransmissions: number;
  /** How long the capture had shown no packet of the connection before. */
  readonly idleMillis: number;
  /** Null unless it is `unacknowledged`. */
  readonly evidence: StallEvidence | null;
  readonly ttls: readonly [ofReset: number, usual: number] | null;
}

/** What the capture shows about why data was not acknowledged. Sizes are bytes of payload on the wire. */
export interface StallEvidence {
  /** The smallest segment that was lost. */
  readonly lostBytes: number;
  /** The largest segment that arrived behind the lost one, by SACK or duplicate ACKs; 0 if none did. */
  readonly sackedBytes: number;
  /** The retransmission that ended the stall; 0 if none did. */
  readonly repairBytes: number;
  /** Null where the data was dropped before it reached the tap, which then can't count them. */
  readonly failedRetransmissions: number | null;
  /** What the path delivered in that direction during the fault, compared with the lost segment. */
  readonly delivered: 'nothing' | 'smaller-segments' | 'equal-segments';
  /** The receiver's host sent a packet during the fault, on any connection. */
  readonly isReceiverHeard: boolean;
  /** It was the client's first data, and nothing shows that the server completed the handshake. */
  readonly isFirstData: boolean;
  readonly repeatedSynAcks: number;
  /** The MTU that a router reported for that direction of the path, after the stall had begun. */
  readonly icmpMtu: number | null;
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
  /** `loss`: events in which the receiver reported the hole. `window`: events that filled a receive window of known scale. */
  readonly confirmed: number;
  /**
   * Evidence against it. `loss`: segments that seemed lost, and arrived after their retransmission. `nagle`: events on connections that
   * mostly send small segments without waiting. `window`: events that left much of a receive window of known scale unused.
   */
  readonly contradicted: number;
  /** `loss`: flights that lost segments. One burst of loss may take many round trips to repair. */
  readonly bursts: number;
  /** Its first events, as evidence. */
  readonly examples: readonly EpisodeEvent[];
  /** How long data was held, in all and at most. */
  readonly millis: number;
  readonly longestMillis: number;
}

/** One delay of an episode: from the packet that had to wait, or was waited for, to the packet that ended the wait. */
export interface EpisodeEvent {
  readonly stream: number;
  readonly client: string;
  readonly sender: Side;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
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
  /** The least that routers reported by ICMP. */
  readonly mtu: number | null;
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
