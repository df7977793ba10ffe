import { EXPIRE_DELEGATION_TOKEN, RENEW_DELEGATION_TOKEN, SASL_AUTHENTICATE } from './api-keys.ts';
import { findToken } from './sasl-tokens.ts';
import { secretRequestApis, showsSignOfSecret } from './secret-signs.ts';

/** For the APIs whose request body begins with a secret, the least size of that body: an empty token, or an HMAC and a duration. */
const MIN_BODY_BYTES: ReadonlyMap<number, number> = new Map([
  [SASL_AUTHENTICATE, 3],
  [RENEW_DELEGATION_TOKEN, 28],
  [EXPIRE_DELEGATION_TOKEN, 28],
]);

/** Fewer bytes after a zero byte are too few for a secret and its length. An id that is merely padded with zeros has none. */
const MIN_INCLUDED_BYTES = 4;
const FIRST_PRINTABLE = 0x20;

/** Stands for a client id that may be a misread secret. */
export const MASKED_CLIENT_ID: Uint8Array = Buffer.from('***');

/** Whether what was read as a client id may be a secret of the request's body. `bytesAfter` is the size of the rest of the frame. */
export function clientIdMayBeSecret(clientId: Uint8Array, apiKey: number, bytesAfter: number): boolean {
  // If the header lacks its client id, the secret takes its place.
  const lacksRoomForBody = bytesAfter < (MIN_BODY_BYTES.get(apiKey) ?? 0);
  if (lacksRoomForBody && clientId.length > bytesAfter) return true;
  if (apiKey === SASL_AUTHENTICATE && findToken(clientId) >= 0) return true;

  // Whatever API the header seems to name: a token, and the length before a secret, have control characters.
  if (clientId.some((byte) => byte < FIRST_PRINTABLE) && showsSignOfSecret(clientId, false)) return true;

  // A length that is too large makes the id include the beginning of the body, which has a zero byte.
  const zeroAt = clientId.indexOf(0);
  if (zeroAt < 0) return false;

  return secretRequestApis.has(apiKey) && clientId.subarray(zeroAt).filter((byte) => byte !== 0).length >= MIN_INCLUDED_BYTES;
}
