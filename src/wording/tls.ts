import type { TlsReason, UndecryptedReason } from '../pipeline/tls/tls-facts.ts';

const words: Readonly<Record<TlsReason, string>> = {
  'no-key-log': 'no key log was read: give one with --keylog',
  'empty-key-log': 'the key log is empty',
  'no-secret': 'no key log has its secret: the log must begin before the connection',
  'one-side-only': 'the key log has the secret of one side only',
  'no-handshake': 'it began before the capture, and no secret was found to fit',
  'search-limit': 'it began before the capture, and the search for its secret reached the limit',
  'version-unsupported': 'only TLS 1.2 and 1.3 can be decrypted',
  'cipher-unsupported': 'its cipher suite is not supported',
  'plain-text-client': 'the client uses plain text, but the listener uses TLS',
  'not-answered': 'the server did not respond with TLS: it may use plain text, or be a proxy without a route',
  'handshake-failed': 'it ended before anything was sent',
  damaged: 'its records do not fit the secret in the key log',
  'not-kafka': 'it was decrypted, and is not Kafka',
};

/** Why a TLS connection couldn't be read as Kafka, in words. */
export function tlsReasonText(reason: TlsReason): string {
  return words[reason];
}

const remedies: Readonly<Record<UndecryptedReason, string>> = {
  'no-key-log': 'give a key log with --keylog',
  'empty-key-log': "the key log is empty: reconnect the client, or use the broker's key log",
  // A client that only reconnects may resume its TLS 1.2 session, which logs no secret.
  'no-secret': 'start the key log, then restart the client',
  'one-side-only': 'the key log is incomplete: copy it again',
  'no-handshake': 'reconnect the client during the capture',
  'search-limit': 'the search for secrets reached its limit: use a shorter key log, or capture fewer connections',
  'version-unsupported': words['version-unsupported'],
  'cipher-unsupported': 'the cipher suite is not supported',
  damaged: 'packets are missing or damaged: capture again',
};

/** What to do about TLS connections that were not decrypted for these reasons. */
export function tlsRemedyText(reasons: readonly UndecryptedReason[]): string {
  return reasons.map((reason) => remedies[reason]).join('; ');
}
