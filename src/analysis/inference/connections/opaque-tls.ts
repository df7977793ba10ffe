import { uint16 } from '../../../base/wire/bytes.ts';
import { MAX_LOGIN_RESPONSES } from '../../../pipeline/tcp/connection-facts.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';

// What the sizes and the order of TLS records show without decryption.

const TLS_RECORD_HEADER_BYTES = 5;
const TLS_RECORD_LENGTH_OFFSET = 3;
/** The sizes of an encrypted alert and of a Finished with SHA-256, including their record headers (RFC 8446, sections 4.4.4 and 5.2). */
export const ALERT_BYTES = 24;
export const FINISHED_BYTES = 58;
/** The most bytes that a client sends to log in, allowing for a certificate chain or a Kerberos ticket. */
const MAX_LOGIN_BYTES = 16 * 1024;

/** Whether the client began a TLS handshake, and sent too little to have finished it. */
export function isHandshakeUnfinished(connection: CapturedConnection): boolean {
  return isTls(connection.clientFirstBytes) && bytesAfterHello(connection) < FINISHED_BYTES;
}

/** The bytes that the client sent after its first TLS record, the ClientHello. */
export function bytesAfterHello({ clientBytes, clientFirstBytes }: CapturedConnection): number {
  return clientBytes - TLS_RECORD_HEADER_BYTES - uint16(clientFirstBytes, TLS_RECORD_LENGTH_OFFSET);
}

/**
 * Who closed a TLS connection. The server's FIN may only be its answer to the client's close_notify alert (RFC 8446, section 6.1), so the
 * first alert decides.
 */
export function tlsCloser({ endedBy, firstToAlert }: CapturedConnection): CapturedConnection['endedBy'] {
  return endedBy === 'server' ? (firstToAlert ?? endedBy) : endedBy;
}

export function mayBeOnlyLogin({ responses, clientBytes }: CapturedConnection): boolean {
  return responses <= MAX_LOGIN_RESPONSES && clientBytes < MAX_LOGIN_BYTES;
}
