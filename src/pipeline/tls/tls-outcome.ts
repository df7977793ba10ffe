import type { StreamSink } from '../tcp/stream-sink.ts';
import { cipherSuiteName } from './cipher-suites.ts';
import type { DecryptionState } from './decryption-state.ts';
import { type Session, TLS_1_2, versionNames } from './session.ts';
import { type CertificateFacts, isUndecryptedReason, type TlsFacts, type TlsIdentity, type TlsReason } from './tls-facts.ts';

/** What is known about a TLS connection when it ends, or when decryption is abandoned. */
interface TlsOutcome extends Pick<TlsFacts, 'first' | 'certificate' | 'alert'> {
  readonly identity: TlsIdentity;
  readonly session: Session;
  readonly sides: readonly [DecryptionState, DecryptionState];
  readonly clientCertificate: CertificateFacts | null;
  /** Null if no application data was decrypted. */
  readonly plaintextSink: Pick<StreamSink, 'ignoring'> | null;
  readonly isClientKnown: boolean;
  /** The rest of the connection is not read. */
  readonly isIgnored: boolean;
  readonly hasGap: boolean;
  /** The bytes that the server has acknowledged, if the capture has no packet of the client; else 0. */
  readonly uncapturedClientBytes: number;
  /** The client may have sent application data, and none of it was decrypted. */
  readonly mayHideRequests: boolean;
  readonly reachedSearchLimit: boolean;
  /** What the run has for all of its connections. */
  readonly secrets: { readonly hasKeyLog: boolean; readonly hasSecrets: boolean };
}

export function tlsFactsOf(outcome: TlsOutcome): TlsFacts {
  const { identity, first, certificate, clientCertificate, alert, uncapturedClientBytes } = outcome;
  const { client, server, suite, version } = outcome.session;
  const reason = reasonOf(outcome);

  return {
    stream: identity.stream,
    client: identity.client,
    server: identity.server,
    first,
    serverName: client?.serverName ?? null,
    ...(client?.serverName === null && { lacksServerName: true }),
    version: version === null ? null : (versionNames.get(version) ?? `0x${version.toString(16)}`),
    cipher: server === null ? (suite?.name ?? null) : cipherSuiteName(server.suite),
    certificate,
    ...(alert?.from === 'server' && clientCertificate && { clientCertificate }),
    decrypted: reason === null || outcome.plaintextSink !== null,
    reason,
    undecrypted: isUndecryptedReason(reason) && (outcome.isIgnored || outcome.mayHideRequests) ? reason : null,
    alert,
    // With plaintext, the Kafka stage reports the missing direction.
    ...(outcome.plaintextSink === null && uncapturedClientBytes > 0 && { uncapturedClientBytes }),
  };
}

/** Why decryption failed in one direction or both; null if it didn't. */
function reasonOf(outcome: TlsOutcome): TlsReason | null {
  const { plaintextSink, alert, sides } = outcome;
  if (plaintextSink?.ignoring) return 'not-kafka';
  if (plaintextSink === null && alert !== null) return 'handshake-failed';

  const [first, second] = sides;
  const hasFailures = first.failures + second.failures > 0;
  if (outcome.reachedSearchLimit && sides.some((side) => !side.hasDecrypted && side.failures > 0)) return 'search-limit';
  if (!first.hasDecrypted && !second.hasDecrypted) return reasonNothingDecrypted(outcome, hasFailures);
  if (first.hasDecrypted !== second.hasDecrypted && hasFailures) return 'one-side-only';

  if (!outcome.mayHideRequests) return null;
  return outcome.hasGap ? 'damaged' : 'no-secret';
}

function reasonNothingDecrypted({ session, hasGap, isClientKnown, secrets }: TlsOutcome, hasFailures: boolean): TlsReason {
  const { client, server, suite, version } = session;
  if (server !== null) {
    if (version !== null && version < TLS_1_2) return 'version-unsupported';
    if (suite === null) return 'cipher-unsupported';
  }

  const hadNothingToDecrypt = !hasFailures && !hasGap && isClientKnown;
  if (hadNothingToDecrypt) return server === null && client !== null ? 'not-answered' : 'handshake-failed';

  if (!secrets.hasSecrets) return secrets.hasKeyLog ? 'empty-key-log' : 'no-key-log';
  if (client === null || (server === null && session.hasSecrets)) return 'no-handshake';
  return session.hasSecrets ? 'damaged' : 'no-secret';
}
