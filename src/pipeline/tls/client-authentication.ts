import { distinguishedName, readCertificate } from './certificate.ts';
import { MessageType } from './handshake-messages.ts';
import type { CertificateFacts } from './tls-facts.ts';

/**
 * What a handshake shows of the client's certificate. A message that wasn't read may have been lost, so it counts as not sent only if the
 * messages before and after its place were read in direct succession (RFC 5246, section 7.3; RFC 8446, section 2).
 */
export class ClientAuthentication {
  /** Null if the client sent none, or it was not read. */
  certificate: CertificateFacts | null = null;
  /** The client was asked for a certificate, and sent an empty list. */
  hasDeclined = false;
  #serverOmitsRequest = false;
  #clientOmitsCertificate = false;
  /** A resumed session has no certificates in its handshake, but keeps the client's earlier identity. */
  #isFullHandshake = false;

  /** The server is known not to have asked for a certificate. */
  get isUnasked(): boolean {
    return this.#serverOmitsRequest || (this.#clientOmitsCertificate && this.#isFullHandshake);
  }

  /** The name in the certificate. Null if the client is known to have sent none, and undefined if neither is known. */
  get name(): string | null | undefined {
    if (this.certificate !== null) return distinguishedName(this.certificate);
    return this.hasDeclined || this.isUnasked ? null : undefined;
  }

  readClientMessage(type: number, body: Buffer, previousType: number | null, isTls13: boolean): void {
    if (type === MessageType.certificate) {
      this.hasDeclined = body.every((byte) => byte === 0);
      this.certificate ??= readCertificate(body, isTls13);
    }
    if (type === MessageType.clientKeyExchange) this.#isFullHandshake = true;

    const wouldFollowCertificate = type === (isTls13 ? MessageType.finished : MessageType.clientKeyExchange);
    if (wouldFollowCertificate && previousType === MessageType.clientHello) this.#clientOmitsCertificate = true;
  }

  readServerMessage(type: number, previousType: number | null, isTls13: boolean): void {
    if (type === MessageType.certificate || type === MessageType.certificateVerify) this.#isFullHandshake = true;

    const wouldFollowRequest = type === (isTls13 ? MessageType.certificate : MessageType.serverHelloDone);
    if (wouldFollowRequest && previousType !== null && previousType !== MessageType.certificateRequest) this.#serverOmitsRequest = true;
  }
}
