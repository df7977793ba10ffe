import { copyPosition, type PacketPosition, packetNamed } from '../capture/packet.ts';
import type { DiagnosticSink } from '../diagnostics.ts';
import type { Exchange, KafkaConnection, TrafficSink } from '../kafka/exchange.ts';
import type { DissectOptions } from './contract.ts';

/**
 * Connections that a capture has twice: before and after a host translated their addresses. Both are printed, but an observer counts one of them: the
 * first, or whichever the filter lets through.
 */
export class Twins {
  readonly #options: Pick<DissectOptions, 'filter' | 'observer'>;
  #exchanges = 0;
  #first: PacketPosition | null = null;
  /** Of the first exchange, which addresses are one's. */
  #addresses = '';

  constructor(options: Pick<DissectOptions, 'filter' | 'observer'>) {
    this.#options = options;
  }

  /** Whether the observer is told of a connection by its twin. */
  isTold(connection: KafkaConnection): boolean {
    const { twin } = connection;
    const { observer, filter } = this.#options;
    if (twin === undefined || observer === undefined || observer.tellsTwinsApart) return false;
    return filter?.admitsConnection?.({ ...connection, ...twin }) ?? true;
  }

  /** The observer's traffic, without what it is told already. */
  get traffic(): TrafficSink | null {
    const { observer } = this.#options;
    if (observer === undefined) return null;
    const isNew = (connection: KafkaConnection) => !this.isTold(connection);
    return {
      request: (connection, apiKey, clientId, first) => isNew(connection) && observer.request(connection, apiKey, clientId, first),
      call: (call) => isNew(call.connection) && observer.call(call),
      gap: (connection) => isNew(connection) && observer.gap(connection),
      token: (connection, ...token) => isNew(connection) && observer.token(connection, ...token),
      tlsExpected: (connection, at) => isNew(connection) && observer.tlsExpected?.(connection, at),
      notKafka: (connection, ...found) => isNew(connection) && observer.notKafka(connection, ...found),
    };
  }

  /** Counts an exchange that was chosen. */
  add({ connection, request }: Exchange): void {
    const { twin, client, server } = connection;
    if (twin === undefined || this.#exchanges++ > 0) return;
    this.#first = copyPosition(request.first);
    const addresses = [
      ...(twin.client === client ? [] : [`${twin.client} and ${client} are one client`]),
      ...(twin.server === server ? [] : [`${twin.server} and ${server} are one server`]),
    ];
    this.#addresses = addresses.join(', ') || `${client} → ${server} has two sets of sequence numbers`;
  }

  /** Says how many exchanges were there twice. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#first === null) return;
    diagnostics.report({
      code: 'exchanges-translated',
      message: `${this.#exchanges} exchanges are there twice, before and after address translation (NAT): ${this.#addresses}`,
      ...packetNamed(this.#first),
    });
  }
}
