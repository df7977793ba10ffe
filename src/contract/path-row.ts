import type { Count, Time } from './scalars.ts';

/** One direction of a network path. */
export interface PathDirectionMembers {
  /** Bytes of TCP payload, not counting retransmissions. */
  readonly bytes: Count;
  /** Segments with data as they were on the wire, including retransmissions. Null without TCP headers, and in extracts. */
  readonly segments: Count | null;
  /** A lower bound for the segments that the network lost. Null if the capture has no ACKs from which to infer it. */
  readonly lost: Count | null;
  /** How often the receiver advertised a zero window. */
  readonly zeroWindows: Count | null;
  /** Bytes in each of several equal intervals of the selected time range. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** The network path between a client host and a server, from TCP and IP headers. Counts cover the whole capture. */
export interface PathRow {
  readonly type: 'path';
  /** The client's address, without a port. */
  readonly client: string;
  readonly server: string;
  /** The client ids seen on this path; null if the Kafka traffic can't be read. */
  readonly clientIds: readonly string[] | null;
  readonly connections: Count;
  /** The number of connections with a TCP reset. */
  readonly resets: Count;
  /** The minimum round-trip time between client and server: the sum of both sides of the capture point. */
  readonly rttMs: number | null;
  /** The lowest MTU that routers reported by ICMP, in either direction; absent if none did. */
  readonly pathMtu?: Count;
  readonly toServer: PathDirectionMembers;
  readonly toClient: PathDirectionMembers;
  /** The faults that findings report for this path. */
  readonly faults: readonly PathFaultKind[];
  /** Present if most of the server's traffic can't be read. It covers the path's connections without a readable request. */
  readonly fromHeaders?: HeaderMembers;
}

/** What TCP headers show of some connections. Reply times and silences are those of the selected time range. */
export interface HeaderMembers {
  /** Connections that began before the capture. */
  readonly oldConnections: Count;
  readonly newConnections: Count;
  /** Connections were dropped at a limit, so these two counts may be too low. */
  readonly isLowerBound?: true;
  /** Of the connections that pause between requests. Null if none has ten replies. */
  readonly replyTime: ReplyTime | null;
  /** Likewise of those that ask again at once, as long polls and saturated producers do. */
  readonly backToBack: ReplyTime | null;
  /** How often the server sent no data to any captured client for 2 s or more, while these connections waited unusually long. */
  readonly silences: Count;
  readonly longestSilenceMs: number | null;
  /** When the wait with the longest silence began. */
  readonly longestSilenceTime: Time | null;
}

/** The time from a client's first unanswered data to the server's next data. Pipelined requests take longer than this. */
export interface ReplyTime {
  readonly connections: Count;
  /** Estimated from a sample of each connection's replies. */
  readonly medianMs: number;
}

/** A fault on a network path. `unacknowledged`: data was not acknowledged, and the capture doesn't point to a single cause. */
export type PathFaultKind =
  | 'cut'
  | 'mtu'
  | 'idle-drop'
  | 'accept-queue'
  | 'unacknowledged'
  | 'idle-reset'
  | 'reset'
  | 'client-window'
  | 'server-window'
  | 'loss'
  | 'window'
  | 'nagle';

/** The faults in which data was not acknowledged for seconds. */
export const unacknowledgedKinds: readonly PathFaultKind[] = ['cut', 'mtu', 'idle-drop', 'accept-queue', 'unacknowledged'];
