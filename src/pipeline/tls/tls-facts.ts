import type { PacketPosition } from '../capture/packet.ts';
import type { CloseCause } from '../tcp/stream-sink.ts';

/** Why a TLS connection, or a side of it, wasn't decrypted. */
export type TlsReason =
  /** No key log was given, and the capture holds no secrets. */
  | 'no-key-log'
  /** A key log was given, but it holds no secrets. */
  | 'empty-key-log'
  /** None of the secrets given is this connection's. */
  | 'no-secret'
  /** The secrets given decrypt only one direction. */
  | 'one-side-only'
  /** The handshake is missing or incomplete in the capture, and none of the secrets fits. */
  | 'no-handshake'
  /** The handshake is missing in the capture, and the search for the secret reached its limit. */
  | 'search-limit'
  | 'version-unsupported'
  | 'cipher-unsupported'
  /** The client sends plain text to a TLS listener. */
  | 'plain-text-client'
  /** The server never answered in TLS. */
  | 'not-answered'
  /** The connection ended before any application data was sent. */
  | 'handshake-failed'
  /** The secret is known, but doesn't decrypt the records. */
  | 'damaged'
  /** It was decrypted, but doesn't carry Kafka. */
  | 'not-kafka';

const NOTHING_TO_DECRYPT = ['plain-text-client', 'not-answered', 'handshake-failed', 'not-kafka'] as const;

/** The reasons for which a connection may hold Kafka requests that could not be read. */
export type UndecryptedReason = Exclude<TlsReason, (typeof NOTHING_TO_DECRYPT)[number]>;

export function isUndecryptedReason(reason: TlsReason | null): reason is UndecryptedReason {
  return reason !== null && !NOTHING_TO_DECRYPT.some((each) => each === reason);
}

/** A certificate that a server or client showed. Its texts come from the wire: escape them before printing. */
export interface CertificateFacts {
  /** `CN=broker-1.example.com, O=Example`. It is empty if the certificate has only alternative names. */
  readonly subject: string;
  /** UTC. @format date-time */
  readonly notAfter: string;
  /** The host names and IP addresses among its subject alternative names; absent if it has none. */
  readonly altNames?: readonly string[];
}

/** A TLS alert that reports a failure. */
export interface TlsAlert {
  readonly from: 'client' | 'server';
  readonly code: number;
  /** `unknown_ca` */
  readonly name: string;
  /** What the side did: `refused the certificate: unknown CA`. */
  readonly words: string;
  /** A copy, which may be kept. */
  readonly at: PacketPosition;
}

/** The summary of a TLS connection. Reported once, when the connection ends or decryption is abandoned. */
export interface TlsFacts {
  readonly stream: number;
  readonly client: string;
  readonly server: string;
  /** The first packet. A copy, which may be kept. */
  readonly first: PacketPosition;
  /** From the wire: escape it before printing. */
  readonly serverName: string | null;
  /** The ClientHello was read, and has no server name. `serverName` is also null if the capture lacks the ClientHello. */
  readonly lacksServerName?: boolean;
  /** `TLSv1.3`; null if unknown. */
  readonly version: string | null;
  /** `TLS_AES_256_GCM_SHA384` */
  readonly cipher: string | null;
  readonly certificate: CertificateFacts | null;
  /** The client's certificate, if it was read and the server sent an alert. */
  readonly clientCertificate?: CertificateFacts;
  /** At least part of the traffic was decrypted. */
  readonly decrypted: boolean;
  /** Null if both directions could be decrypted. */
  readonly reason: TlsReason | null;
  /** Why none of the client's application data could be read. Null if some could, or if the client sent none. */
  readonly undecrypted: UndecryptedReason | null;
  readonly alert: TlsAlert | null;
  /** Set if nothing was decrypted, and the capture has no packet of the client: how many of its bytes the server had acknowledged. */
  readonly uncapturedClientBytes?: number;
}

/** The part of a TLS record that remains where the capture begins, or where the capture or the connection ends. */
export interface PartialRecord {
  readonly sender: 'client' | 'server';
  readonly bytes: number;
  readonly cause: 'capture-began' | CloseCause;
  readonly position: PacketPosition;
}

/** How far a run has got in searching for the secrets of connections that began before the capture. */
export interface SearchProgress {
  readonly trials: number;
  /** The connections whose secret was found. */
  readonly found: number;
}

/** Identifies a connection. */
export type TlsIdentity = Pick<TlsFacts, 'stream' | 'client' | 'server'>;

/** Receives the summaries of TLS connections. */
export interface TlsSink {
  tls(facts: TlsFacts): void;
  /** Called only for decrypted connections. */
  partialRecord(connection: TlsIdentity, part: PartialRecord): void;
  /** The number of connections that wait for their secrets has changed. */
  waiting(connections: number): void;
  /** A secret arrived for a connection that had stopped waiting for it because of `MAX_TLS_WAITING_BYTES`. */
  secretCameLate(connection: TlsIdentity): void;
}
