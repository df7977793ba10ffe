import { contentBuffer, textAt } from './content.ts';
import type { Decoded } from './decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from './walk.ts';

const NUL = 0;

/** A GS2 header (RFC 5801, section 4): a channel binding flag and an optional authorization identity. */
const GS2 = /^(?:p=[^,]*|[ny]),(?:a=([^,]*))?,/;

/** The non-secret facts in a client's SASL token. */
export interface SaslToken {
  /** The user that the client authenticates as; null if the token doesn't have it in plain text. */
  readonly user: string | null;
  /** The id of the delegation token that the client uses. The broker treats the client as the token's owner (KIP-48). */
  readonly delegationToken: string | null;
  /** The token contains a password or a bearer token. */
  readonly exposesSecret: boolean;
}

const NO_FACTS: SaslToken = { user: null, delegationToken: null, exposesSecret: false };

/** The mechanism that a SaslHandshake request names; null if it wasn't decoded, or the broker rejected it. */
export function handshakeMechanism(request: Decoded, response: Decoded | null): string | null {
  const error = response === null ? NO_ENTRY : memberEntry(response, bodyEntry(response), 'errorCode');
  if (error !== NO_ENTRY && auxAt(response as Decoded, error) !== 0) return null;
  return textAt(request, memberEntry(request, bodyEntry(request), 'mechanism'));
}

/** The token in a SaslAuthenticate request or response; null where there is none. Borrows the frame's bytes. */
export function saslBytes(message: Decoded): Buffer | null {
  const token = memberEntry(message, bodyEntry(message), 'authBytes');
  return token === NO_ENTRY || auxAt(message, token) < 0 ? null : contentBuffer(message, token);
}

/**
 * Reads a client's token. Only the first token of an authentication yields facts. The mechanism must be known, because the form of a token
 * alone is ambiguous.
 */
export function readSaslToken(mechanism: string | null, token: Buffer): SaslToken {
  if (mechanism === 'PLAIN') return plainToken(token);
  if (mechanism === 'OAUTHBEARER') return bearerToken(token);
  return mechanism?.startsWith('SCRAM-') ? scramToken(token) : NO_FACTS;
}

/** Whether a server's token, sent without an error code, completes the authentication. */
export function isLastToken(mechanism: string | null, token: Buffer): boolean {
  if (mechanism?.startsWith('SCRAM-')) return token.toString('latin1').startsWith('v=');
  if (mechanism === 'OAUTHBEARER') return token.length === 0;
  return true;
}

/** The nonce of a SCRAM server-first or client-final message; null for other tokens. The two must match (RFC 5802, section 5.1). */
export function scramNonce(mechanism: string | null, token: Buffer): string | null {
  if (!mechanism?.startsWith('SCRAM-')) return null;
  return /^(?:[cm]=[^,]*,)?r=([^,]+),/.exec(token.toString('latin1'))?.[1] ?? null;
}

/**
 * `[authorization id] NUL user NUL password` (RFC 4616). Kafka rejects an authorization id that differs from the user
 * (`PlainSaslServer.java`), so the user is always the principal.
 */
function plainToken(token: Buffer): SaslToken {
  const first = token.indexOf(NUL);
  const second = token.indexOf(NUL, first + 1);
  if (first < 0 || second < 0) return NO_FACTS;
  // A redacted capture has zeros in place of the token.
  const user = token.every((byte) => byte === 0) ? null : token.toString('utf8', first + 1, second);
  return { ...NO_FACTS, user, exposesSecret: second + 1 < token.length };
}

/**
 * `n,[a=authorization id],n=user,r=nonce` (RFC 5802, section 7), in which `=2C` encodes a comma and `=3D` an equals sign. With the
 * extension `tokenauth=true`, the user field holds the id of a delegation token.
 */
function scramToken(token: Buffer): SaslToken {
  const [, name, extensions] = /^[nyp][^,]*,(?:a=[^,]*)?,(?:m=[^,]*,)?n=([^,]*),r=[^,]*(.*)/s.exec(token.toString('utf8')) ?? [];
  if (name === undefined) return NO_FACTS;
  const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
  const isDelegated = extensions?.split(',').includes('tokenauth=true');
  return isDelegated ? { ...NO_FACTS, delegationToken: user } : { ...NO_FACTS, user };
}

/** RFC 7628, section 3.1. The broker decides which claim of the token names the user, but an authorization id must equal that user. */
function bearerToken(token: Buffer): SaslToken {
  return { ...NO_FACTS, user: GS2.exec(token.toString('utf8'))?.[1] || null, exposesSecret: token.includes('auth=Bearer ') };
}
