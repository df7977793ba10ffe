import { contentBuffer, textAt } from './content.ts';
import type { Decoded } from './decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from './walk.ts';

/** A GS2 header (RFC 5801, section 4): a channel binding flag and an optional authorization identity. The rest of the token follows. */
const GS2 = /^(?:p=[^,]*|[ny]),(?:a=([^,]*))?,(.*)/s;
/** An attribute of a SCRAM or OAUTHBEARER token. */
const KEY_AND_VALUE = /^[A-Za-z]+=[^\0]+$/;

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
 * alone is ambiguous. A malformed token yields no name, because a faulty client may have put its secret where the name belongs.
 */
export function readSaslToken(mechanism: string | null, token: Buffer): SaslToken {
  if (mechanism === 'PLAIN') return plainToken(token);
  if (mechanism === 'OAUTHBEARER') return bearerToken(token);
  return mechanism?.startsWith('SCRAM-') ? scramToken(token) : NO_FACTS;
}

/**
 * Whether a client's token is that of an IAM login at Amazon MSK. With OAUTHBEARER, the bearer token is then a signed URL for the action
 * kafka-cluster:Connect, in base64url.
 */
export function isIamToken(mechanism: string | null, token: Buffer): boolean {
  if (mechanism !== 'OAUTHBEARER') return mechanism === 'AWS_MSK_IAM';

  const [, bearer = ''] = /auth=bearer +([\w-]+)/i.exec(token.toString('latin1')) ?? [];
  return /[?&]Action=kafka-cluster(%3A|:)Connect\b/i.test(Buffer.from(bearer, 'base64url').toString('latin1'));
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
 * `[authorization id] NUL user NUL password` (RFC 4616). Kafka rejects any other number of parts, an empty user or password, and an
 * authorization id that differs from the user (`PlainSaslServer`), so the user is always the principal.
 */
function plainToken(token: Buffer): SaslToken {
  const parts = token.toString('utf8').split('\0', 4);
  const [authorizationId, user, password] = parts;
  if (parts.length === 3 && user && password && (authorizationId === '' || authorizationId === user))
    return { ...NO_FACTS, user, exposesSecret: true };
  // Of two different parts, only one can be the user.
  return { ...NO_FACTS, exposesSecret: Boolean(password) || new Set(parts.filter(Boolean)).size > 1 };
}

/**
 * `n,[a=authorization id],n=user,r=nonce[,extensions]` (RFC 5802, section 7; `ScramMessages.ClientFirstMessage`). With the extension
 * `tokenauth=true`, whose value may be in any case (`ScramExtensions`), the user field holds the id of a delegation token.
 */
function scramToken(token: Buffer): SaslToken {
  const [, , message = ''] = GS2.exec(token.toString('utf8')) ?? [];
  const [, name, rest = ''] = /^(?:m=[^,]+,)?n=([^,]*),r=[!-+\--~]+(,.*)?$/s.exec(message) ?? [];
  const extensions = rest.split(',').slice(1);
  if (!isSaslName(name) || !extensions.every((extension) => KEY_AND_VALUE.test(extension))) return NO_FACTS;
  const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
  const isDelegated = extensions.findLast((extension) => extension.startsWith('tokenauth='))?.toLowerCase() === 'tokenauth=true';
  return isDelegated ? { ...NO_FACTS, delegationToken: user } : { ...NO_FACTS, user };
}

/**
 * `n,[a=authorization id],^Aauth=Bearer token^A[extensions^A]^A` (RFC 7628, section 3.1; `OAuthBearerClientInitialResponse`). The broker
 * decides which claim of the token names the user, but an authorization id must equal that user.
 */
function bearerToken(token: Buffer): SaslToken {
  const text = token.toString('utf8');
  const [, name, message = ''] = GS2.exec(text) ?? [];
  const pairs = message.startsWith('\x01') && message.endsWith('\x01\x01') ? message.slice(1, -2).split('\x01') : [];
  const isWellFormed = pairs.every((pair) => KEY_AND_VALUE.test(pair)) && pairs.some((pair) => /^auth=bearer +\S+$/i.test(pair));
  return { ...NO_FACTS, user: isWellFormed && isSaslName(name) ? name : null, exposesSecret: /auth=bearer /i.test(text) };
}

/** In a name, `=2C` encodes a comma and `=3D` an equals sign, which must not occur otherwise (RFC 5802, section 5.1). */
function isSaslName(name: string | undefined): name is string {
  return name !== undefined && name !== '' && !/\0|=(?!2C|3D)/.test(name);
}
