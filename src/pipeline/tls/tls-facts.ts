import type { PacketPosition } from '../capture/packet.ts';

/** Why a TLS connection, or a side of it, wasn't decrypted. */
export type TlsReason =
  /** No key log was given, and the capture holds no secrets. */
  | 'no-key-log'
  /** None of the secrets given is this connection's. */
  | 'no-secret'
  /** The secrets given open what one side sent. */
  | 'one-side-only'
  /** Its handshake isn't in the capture, or not all of it, and no secret was found to fit. */
  | 'no-handshake'
  | 'version-unsupported'
  | 'cipher-unsupported'
  /** The client speaks plain text, and the listener TLS. */
  | 'plain-text-client'
  /** The server never answered in TLS. */
  | 'not-answered'
  /** It ended before anything was sent. */
  | 'handshake-failed'
  /** The secret is there, but the records don't fit it. */
  | 'damaged'
  /** Decrypted: it holds something else than Kafka. */
  | 'not-kafka';

/** A certificate that a server showed. Its texts come from the wire: escape them before printing. */
export interface CertificateFacts {
  /** `CN=broker-1.example.com, O=Example` */
  readonly subject: string;
  /** UTC. @format date-time */
  readonly notAfter: string;
}

/** A side that says why it goes. */
export interface TlsAlert {
  readonly from: 'client' | 'server';
  readonly code: number;
  /** `unknown_ca` */
  readonly name: string;
  /** What the side did: `refused the certificate: unknown CA`. */
  readonly words: string;
  /** Owned. */
  readonly at: PacketPosition;
}

/** What was seen of a TLS connection, told once, when it ends or is given up. */
export interface TlsFacts {
  readonly stream: number;
  readonly client: string;
  readonly server: string;
  /** The first packet. Owned. */
  readonly first: PacketPosition;
  /** From the wire: escape it before printing. */
  readonly serverName: string | null;
  /** `TLSv1.3`; null where no ServerHello tells it. */
  readonly version: string | null;
  /** `TLS_AES_256_GCM_SHA384` */
  readonly cipher: string | null;
  readonly certificate: CertificateFacts | null;
  /** Something of what was sent could be read. */
  readonly decrypted: boolean;
  /** Null where all could be. */
  readonly reason: TlsReason | null;
  readonly alert: TlsAlert | null;
}

/** Which connection it is. */
export type TlsIdentity = Pick<TlsFacts, 'stream' | 'client' | 'server'>;

/** Takes what was seen of TLS connections. */
export interface TlsSink {
  tls(facts: TlsFacts): void;
  /** A secret came for a connection that had stopped waiting for it at `MAX_TLS_WAITING_BYTES`. */
  secretCameLate(connection: TlsIdentity): void;
}
