import { pluralizeRaw } from '../../base/text/quantities.ts';
import type { Unread } from '../../contract/unread.ts';
import type { DiagnosticSink, UnreadReason } from '../../diagnostics.ts';
import { packetDiagnosticFields } from '../../pipeline/capture/packet.ts';
import { oneWayDiagnostic } from '../../pipeline/kafka/loss-reports.ts';
import type { PartialRecord, TlsFacts, TlsIdentity, TlsSink, UndecryptedReason } from '../../pipeline/tls/tls-facts.ts';
import { tlsReasonText } from '../../wording/tls.ts';
import type { TrafficObserver } from '../interfaces.ts';

const UNREAD_REASONS: Readonly<Record<PartialRecord['cause'], UnreadReason>> = {
  'capture-began': 'capture-edge',
  'capture-ended': 'capture-edge',
  closed: 'connection-closed',
  reset: 'connection-closed',
  evicted: 'limit',
};

/** Reports the outcome of each TLS connection, as diagnostics and to the traffic observer. */
export class TlsReporter implements TlsSink {
  /** The connections whose server didn't respond with TLS. */
  unanswered = 0;
  /** A connection was given up before its secrets came through a pipe. */
  hasLateSecrets = false;
  readonly #undecrypted = new Map<UndecryptedReason, number>();
  #withoutHandshake = 0;
  #waiting = 0;
  readonly #diagnostics: DiagnosticSink;
  readonly #observer: TrafficObserver | null;

  constructor(diagnostics: DiagnosticSink, observer: TrafficObserver | null) {
    this.#diagnostics = diagnostics;
    this.#observer = observer;
  }

  /** The totals of the connections that may hold Kafka traffic, and of which no request was decrypted. Includes those that wait for secrets. */
  get undecrypted(): Unread[] {
    const counts = new Map(this.#undecrypted);
    if (this.#waiting > 0) counts.set('no-secret', (counts.get('no-secret') ?? 0) + this.#waiting);
    return Array.from(counts, ([tlsReason, count]) => ({
      reason: 'not-decrypted',
      diagnostic: 'not-kafka',
      tlsReason,
      count,
      bytes: 0,
      ...(tlsReason === 'no-key-log' && this.#withoutHandshake > 0 && { withoutHandshake: this.#withoutHandshake }),
    }));
  }

  waiting(connections: number): void {
    this.#waiting = connections;
  }

  tls(facts: TlsFacts): void {
    const { stream, client, server, first, decrypted, reason, undecrypted, alert, uncapturedClientBytes } = facts;
    const connection = `${client} → ${server}`;
    if (reason === 'not-answered') this.unanswered++;
    if (undecrypted !== null) this.#undecrypted.set(undecrypted, (this.#undecrypted.get(undecrypted) ?? 0) + 1);
    if (undecrypted === 'no-key-log' && !hasHello(facts)) this.#withoutHandshake++;
    if (alert !== null) {
      const message = `the ${alert.from} ${alert.words} (alert ${alert.name})`;
      this.#diagnostics.report({ code: 'tls-alert', message, ...packetDiagnosticFields(alert.at), stream, connection, side: alert.from });
    }
    if (uncapturedClientBytes !== undefined) {
      const position = { capture: first.capture, packet: first.number };
      this.#diagnostics.report({ ...oneWayDiagnostic('requests', uncapturedClientBytes), ...position, stream, connection });
    }
    if (reason !== null && !decrypted) {
      const message = `${describe(facts)}, can't be decoded: ${tlsReasonText(reason)}`;
      this.#diagnostics.report({ code: 'not-kafka', message, ...packetDiagnosticFields(first), stream, connection });
    }
    if (!decrypted) this.#observer?.notKafka({ stream, client, server, fromStart: true }, 'TLS', describe(facts), first);
    this.#observer?.tls?.(facts);
  }

  partialRecord({ stream, client, server }: TlsIdentity, { sender, bytes, cause, position }: PartialRecord): void {
    const isFirst = cause === 'capture-began';
    this.#diagnostics.report({
      code: isFirst ? 'frames-skipped' : 'frame-incomplete',
      message: isFirst
        ? `${pluralizeRaw(bytes, 'byte')} skipped to find the next TLS record`
        : `a TLS record ends after ${pluralizeRaw(bytes, 'byte')}`,
      ...packetDiagnosticFields(position),
      stream,
      connection: sender === 'client' ? `${client} → ${server}` : `${server} → ${client}`,
      side: sender,
      bytes,
      unreadReason: UNREAD_REASONS[cause],
    });
  }

  secretCameLate({ stream, client, server }: TlsIdentity): void {
    this.hasLateSecrets = true;
    const message = 'its TLS secrets came too late to decrypt it: read the capture from a file instead of a pipe';
    this.#diagnostics.report({ code: 'tls-not-decrypted', message, stream, connection: `${client} → ${server}` });
  }
}

function hasHello({ serverName, lacksServerName = false, cipher }: TlsFacts): boolean {
  return serverName !== null || lacksServerName || cipher !== null;
}

function describe({ version, serverName }: TlsFacts): string {
  const name = (version ?? 'TLS').replace('TLSv', 'TLS ');
  return serverName === null ? name : `${name}, server name "${serverName}"`;
}
