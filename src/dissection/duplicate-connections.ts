import type { DiagnosticSink } from '../diagnostics.ts';
import { copyPosition, type PacketPosition, packetDiagnosticFields } from '../pipeline/capture/packet.ts';
import type { Exchange, KafkaConnection, TrafficSink } from '../pipeline/kafka/exchange.ts';
import { API_VERSIONS } from '../protocol/schema/api-keys.ts';
import type { DissectOptions } from './interfaces.ts';
import { ProxyLegs } from './proxy-legs.ts';

/**
 * Handles connections that a capture has twice: before and after NAT, or on both sides of a proxy. Without an observer, both copies are
 * printed. An observer gets only one: the first, or the second if the filter rejects the first.
 */
export class DuplicateConnections {
  readonly #options: Pick<DissectOptions, 'filter' | 'observer'>;
  readonly #legs = new ProxyLegs();
  #exchanges = 0;
  #first: PacketPosition | null = null;
  /** Why the first duplicate exchange is in the capture twice, for the diagnostic. */
  #reason = '';

  constructor(options: Pick<DissectOptions, 'filter' | 'observer'>) {
    this.#options = options;
  }

  /** Whether the connection is a duplicate that the observer must not see, because it sees the original. */
  isSuppressed(connection: KafkaConnection): boolean {
    const { observer } = this.#options;
    return observer !== undefined && !observer.wantsDuplicates && this.isCopy(connection);
  }

  /** Whether the connection is a duplicate of one that the filter admits. */
  isCopy(connection: KafkaConnection): boolean {
    const original = connection.duplicateOf;
    return original !== undefined && (this.#options.filter?.admitsConnection?.({ ...connection, ...original }) ?? true);
  }

  /** A sink that passes traffic to the observer, without that of suppressed duplicates; null if there is no observer. */
  get traffic(): TrafficSink | null {
    const { observer } = this.#options;
    if (observer === undefined) return null;
    const isNew = (connection: KafkaConnection) => !this.isSuppressed(connection);
    return {
      request: (connection, head, first) => {
        if (!observer.wantsDuplicates) this.#legs.began(connection, head);
        if (isNew(connection)) observer.request(connection, head, first);
        else if (this.#legs.isForwarded(connection)) observer.forwarded?.(connection);
      },
      call: (call) => {
        this.#legs.ended(call);
        if (isNew(call.connection)) observer.call(call);
      },
      gap: (connection) => isNew(connection) && observer.gap(connection),
      token: (connection, ...token) => isNew(connection) && observer.token(connection, ...token),
      tlsExpected: (connection, at) => isNew(connection) && observer.tlsExpected?.(connection, at),
      notKafka: (connection, ...found) => isNew(connection) && observer.notKafka(connection, ...found),
    };
  }

  /** Whether an exchange has the API versions that a broker offered to a proxy. */
  isForwardedVersions({ connection, apiKey }: Exchange): boolean {
    return apiKey === API_VERSIONS && this.#legs.isForwarded(connection);
  }

  /** Counts an exchange that passed the filter, if it is a duplicate. */
  add({ connection, request }: Exchange): void {
    const { client, server } = connection;
    const original = connection.duplicateOf;
    if (original === undefined || this.#exchanges++ > 0) return;
    this.#first = copyPosition(request.first);
    if (this.#legs.isForwarded(connection)) {
      this.#reason = `on both sides of a proxy: ${original.server} forwards to ${server}`;
      return;
    }
    const addresses = [
      ...(original.client === client ? [] : [`${original.client} and ${client} are one client`]),
      ...(original.server === server ? [] : [`${original.server} and ${server} are one server`]),
    ];
    const translation = addresses.join(', ') || `${client} → ${server} has two sets of sequence numbers`;
    this.#reason = `before and after address translation (NAT): ${translation}`;
  }

  /** Reports how many exchanges are in the capture twice. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#first === null) return;
    diagnostics.report({
      code: 'exchanges-translated',
      message: `${this.#exchanges} exchanges are there twice, ${this.#reason}`,
      ...packetDiagnosticFields(this.#first),
    });
  }
}
