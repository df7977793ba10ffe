import type { DiagnosticSink } from '../diagnostics.ts';
import { copyPosition, type PacketPosition, packetNamed } from '../pipeline/capture/packet.ts';
import type { Exchange, KafkaConnection, TrafficSink } from '../pipeline/kafka/exchange.ts';
import type { DissectOptions } from './interfaces.ts';
import { ProxyLegs } from './proxy-legs.ts';

/**
 * Connections that a capture has twice: before and after a host translated their addresses, or a proxy forwarded them. Both are printed, but an observer counts one of them: the
 * first, or whichever the filter lets through.
 */
export class Twins {
  readonly #options: Pick<DissectOptions, 'filter' | 'observer'>;
  readonly #legs = new ProxyLegs();
  #exchanges = 0;
  #first: PacketPosition | null = null;
  /** Why the first exchange is there twice. */
  #reason = '';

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
      request: (connection, head, first) => {
        if (!observer.tellsTwinsApart) this.#legs.began(connection, head);
        if (isNew(connection)) observer.request(connection, head, first);
        else if (this.#legs.has(connection)) observer.forwarded?.(connection);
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

  /** Counts an exchange that was chosen. */
  add({ connection, request }: Exchange): void {
    const { twin, client, server } = connection;
    if (twin === undefined || this.#exchanges++ > 0) return;
    this.#first = copyPosition(request.first);
    if (this.#legs.has(connection)) {
      this.#reason = `on both sides of a proxy: ${twin.server} forwards to ${server}`;
      return;
    }
    const addresses = [
      ...(twin.client === client ? [] : [`${twin.client} and ${client} are one client`]),
      ...(twin.server === server ? [] : [`${twin.server} and ${server} are one server`]),
    ];
    const translation = addresses.join(', ') || `${client} → ${server} has two sets of sequence numbers`;
    this.#reason = `before and after address translation (NAT): ${translation}`;
  }

  /** Says how many exchanges were there twice. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#first === null) return;
    diagnostics.report({
      code: 'exchanges-translated',
      message: `${this.#exchanges} exchanges are there twice, ${this.#reason}`,
      ...packetNamed(this.#first),
    });
  }
}
