import { assignPosition, nanosBetween, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { Waited } from './exchange.ts';
import type { PendingRequest } from './pending.ts';

/** Shorter waits say nothing. */
const LEAST_NANOS = 1_000_000;

/**
 * When it is a request's turn on its connection. A broker reads the next one only once the one before is answered (`SocketServer.scala` mutes the
 * channel meanwhile), and later still where a quota is exceeded: the answer says for how long (KIP-219).
 */
export class QueueDelay {
  /** How long the answer at work says that the client is throttled, where its head tells. */
  throttleMs = 0;
  readonly #lastAnswer = noPosition();
  /** API of the request that was answered last; -1 where that isn't known. */
  #lastApi = -1;
  #mutedNanos = 0;

  /**
   * The answer to a request, begun with the packet `first`, ended with `last`, or was damaged. Returns how long the request had waited for its turn; null where it
   * hadn't, or that isn't known.
   */
  answered(request: PendingRequest, first: PacketPosition, last: PacketPosition | null): Waited | null {
    const waited = this.#waitOf(request.last, first);
    this.#lastApi = last === null ? -1 : request.apiKey;
    this.#mutedNanos = this.throttleMs * 1e6;
    if (last !== null) assignPosition(this.#lastAnswer, last);
    return waited;
  }

  /** An answer is missing, or nobody knows to what: how long the next request waited behind it can't be told by the one before. */
  forget(): void {
    this.#lastApi = -1;
  }

  #waitOf(sent: PacketPosition | null, first: PacketPosition): Waited | null {
    if (sent === null || this.#lastApi < 0) return null;
    const nanos = Math.min(nanosBetween(sent, this.#lastAnswer) + this.#mutedNanos, nanosBetween(sent, first));
    if (!(nanos >= LEAST_NANOS)) return null;
    return { nanos, behind: this.#lastApi, mutedNanos: Math.min(nanos, this.#mutedNanos) };
  }
}
