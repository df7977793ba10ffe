import { sumOf } from '../../../base/collections.ts';
import { MAX_SUMMARY_ROWS } from '../../../limits.ts';
import type { SaslFacts } from '../../../pipeline/kafka/decoded-exchange.ts';
import { ANONYMOUS } from '../../../pipeline/kafka/exchange.ts';
import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import { effectiveErrorCode } from '../../../protocol/schema/effective-error.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { textLength } from '../memory/bounded.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { SmallMap } from '../memory/small-map.ts';
import { MESSAGE_TOO_LARGE } from '../producers/splits.ts';
import { type ErrorDetails, type NamedResource, StoredFailure, type Success, sizeErrors } from './stored-failure.ts';
import { ThrottleTimes } from './throttle-times.ts';

/** A response that throttled its client is stored like an error, under this code. It is Kafka's code for "no error", so no error has it. */
export const THROTTLED = 0;
/** Clients retry within a second (`retry.backoff.max.ms`), so an error after a pause of this length begins a new episode. */
export const EPISODE_GAP_MILLIS = 10_000;
/** `Batches.codecs` has a bit for each compression type, and the lowest is for none. */
const UNCOMPRESSED_ONLY = 1;
/** Each of these stands for many checks of a request, and only the broker's message says which one failed. */
const validationErrors = errorCodesOf(
  ...['INVALID_CONFIG', 'INVALID_REQUEST', 'POLICY_VIOLATION'],
  ...['INVALID_PARTITIONS', 'INVALID_REPLICATION_FACTOR', 'INVALID_REPLICA_ASSIGNMENT'],
);

/**
 * The errors and throttles in responses of all APIs, and whether clients recovered from them. Repetitions of an error are stored together
 * as one episode, a {@link StoredFailure}.
 */
export class Errors extends PerClusterStore {
  /** If set, each server has its own episodes. By default, an episode goes on when the client gets the same error from another server. */
  separatesServers = false;
  /** The latest episode of each code, by client, API and resource. */
  readonly #current = this.perCluster<string, StoredFailure[]>('errors', MAX_SUMMARY_ROWS, (failures) => sumOf(failures, textLengthOf));
  readonly #past = this.list<StoredFailure>('errors', MAX_SUMMARY_ROWS, textLengthOf);
  /** For each client, the number of failures without a recovery, by API key. */
  readonly #unrecoveredCounts = new WeakMap<Client, SmallMap<number, number>>();

  /** For each client, the size of the smallest batch that was refused as too large. */
  readonly #tooLargeBytes = new WeakMap<Client, number>();

  /** For each client, the throttle times of its latest episode, by API key. */
  readonly #throttleTimes = new WeakMap<Client, SmallMap<number, ThrottleTimes>>();

  /** Records an error in one response, and returns its episode. */
  recordError(
    request: RequestInfo,
    code: number,
    resource: NamedResource | null,
    partitions: readonly number[],
    details: ErrorDetails,
  ): StoredFailure {
    const failure = this.#ensureEpisode(request, code, resource, details);
    const beginsToFail = failure.count === 0 || failure.recoveredAt !== null;
    if (beginsToFail && code !== THROTTLED) this.#countUnrecovered(request, 1);
    failure.recordError(request, partitions);
    return failure;
  }

  /** Adds the throttle time of a response to the episode that {@link recordError} returned for it. */
  recordThrottleTime(failure: StoredFailure, request: RequestInfo, millis: number): void {
    failure.longestThrottleMillis = Math.max(failure.longestThrottleMillis, millis);
    failure.throttleTimes ??= new ThrottleTimes(request);
    failure.throttleTimes.recordThrottle(request, millis);
    this.#throttleTimes.getOrInsertComputed(request.client, () => new SmallMap()).set(request.apiKey, failure.throttleTimes);
  }

  /** Records a response without a throttle time. */
  recordUnthrottled(request: RequestInfo): void {
    this.#throttleTimes.get(request.client)?.get(request.apiKey)?.recordUnthrottled(request);
  }

  /** The episode that an error continues, or else a new one. */
  #ensureEpisode(request: RequestInfo, code: number, resource: NamedResource | null, details: ErrorDetails): StoredFailure {
    const key = keyOf(request, resource, details.login);
    const episodes = this.#current.get(request.server, key) ?? [];
    const effectiveCode = effectiveErrorCode(code, details.message);
    const previous = episodes.find((episode) => {
      if (this.separatesServers && episode.request.server !== request.server) return false;
      return episode.code === code && episode.effectiveCode === effectiveCode;
    });

