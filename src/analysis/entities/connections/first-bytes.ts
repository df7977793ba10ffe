// Recognises protocols other than Kafka by the first bytes of a connection.

const TLS_ALERT = 21;
const TLS_HANDSHAKE = 22;

/** Whether bytes begin like a TLS record: a content type, and a version from 3.0 (SSL 3) to 3.4 (TLS 1.3). */
export function isTls(bytes: Uint8Array): boolean {
  return (bytes[0] === TLS_ALERT || bytes[0] === TLS_HANDSHAKE) && bytes[1] === 3 && (bytes[2] as number) <= 4;
}

export function beginsWith(bytes: Uint8Array, text: string): boolean {
  return [...text].every((character, index) => bytes[index] === character.charCodeAt(0));
}

/** The signatures of versions 1 and 2 of the PROXY protocol. */
export function isProxyHeader(bytes: Uint8Array): boolean {
  return beginsWith(bytes, 'PROXY ') || beginsWith(bytes, '\r\n\r\n\0\r\nQUIT\n');
}
