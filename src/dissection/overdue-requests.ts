import { assignPosition, copyPosition, nanosBetween, type PacketPosition } from '../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { KafkaConnection } from '../pipeline/kafka/exchange.ts';
import { allowedWaitMillis } from '../protocol/decode/allowed-wait.ts';
import { TIMEOUT_MILLIS } from '../request/timings.ts';

/** Finds the requests in flight that have waited far longer than they allowed the broker to wait. */
export class OverdueRequests {
  /** The latest packet of each capture. Only a request's own capture shows that no response came. */
  readonly #ends: PacketPosition[] = [];
  /** For the oldest request in flight on a connection: for how long before the capture's end its allowed wait was over. */
  readonly #excessOfOldest = new WeakMap<KafkaConnection, number>();

  /** A capture goes on at least until this packet. */
  reached(packet: PacketPosition): void {
    const end = this.#ends[packet.capture];
    if (end === undefined) this.#ends[packet.capture] = copyPosition(packet);
    else if (packet.number > end.number) assignPosition(end, packet);
  }

  /** How long a request in flight has waited, if it is overdue. The requests of a connection must be passed in order. */
  waitedMillis({ exchange, request }: DecodedExchange): number | undefined {
    const { apiKey, connection, oldestPendingApi } = exchange;
    const sent = exchange.request.last;
    const end = sent && this.#ends[sent.capture];
    const millis = sent && end ? nanosBetween(sent, end) / 1e6 : 0;
    const allowedMillis = allowedWaitMillis(apiKey, request);
    if (oldestPendingApi === undefined) this.#excessOfOldest.set(connection, millis - allowedMillis);
    // A broker processes one request per connection at a time (`SocketServer`), so the wait that the oldest one allows doesn't count.
    const unqueuedMillis =
      oldestPendingApi === undefined
        ? millis
        : (this.#excessOfOldest.get(connection) ?? millis - allowedWaitMillis(oldestPendingApi, null));
    return Math.min(millis, unqueuedMillis) - allowedMillis >= TIMEOUT_MILLIS ? millis : undefined;
  }
}
