// Recognises secrets among bytes whose meaning is unknown, such as those of a malformed message.

import { apiKeysOf, SASL_AUTHENTICATE } from './api-keys.ts';
import { findToken } from './sasl-tokens.ts';
import { endsLikeSecretKey, isSecretKey } from './secret-keys.ts';
import { containsCredentials } from './secret-texts.ts';

/** The APIs whose requests may carry a secret. */
export const secretRequestApis = apiKeysOf(
  ...['CreateTopics', 'AlterConfigs', 'IncrementalAlterConfigs', 'AlterUserScramCredentials', 'Envelope'],
  ...['SaslAuthenticate', 'RenewDelegationToken', 'ExpireDelegationToken'],
);

/** Enough for the longest suffix that marks a key as secret. */
const KEY_SUFFIX_BYTES = 32;

/** Offsets in a request frame, counted from its size prefix. */
const Offset = { apiKey: 4, version: 6, clientIdLength: 12, clientId: 14 } as const;
/** Requests with credentials are smaller. Larger sizes would also match two small numbers that are read two bytes too late. */
const MAX_REQUEST_SIZE = 0xffff;
/** These APIs have at most 8 versions so far. */
const MAX_VERSION = 15;
const FIRST_PRINTABLE = 0x20;

/**
 * Whether the bytes contain a SASL token or, without `showSecrets`, the key of a secret config, other credentials in text form, or the
 * header of another request that may carry a secret.
 */
export function showsSignOfSecret({ buffer, byteOffset, length }: Uint8Array, showSecrets: boolean): boolean {
  const bytes = Buffer.from(buffer, byteOffset, length);
  if (findToken(bytes) >= 0 || containsSecretRequest(bytes, showSecrets)) return true;
  return !showSecrets && (containsSecretKey(bytes) || containsCredentials(bytes.toString('latin1')));
}

/** Whether any text among these bytes ends like the key of a secret. */
function containsSecretKey(bytes: Buffer): boolean {
  for (let end = 1; end <= bytes.length; end++)
    if (endsLikeSecretKey(bytes, end) && isSecretKey(bytes.toString('latin1', Math.max(0, end - KEY_SUFFIX_BYTES), end))) return true;
  return false;
}

/** SCRAM credentials and delegation tokens look like any other bytes, so only their request's header reveals them. */
function containsSecretRequest(bytes: Uint8Array, showSecrets: boolean): boolean {
  // A header at offset 0 is the frame's own.
  for (let start = 1; start + Offset.clientId <= bytes.length; start++) {
    // All API keys fit into their second byte.
    if (bytes[start + Offset.apiKey] !== 0) continue;

    const apiKey = bytes[start + Offset.apiKey + 1] as number;
    const isSecret = showSecrets ? apiKey === SASL_AUTHENTICATE : secretRequestApis.has(apiKey);
    if (isSecret && beginsWithRequestHeader(bytes.subarray(start))) return true;
  }
  return false;
}

function beginsWithRequestHeader(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const size = view.getInt32(0);
  const clientIdLength = view.getInt16(Offset.clientIdLength);
  if (size > MAX_REQUEST_SIZE || view.getUint16(Offset.version) > MAX_VERSION || clientIdLength < -1) return false;

  const headerEnd = Offset.clientId + Math.max(0, clientIdLength);
  const hasBody = Offset.apiKey + size > headerEnd;
  return hasBody && bytes.subarray(Offset.clientId, headerEnd).every((byte) => byte >= FIRST_PRINTABLE);
}
