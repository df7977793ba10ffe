import type { TlsReason } from '../pipeline/tls/tls-facts.ts';
import type { SummaryRecord } from './records.ts';

const words: Readonly<Record<TlsReason, string>> = {
  'no-key-log': 'no key log was read: give one with --keylog',
  'no-secret': 'no key log has its secret: the log must begin before the connection',
  'one-side-only': 'the key log has the secret of one side only',
  'no-handshake': 'it began before the capture, and no secret was found to fit',
  'version-unsupported': 'only TLS 1.2 and 1.3 can be decrypted',
  'cipher-unsupported': 'its cipher suite is not supported',
  'plain-text-client': 'the client uses plain text, but the listener uses TLS',
  'not-answered': 'the server did not respond with TLS: the listener may use plain text',
  'handshake-failed': 'it ended before anything was sent',
  damaged: 'its records do not fit the secret in the key log',
  'not-kafka': 'it was decrypted, and is not Kafka',
};

/** Why a TLS connection couldn't be read as Kafka, in words. */
export function tlsReasonText(reason: TlsReason): string {
  return words[reason];
}

/** How many TLS connections may hold Kafka traffic that a key log would show. */
export function undecryptedCount({ connections, tlsUnanswered = 0 }: Pick<SummaryRecord, 'connections' | 'tlsUnanswered'>): number {
  return Math.max(0, connections.tls - tlsUnanswered);
}
