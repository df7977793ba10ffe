import type { PacketPosition } from '../capture/packet.ts';

/** Bytes of a client's that were sent again and again, and never acknowledged. */
export interface Unacknowledged {
  /** How often they were sent. */
  readonly times: number;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  /** How long the connection had been silent before. */
  readonly silentMillis: number;
}

/** What was seen of a connection, whatever it speaks. */
export interface ConnectionFacts {
  readonly client: string;
  readonly server: string;
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  /** How often the client asked for the connection; 0 where the capture lacks its beginning: then the server is who has the lower port, for want of better. */
  readonly attempts: number;
  /** Null where the server said nothing. */
  readonly answer: 'accepted' | 'refused' | null;
  readonly clientBytes: number;
  readonly serverBytes: number;
  /** The first bytes of each side; none where the capture lacks the connection's beginning. */
  readonly clientBegins: Uint8Array;
  readonly serverBegins: Uint8Array;
  /** Which side ended it, by FIN or RST; null where neither did. */
  readonly endedBy: 'client' | 'server' | null;
  /** That FIN or RST. */
  readonly ended: PacketPosition | null;
  /** It was an RST, as a socket sends that is closed with unread data (RFC 2525, section 2.17). */
  readonly isReset: boolean;
  readonly unacknowledged: Unacknowledged | null;
}

/** The connections of a run, which can be queried at any moment. */
export interface WatchedConnections {
  /** In the order in which they began. Positions are valid until the next packet is read. */
  facts(): ConnectionFacts[];
  /** How many are missing from the facts because of `MAX_WATCHED_CONNECTIONS`. */
  readonly dropped: number;
}
