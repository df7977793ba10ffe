import { contentBuffer, textAt } from './content.ts';
import type { Decoded } from './decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from './walk.ts';

const NUL = 0;

/** A GS2 header (RFC 5801, section 4): a channel binding flag and an optional authorization identity. */
const GS2 = /^(?:p=[^,]*|[ny]),(?:a=([^,]*))?,/;

/** What a client's SASL token says. Nothing secret is kept of it. */
export interface SaslToken {
  /** Whom the client wants to be; null where the token doesn't say it in plain text. */
  readonly user: string | null;
  /** The delegation token that it logs in by: the broker takes it for that token's owner (KIP-48). */
  readonly delegationToken: string | null;
  /** It holds a password, or a token that is as good as one. */
  readonly exposesSecret: boolean;
}

const SAYS_NOTHING: SaslToken = { user: null, delegationToken: null, exposesSecret: false };

/** The mechanism that a SaslHandshake request names; null where it wasn't decoded, or the broker doesn't have it. */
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

/** Reads a client's token. One that isn't the first of its mechanism says nothing: by its form alone a token tells nothing for sure. */
export function readSaslToken(mechanism: string | null, token: Buffer): SaslToken {
  if (mechanism === 'PLAIN') return plainToken(token);
  if (mechanism === 'OAUTHBEARER') return bearerToken(token);
  return mechanism?.startsWith('SCRAM-') ? scramToken(token) : SAYS_NOTHING;
}

/** Whether a server's token, sent without an error, ends the exchange with success. */
export function isLastToken(mechanism: string | null, token: Buffer): boolean {
  if (mechanism?.startsWith('SCRAM-')) return token.toString('latin1').startsWith('v=');
  if (mechanism === 'OAUTHBEARER') return token.length === 0;
  return true;
}

/** The nonce of a server's first or a client's final SCRAM message, which must be the same (RFC 5802, section 5.1); null for other tokens. */
export function scramNonce(mechanism: string | null, token: Buffer): string | null {
  if (!mechanism?.startsWith('SCRAM-')) return null;
  return /^(?:[cm]=[^,]*,)?r=([^,]+),/.exec(token.toString('latin1'))?.[1] ?? null;
}

/**
 * `[authorization id] NUL user NUL password` (RFC 4616). Kafka's server refuses an identity that isn't its user's (`PlainSaslServer.java`), so
 * that the user is who is served.
 */
function plainToken(token: Buffer): SaslToken {
  const first = token.indexOf(NUL);
  const second = token.indexOf(NUL, first + 1);
  if (first < 0 || second < 0) return SAYS_NOTHING;
  // A redacted capture has zeros in place of the token.
  const user = token.every((byte) => byte === 0) ? null : token.toString('utf8', first + 1, second);
  return { ...SAYS_NOTHING, user, exposesSecret: second + 1 < token.length };
}

/**
 * `n,[a=authorization id],n=user,r=nonce` (RFC 5802, section 7), in which `=2C` stands for a comma and `=3D` for an equals sign. With the
 * extension `tokenauth=true` the id of a delegation token stands in the user's place.
 */
function scramToken(token: Buffer): SaslToken {
  const [, name, extensions] = /^[nyp][^,]*,(?:a=[^,]*)?,(?:m=[^,]*,)?n=([^,]*),r=[^,]*(.*)/s.exec(token.toString('utf8')) ?? [];
  if (name === undefined) return SAYS_NOTHING;
  const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
  const isDelegated = extensions?.split(',').includes('tokenauth=true');
  return isDelegated ? { ...SAYS_NOTHING, delegationToken: user } : { ...SAYS_NOTHING, user };
}

/** RFC 7628, section 3.1. Which claim of the token names the user is the broker's affair, but an identity given must be that user. */
function bearerToken(token: Buffer): SaslToken {
  return { ...SAYS_NOTHING, user: GS2.exec(token.toString('utf8'))?.[1] || null, exposesSecret: token.includes('auth=Bearer ') };
}
