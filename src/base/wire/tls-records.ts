// Recognises TLS records by their first bytes (RFC 8446, sections 4 and 5.1).

const ALERT = 21;
const HANDSHAKE = 22;
const APPLICATION_DATA = 23;
const MAJOR_VERSION = 3;
const CLIENT_HELLO = 1;
const SERVER_HELLO = 2;

export function beginsClientHello(bytes: Uint8Array, start = 0, end = bytes.length): boolean {
  return beginsHello(bytes, start, end) && bytes[start + 5] === CLIENT_HELLO;
}

/** A handshake record with either hello, a 24-bit length below 64 KiB, and major version 3 in both the record and the message. */
export function beginsHello(bytes: Uint8Array, start = 0, end = bytes.length): boolean {
  const isHandshake = end - start > 9 && bytes[start] === HANDSHAKE && bytes[start + 1] === MAJOR_VERSION;
  const isHello = bytes[start + 5] === CLIENT_HELLO || bytes[start + 5] === SERVER_HELLO;
  return isHandshake && isHello && bytes[start + 6] === 0 && bytes[start + 9] === MAJOR_VERSION;
}

/** TLS 1.3 sends its alerts as application data. Also true if there are too few bytes to tell. */
export function mayBeginAlert(bytes: Uint8Array, start: number, end: number): boolean {
  return end - start < 2 || ((bytes[start] === ALERT || bytes[start] === APPLICATION_DATA) && bytes[start + 1] === MAJOR_VERSION);
}
