import { throttleMillis } from '../../contract/exchange-timing.ts';
import { assignPosition, copyPosition, nanosBetween, type Packet, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { allowedWaitMillis } from '../../protocol/decode/allowed-wait.ts';
import { PRODUCE } from '../../protocol/schema/api-keys.ts';
import { TIMEOUT_MILLIS } from '../../request/timings.ts';

/** A time, as milliseconds after a packet. */
interface Deadline {
  readonly from: PacketPosition;
  readonly millis: number;
}

export type Deadlines = WeakMap<KafkaConnection, Deadline>;

/**
 * Says when the missing response to a request was due, and whether it was overdue at the end of the capture. A broker processes one request
 * per connection at a time (`SocketServer`), so a response is due after the earlier ones, their throttle time, and its own allowed wait.
 */
export class OverdueRequests {
  /** The latest packet of each capture point. Only a request's own capture point shows that no response came. */
  readonly #ends: PacketPosition[] = [];
  /** The end of the last throttle in a Produce response. The pipeline can't read it, since that field comes after the partitions. */
  readonly #mutedUntil = new WeakMap<KafkaConnection, Deadline>();
  /** When the response to the oldest waiting request was due. */
  readonly #oldestDue = new WeakMap<KafkaConnection, Deadline>();

  packet(packet: Packet): void {
    const end = this.#ends[packet.tap];
    if (end === undefined || Number.isNaN(end.seconds)) this.#ends[packet.tap] = copyPosition(packet);
    else if (nanosBetween(end, packet) > 0) assignPosition(end, packet);
  }

  /**
   * Sets `dueAfterMillis` and `overdueMillis` of a request that was left waiting. The exchanges of a connection must be passed in order.
   * Requests that may still be answered need an `oldestDue` of their own.
   */
  exchange(decoded: DecodedExchange, oldestDue = this.#oldestDue): void {
    const { apiKey, connection, request, response, responseState, queue } = decoded.exchange;
    if (apiKey === PRODUCE && response !== null && decoded.response !== null) {
      const millis = throttleMillis(decoded.response);
      if (millis) this.#mutedUntil.set(connection, { from: response.first, millis });
    }
    if (request === null || queue === undefined) return;
    const sent = request.first;
    const millisUntil = (deadline?: Deadline) => deadline && deadline.millis - nanosBetween(deadline.from, sent) / 1e6;
    // This method never gets the oldest request if its API isn't decoded.
    const oldestMillis =
      queue.oldestApi === null ? 0 : (millisUntil(oldestDue.get(connection)) ?? allowedWaitMillis(queue.oldestApi, null));
    const queuedMillis = Math.max(queue.nanos / 1e6, oldestMillis, millisUntil(this.#mutedUntil.get(connection)) ?? 0);
    const millis = queuedMillis + allowedWaitMillis(apiKey, decoded.request);
    if (queue.oldestApi === null) oldestDue.set(connection, { from: sent, millis });
    decoded.dueAfterMillis = millis;
    const waitedMillis = this.millisUntilEnd(sent);
    if (responseState === 'in-flight' && request.last !== null && waitedMillis - millis >= TIMEOUT_MILLIS)
      decoded.overdueMillis = waitedMillis;
  }

  /** The time from a packet to the latest one of its capture point. */
  millisUntilEnd(from: PacketPosition): number {
    return nanosBetween(from, this.#ends[from.tap ?? 0] ?? from) / 1e6;
  }
}
