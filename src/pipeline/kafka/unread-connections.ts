import { pluralizeRaw } from '../../base/text/quantities.ts';
import type { Diagnostic } from '../../diagnostics.ts';
import { MAX_KNOWN_BROKERS, MAX_UNREAD_CONNECTIONS, SEEK_BYTES } from '../../limits.ts';
import { type PacketPosition, packetDiagnosticFields } from '../capture/packet.ts';
import type { GapCause } from '../tcp/stream-sink.ts';
import { unreadReasonOf } from './conversation-side.ts';
import type { KafkaConnection } from './exchange.ts';
import type { ForeignProtocol } from './foreign-protocol.ts';
import type { KafkaOptions } from './kafka-options.ts';

/** The default of a producer's `batch.size`. Fewer bytes may well be the end of one request, and its response. */
const SIZEABLE_BYTES = 16 << 10;

export const NO_REQUEST_FOUND: ForeignProtocol = { name: 'unknown', detail: 'nothing like a Kafka request was seen' };

/** A connection that began before the capture, and in which no request was found. */
export interface UnreadConnection {
  /** Its `client` and `server` are in arbitrary order. */
  readonly connection: KafkaConnection;
  readonly position: PacketPosition;
  /** The captured payload of both directions. */
  readonly bytes: number;
  /** The endpoint that sent all of it, while the other one only acknowledged it; else null. */
  readonly onlySender: string | null;
  /** Why the capture lacks some of its bytes; null if it lacks none. */
  readonly loss: GapCause | null;
  /** The protocol that one of its segments looked like. */
  readonly resembles: ForeignProtocol | null;
}

/**
 * Reports the connections in which no request was found. Most are of other protocols, and the user misses nothing. But 5 MB without a
 * request, on a connection to an endpoint that serves Kafka requests on another, is Kafka traffic that we failed to read, and makes the
 * result incomplete. That other connection may come later, so a report may wait for the end of the capture.
 */
export class UnreadConnections {
  readonly #options: KafkaOptions;
  readonly #brokers = new Set<string>();
  readonly #waiting: UnreadConnection[] = [];

  constructor(options: KafkaOptions) {
    this.#options = options;
  }

  get brokers(): ReadonlySet<string> {
    return this.#brokers;
  }

  /** An endpoint received a Kafka request in plain text. */
  addBroker(endpoint: string): void {
    if (this.#brokers.size < MAX_KNOWN_BROKERS) this.#brokers.add(endpoint);
  }

  brokerAmong(endpoints: readonly string[]): string | undefined {
    return endpoints.find((endpoint) => this.#brokers.has(endpoint));
  }

  add(unread: UnreadConnection): void {
    const mayWait = unread.bytes > SIZEABLE_BYTES && this.#waiting.length < MAX_UNREAD_CONNECTIONS;
    if (mayWait && this.#brokerOf(unread) === undefined) this.#waiting.push(unread);
    else this.#report(unread);
  }

  /** No more brokers will be found. */
  end(): void {
    for (const unread of this.#waiting.splice(0)) this.#report(unread);
  }

  /** Reports a connection of another protocol. `bytes` is its payload, if all of it was counted. */
  reportForeign(connection: KafkaConnection, foreign: ForeignProtocol, position: PacketPosition, bytes?: number): void {
    const { name, detail, mistake } = foreign;
    this.#options.diagnostics.report({
      code: 'not-kafka',
      message: name === 'unknown' ? `not Kafka: ${detail}` : `${detail}, not Kafka in plain text: can't be decoded`,
      ...packetDiagnosticFields(position),
      stream: connection.stream,
      connection: `${connection.client} → ${connection.server}`,
      ...(bytes !== undefined && { bytes }),
      unreadReason: name === 'TLS' ? 'not-decrypted' : 'other-protocol',
    });
    this.#options.traffic?.notKafka(connection, name, detail, position, mistake);
  }

  #brokerOf({ connection }: UnreadConnection): string | undefined {
    return this.brokerAmong([connection.server, connection.client]);
  }

  #report(unread: UnreadConnection): void {
    const { connection, position, bytes, resembles } = unread;
    const { stream, client, server } = connection;
    const broker = this.#brokerOf(unread);
    const diagnostic = diagnosticOf(unread, broker);
    // The two ends were named in arbitrary order, and the broker belongs last.
    const name = broker === client ? `${server} → ${client}` : `${client} → ${server}`;
    if (diagnostic === null) this.reportForeign(connection, resembles ?? NO_REQUEST_FOUND, position, bytes);
    else this.#options.diagnostics.report({ ...diagnostic, ...packetDiagnosticFields(position), stream, connection: name, bytes });
  }
}

/** Why a connection that may be Kafka was not read; null if it is taken for another protocol. */
function diagnosticOf({ bytes, onlySender, loss, resembles }: UnreadConnection, broker: string | undefined): Diagnostic | null {
  const onlyServerMayHaveSent = onlySender !== null && (broker === undefined || onlySender === broker);
  const mayBeOneResponse = onlyServerMayHaveSent && bytes <= SEEK_BYTES;
  if (broker !== undefined && bytes > SIZEABLE_BYTES && !mayBeOneResponse) {
    const message = `no request was found in ${pluralizeRaw(bytes, 'byte')}, although the server is a Kafka broker`;
    return { code: 'connection-unreadable', message, unreadReason: unreadReasonOf(loss) };
  }

  if (resembles !== null) return null;
  if (loss !== null) {
    const message = `${pluralizeRaw(bytes, 'byte')} skipped: no request was found, so the protocol is unknown`;
    return { code: 'frames-skipped', message, unreadReason: unreadReasonOf(loss) };
  }
  if (mayBeOneResponse) {
    const message = 'protocol unknown: only one side sent data, perhaps the response to a request before the capture';
    return { code: 'not-kafka', message, unreadReason: 'capture-edge' };
  }
  if (broker === undefined) return null;
  return {
    code: 'not-kafka',
    message: 'protocol unknown: perhaps the end of a request from before the capture',
    unreadReason: 'capture-edge',
  };
}
