import { LATE_MILLIS } from '../contract/exchange-timing.ts';
import { nanosBetween, type PacketPosition } from '../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { type Closing, isClosed, type KafkaConnection, type LegRequest, type Reason } from '../pipeline/kafka/exchange.ts';
import { allowedWaitMillis } from '../protocol/decode/allowed-wait.ts';
import { apiNames } from '../protocol/schema/api-keys.ts';
import { TIMEOUT_MILLIS } from '../request/timings.ts';
import type { CountsByApi } from './interfaces.ts';

const API_KEY_LIMIT = Math.max(...apiNames.keys()) + 1;

/** The requests that were pending when their connection or the capture ended. A broker responds in order, so the oldest holds up the rest. */
interface Backlog {
  readonly apiKeys: number[];
  readonly oldestSentAt: PacketPosition;
  /** How long after `oldestSentAt` the response was due. Infinite if that isn't known. */
  dueAfterMillis: number;
}

/**
 * Counts the requests of each API that Kafka has, and those that were left without a response. Their headers are enough for that, but a
 * long poll is known to be late only if it was decoded. A request that the capture has twice counts once.
 *
 * Requests that are pending in healthy traffic don't count as unanswered: those that were not yet overdue when the capture ended, and
 * those whose client closed the connection before the response was late.
 */
export class RequestCounts {
  readonly #requests = new Float64Array(API_KEY_LIMIT);
  readonly #unanswered = new Float64Array(API_KEY_LIMIT);
  readonly #backlogs = new WeakMap<KafkaConnection, Backlog>();
  readonly #backlogsAtEnd: Backlog[] = [];

  /** Takes each request once its outcome is known. `reason` says why its response is missing or incomplete. */
  ended(connection: KafkaConnection, request: LegRequest, hasResponse: boolean, reason: Reason | null): void {
    if (connection.duplicateOf !== undefined) return;

    increment(this.#requests, request.apiKey);
    if (!hasResponse && (reason === 'capture-ended' || isClosed(reason))) this.#addToBacklog(connection, request, reason);
  }

  /** Takes what only a decoded exchange shows. Call it after {@link ended}. */
  decoded({ exchange, dueAfterMillis }: DecodedExchange): void {
    const { connection, apiKey, responseState, reason, queue } = exchange;
    if (exchange.response !== null || connection.duplicateOf !== undefined) return;

    const isSkipped = responseState === 'unanswered' && reason === 'not-answered-in-order';
    if (isSkipped) increment(this.#unanswered, apiKey);

    const backlog = this.#backlogs.get(connection);
    if (backlog?.apiKeys.length === 1 && queue?.oldestApi === null && dueAfterMillis !== undefined) backlog.dueAfterMillis = dueAfterMillis;
  }

  closed(connection: KafkaConnection, { by, at }: Closing): void {
    const backlog = this.#backlogs.get(connection);
    if (backlog === undefined) return;

    this.#backlogs.delete(connection);
    const delayMillis = nanosBetween(backlog.oldestSentAt, at) / 1e6 - backlog.dueAfterMillis;
    if (by === 'server' || delayMillis >= LATE_MILLIS) this.#countUnanswered(backlog);
  }

  /** Call it after the last exchange. */
  end(millisUntilEnd: (sentAt: PacketPosition) => number): void {
    for (const backlog of this.#backlogsAtEnd.splice(0)) {
      if (millisUntilEnd(backlog.oldestSentAt) - backlog.dueAfterMillis >= TIMEOUT_MILLIS) this.#countUnanswered(backlog);
    }
  }

  get requests(): CountsByApi {
    return countsByApi(this.#requests);
  }

  get unanswered(): CountsByApi {
    return countsByApi(this.#unanswered);
  }

  #addToBacklog(connection: KafkaConnection, { apiKey, first }: LegRequest, reason: Reason | null): void {
    let backlog = this.#backlogs.get(connection);
    if (backlog === undefined) {
      backlog = { apiKeys: [], oldestSentAt: first, dueAfterMillis: allowedWaitMillis(apiKey, null) };
      this.#backlogs.set(connection, backlog);
      if (reason === 'capture-ended') this.#backlogsAtEnd.push(backlog);
    }
    backlog.apiKeys.push(apiKey);
  }

  #countUnanswered({ apiKeys }: Backlog): void {
    for (const apiKey of apiKeys) increment(this.#unanswered, apiKey);
  }
}

function increment(counts: Float64Array, apiKey: number): void {
  const count = counts[apiKey];
  if (count !== undefined) counts[apiKey] = count + 1;
}

function countsByApi(counts: Float64Array): CountsByApi {
  const byApi = new Map<number, number>();
  counts.forEach((count, apiKey) => {
    if (count > 0) byApi.set(apiKey, count);
  });
  return byApi;
}
