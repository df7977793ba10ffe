import { X509Certificate } from '../../base/platform/ciphers.ts';
import { uint16 } from '../../base/wire/bytes.ts';
import type { CertificateFacts } from './tls-facts.ts';

/** The attributes that RFC 2253, section 2.3, writes by name. Java writes all others as an OID and bytes. */
const NAMED_ATTRIBUTES = /^(?:CN|L|ST|O|OU|C|STREET|DC|UID)=/;

/**
 * The certificate's subject as a broker uses it for the principal: last part first (RFC 2253, section 2.1). Undefined if it has an
 * attribute that Java would write differently.
 */
export function distinguishedName({ subject }: CertificateFacts): string | undefined {
  const parts = subject.split(', ').reverse();
  return parts.every((part) => NAMED_ATTRIBUTES.test(part)) ? parts.join(',') : undefined;
}

/** The sender's own certificate, which is the first in a Certificate message. Null if there is none, or it can't be parsed. */
export function readCertificate(body: Buffer, isTls13: boolean): CertificateFacts | null {
  // TLS 1.3 puts a context before the list (RFC 8446, section 4.4.2; RFC 5246, section 7.4.2).
  const list = isTls13 ? 1 + (body[0] ?? 0) : 0;
  const from = list + 6;
  if (body.length <= from) return null;
  const length = ((body[list + 3] as number) << 16) | uint16(body, list + 4);
  try {
    const { subject, validTo } = new X509Certificate(body.subarray(from, from + length));
    return { subject: subject.split('\n').join(', '), notAfter: new Date(validTo).toISOString() };
  } catch {
    return null;
  }
}