    if (previous !== undefined) {
      const hasEnded = elapsed(previous.last, request.sentAt) >= EPISODE_GAP_MILLIS;
      const hasOtherReason = validationErrors.has(code) && previous.details.message !== details.message;
      if (!hasEnded && !hasOtherReason) return previous;
      this.#past.push(previous);
    }

    const failure = new StoredFailure(request, code, resource, details);
    this.#current.set(request.server, key, episodes.filter((episode) => episode !== previous).concat(failure));
    return failure;
  }

  /** Whether this client has yet to recover from an error of this API. Only then do its successful responses need to be read. */
  isFailing({ client, apiKey }: Pick<RequestInfo, 'client' | 'apiKey'>): boolean {
    return Boolean(this.#unrecoveredCounts.get(client)?.get(apiKey));
  }

  /** Whether a Produce request is large enough to hold a batch like one that was refused as too large. */
  mayRepeatSize({ client }: RequestInfo, requestBytes: number): boolean {
    return requestBytes >= (this.#tooLargeBytes.get(client) ?? Number.POSITIVE_INFINITY);
  }

  recordRefusedBatch(failure: StoredFailure, { records, bytes, codecs }: Pick<Batches, 'records' | 'bytes' | 'codecs'>): void {
    const { client } = failure.request;
    failure.records += records;
    if (failure.smallestBatchBytes === 0 || bytes < failure.smallestBatchBytes) failure.smallestBatchBytes = bytes;
    failure.largestBatchBytes = Math.max(failure.largestBatchBytes, bytes);
    failure.hasCompressedBatch ||= codecs > UNCOMPRESSED_ONLY;
    if (sizeErrors.has(failure.code)) this.#tooLargeBytes.set(client, Math.min(this.#tooLargeBytes.get(client) ?? bytes, bytes));
  }

  recordSuccess(request: RequestInfo, success: Success): void {
    // Failures are stored by principal, which is unknown (null) on a connection that began before the capture. A retry may use another
    // connection than the request that failed, so a second principal is tried:
    // - A success of a known principal also ends the client's failures with an unknown principal.
    // - A success of an unknown principal also ends the client's anonymous failures.
    const otherPrincipal = request.principal === null ? ANONYMOUS : null;
    for (const principal of [request.principal, otherPrincipal]) {
      const key = keyOf({ ...request, principal }, success.resource);
      for (const failure of this.#current.get(request.server, key) ?? []) {
        const hasRecovered = failure.recordSuccess(request, success);
        if (hasRecovered) this.#countUnrecovered(request, -1);
      }
    }
  }

  /** Records that the producer resent, in a smaller batch, some records of a batch that was too large. They no longer count as refused. */
  recordResentRecords(request: RequestInfo, name: string, records: number): void {
    const current = this.#current.get(request.server, keyOf(request, { typeName: 'TOPIC', name }));
    const failure = current?.find(({ code }) => code === MESSAGE_TOO_LARGE);
    if (failure === undefined || failure.records < records) return;
    failure.records -= records;
    failure.isResent = failure.records === 0;
  }

  #countUnrecovered({ client, apiKey }: RequestInfo, change: number): void {
    const countsByApi = this.#unrecoveredCounts.get(client) ?? new SmallMap();
    countsByApi.set(apiKey, (countsByApi.get(apiKey) ?? 0) + change);
    this.#unrecoveredCounts.set(client, countsByApi);
  }

  all(): StoredFailure[] {
    return [...this.#past.values(), ...[...this.#current.values()].flat()];
  }
}

function textLengthOf({ request, resource, details: { message, group, transactionalId, fields, software } }: StoredFailure): number {
  return (
    senderTextLength(request) +
    textLength(resource?.name, message, group, transactionalId, fields.join(), software?.name, software?.version)
  );
}

function keyOf({ client, apiKey, principal, server }: RequestInfo, resource: NamedResource | null, login: SaslFacts | null = null): string {
  // Failed logins are told apart by their server, mechanism and user.
  const target = login === null ? resource?.typeName : [server, login.mechanism, login.user];
  return [client.serial, apiKey, principal, target, resource?.name].join(' ');
}
