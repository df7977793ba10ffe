import { sumOf } from '../../base/collections.ts';
import type { Software } from '../../contract/profile-row.ts';
import { MAX_SUMMARY_ROWS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { SaslFacts } from '../../pipeline/kafka/decoded-exchange.ts';
import { ANONYMOUS } from '../../pipeline/kafka/exchange.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import { effectiveErrorCode } from '../../protocol/schema/effective-error.ts';
import { errorCodesOf } from '../../protocol/schema/error-codes.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { textLength } from './bounded.ts';
import { senderTextLength } from './clients.ts';
import { PerClusterStore } from './per-cluster.ts';
import { MESSAGE_TOO_LARGE } from './splits.ts';

/** Used in place of an error code for a response that throttled its client. */
export const THROTTLED = 0;
/** Clients retry within a second (`retry.backoff.max.ms`), so an error after a pause of this length begins a new episode. */
export const PAUSE_MILLIS = 10_000;

export const sizeErrors = errorCodesOf('MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE');
/** An error that names no resource is about the broker itself in these APIs: its fetch session (KIP-227), its disks or its coordinators. */
const perBrokerApis = apiKeysOf('Fetch', 'ShareFetch', 'DescribeLogDirs', 'ListGroups', 'ListTransactions');

/** A part of a response that has no error. */
export interface Success {
  readonly resource: ErrorResource | null;
  readonly partition: number;
  /** The group that the request was for. */
  readonly group: string | null;
  /** The size of the accepted batch; 0 for other APIs than Produce. */
  readonly batchBytes: number;
}

export interface ErrorResource {
  /** `TOPIC`, `GROUP`, `TRANSACTIONAL_ID`, `BROKER`, … */
  readonly typeName: string;
  readonly name: string;
  /** `name` is the id of a topic. */
  readonly isId?: boolean;
}

/** What a response and its request say about an error, besides its code. */
export interface ErrorDetails {
  readonly message: string | null;
  /** The group or transactional id that the request was for. */
  readonly group: string | null;
  readonly transactionalId: string | null;
  /** The request fields that explain the error. */
  readonly fields: readonly (readonly [name: string, value: string | number])[];
  readonly login: SaslFacts | null;
  /** The mechanisms that a SaslHandshake response lists. */
  readonly offeredMechanisms: readonly string[];
  /** For LISTENER_NOT_FOUND: the in-sync replicas of the failed partitions that are missing from the response's brokers. */
  readonly unlistedNodeIds: readonly number[];
  /** The request is a final SCRAM message whose nonce is not the one that the broker sent. */
  readonly hasOtherNonce: boolean;
  /** The version of the request, and the client software of its connection; null for a throttle. */
  readonly apiVersion: number | null;
  readonly software: Software | null;
  /** A Metadata request that allows the broker to create the topic. */
  readonly mayCreate: boolean;
}

/**
 * One episode of an error: the same error code, repeated to one client by one API for one resource of one cluster. An episode ends with a
 * pause of {@link PAUSE_MILLIS}. Successes don't end it, but divide it into runs of consecutive errors.
 */
export class StoredFailure {
  /** The first request that failed. */
  readonly request: RequestInfo;
  readonly code: number;
  /** The code by which the error is judged and grouped. It differs from `code` where Kafka sends one error in place of another. */
  readonly effectiveCode: number;
  readonly resource: ErrorResource | null;
  readonly details: ErrorDetails;
  /** The number of responses with the error. */
  count = 0;
  /**
   * In how many of these responses it was the first failure. Summing this counts a response once, even if it failed for several resources.
   */
  firstInResponses = 0;
  /**
   * Records in rejected batches. A retried batch counts each time. Of a batch that was split, only the records that were not resent count.
   */
  records = 0;
  /** The producer split the batches, and sent all their records again. */
  isResent = false;
  smallestBatchBytes = 0;
  largestBatchBytes = 0;
  longestThrottleMillis = 0;
  /** The longest duration of a run, the most errors in a run, and when the run with that duration began. */
  longestMillis = 0;
  longestCount = 0;
  longestSince: PacketPosition;
  /** The success after the last error; null if none was seen. */
  recovered: PacketPosition | null = null;
  /** The request of that success. After a size error, it is the first with a batch as large as a refused one. */
  comparableSuccess: RequestInfo | null = null;
  /** The longest time between two errors that had a success between them. */
  longestRelapseMillis = 0;
  /** The number of errors in the latest run. */
  runCount = 0;
  lastRequest: RequestInfo;
  /** The servers that returned the error too, apart from that of `request`. Null if there are none, which is usual. */
  otherServers: Server[] | null = null;
  #runSince: PacketPosition;
  #failingPartitions: Set<number> | null = null;

  constructor(request: RequestInfo, code: number, resource: ErrorResource | null, details: ErrorDetails) {
    this.request = this.lastRequest = request;
    this.code = code;
    this.effectiveCode = effectiveErrorCode(code, details.message);
    this.resource = resource;
    this.details = details;
    this.longestSince = this.#runSince = request.answeredAt;
  }

  get first(): PacketPosition {
    return this.request.answeredAt;
  }

  get last(): PacketPosition {
    return this.lastRequest.answeredAt;
  }

  /** Records one more response with this error. */
  recordError(request: RequestInfo, partitions: readonly number[]): void {
    const previousErrorAt = this.last;
    // An exchange that follows a gap in the TCP stream is reported late, and so out of order.
    if (!isAfter(previousErrorAt, request.answeredAt)) this.lastRequest = request;

    if (this.recovered !== null) this.beginRun(elapsed(previousErrorAt, request.answeredAt));
    this.extendRun(request.answeredAt);
    this.addServer(request.server);

    this.count++;
    this.isResent = false;
    this.comparableSuccess = null;
    this.#failingPartitions = new Set(partitions);
  }

  private beginRun(millisSincePreviousError: number): void {
    if (millisSincePreviousError > this.longestRelapseMillis) this.longestRelapseMillis = millisSincePreviousError;
    this.#runSince = this.last;
    this.runCount = 0;
    this.recovered = null;
  }

  private extendRun(errorAt: PacketPosition): void {
    this.runCount++;
    this.longestCount = Math.max(this.longestCount, this.runCount);

    const runMillis = elapsed(this.#runSince, errorAt);
    if (runMillis > this.longestMillis) {
      this.longestMillis = runMillis;
      this.longestSince = this.#runSince;
    }
  }

  private addServer(server: Server): void {
    if (server === this.request.server || this.otherServers?.includes(server)) return;
    this.otherServers = [...(this.otherServers ?? []), server];
  }

  /** Records a success on a partition. Returns true once all the partitions of the latest error have succeeded. */
  recordSuccess(request: RequestInfo, { partition, group, batchBytes }: Success): boolean {
    const isAboutBroker = this.resource === null && perBrokerApis.has(request.apiKey);
    if (isAboutBroker && request.server !== this.lastRequest.server) return false;
    // Consumers of different groups may share a client id.
    const isOfOtherGroup = group !== null && this.details.group !== null && group !== this.details.group;
    if (isOfOtherGroup) return false;

    const isSizeError = sizeErrors.has(this.code);
    const isAsLargeAsRefused = this.smallestBatchBytes > 0 && batchBytes >= this.smallestBatchBytes;
    if (isSizeError && isAsLargeAsRefused) this.comparableSuccess ??= request;

    if (!this.#failingPartitions?.has(partition)) return false;
    this.#failingPartitions.delete(partition);
    if (this.#failingPartitions.size > 0) return false;

    this.recovered = request.answeredAt;
    if (!isSizeError) this.comparableSuccess = request;
    this.#failingPartitions = null;
    return true;
  }
}

/** The errors and throttles in responses of all APIs, and whether clients recovered from them. */
export class Errors extends PerClusterStore {
  /** If set, each server has its own episodes. By default, an episode goes on when the client gets the same error from another server. */
  separatesServers = false;
  /** The latest episode of each code, by client, API and resource. */
  readonly #current = this.perCluster<string, StoredFailure[]>('errors', MAX_SUMMARY_ROWS, (failures) => sumOf(failures, textOf));
  readonly #past = this.list<StoredFailure>('errors', MAX_SUMMARY_ROWS, textOf);
  /** For each client, the number of failures without a recovery, by API key. */
  readonly #unrecoveredCounts = new WeakMap<Client, Record<number, number>>();

  /** For each client, the size of the smallest batch that was refused as too large. */
  readonly #tooLargeBytes = new WeakMap<Client, number>();

  /** Records an error in one response, and returns its episode. */
  recordError(
    request: RequestInfo,
    code: number,
    resource: ErrorResource | null,
    partitions: readonly number[],
    details: ErrorDetails,
  ): StoredFailure {
    const failure = this.#ensureEpisode(request, code, resource, details);
    const beginsRun = failure.count === 0 || failure.recovered !== null;
    if (beginsRun && code !== THROTTLED) this.#countUnrecovered(request, 1);
    failure.recordError(request, partitions);
    return failure;
  }

  /** The episode that an error continues, or else a new one. */
  #ensureEpisode(request: RequestInfo, code: number, resource: ErrorResource | null, details: ErrorDetails): StoredFailure {
    const key = keyOf(request, resource, details.login);
    const episodes = this.#current.get(request.server, key) ?? [];
    const effectiveCode = effectiveErrorCode(code, details.message);
    const previous = episodes.find((episode) => {
      if (this.separatesServers && episode.request.server !== request.server) return false;
      return episode.code === code && episode.effectiveCode === effectiveCode;
    });

    if (previous !== undefined) {
      const hasEnded = elapsed(previous.last, request.sentAt) >= PAUSE_MILLIS;
      if (!hasEnded) return previous;
      this.#past.push(previous);
    }

    const failure = new StoredFailure(request, code, resource, details);
    this.#current.set(request.server, key, episodes.filter((episode) => episode !== previous).concat(failure));
    return failure;
  }

  /** Whether this client has yet to recover from an error of this API. Only then do its successful responses need to be read. */
  isFailing({ client, apiKey }: RequestInfo): boolean {
    return Boolean(this.#unrecoveredCounts.get(client)?.[apiKey]);
  }

  /** Whether a Produce request is large enough to hold a batch like one that was refused as too large. */
  mayRepeatSize({ client }: RequestInfo, requestBytes: number): boolean {
    return requestBytes >= (this.#tooLargeBytes.get(client) ?? Number.POSITIVE_INFINITY);
  }

  recordRefusedBatch(failure: StoredFailure, { records, bytes }: { readonly records: number; readonly bytes: number }): void {
    const { client } = failure.request;
    failure.records += records;
    if (failure.smallestBatchBytes === 0 || bytes < failure.smallestBatchBytes) failure.smallestBatchBytes = bytes;
    failure.largestBatchBytes = Math.max(failure.largestBatchBytes, bytes);
    if (sizeErrors.has(failure.code)) this.#tooLargeBytes.set(client, Math.min(this.#tooLargeBytes.get(client) ?? bytes, bytes));
  }

  recordSuccess(request: RequestInfo, success: Success): void {
    // The principal of a connection that began before the capture is unknown (null), and a retry may use another connection. So a success
    // also ends the failures of an unknown principal or, if its own is unknown, those of the anonymous one.
    const otherPrincipal = request.principal === null ? ANONYMOUS : null;
    for (const principal of [request.principal, otherPrincipal]) {
      const key = keyOf({ ...request, principal }, success.resource, null);
      for (const failure of this.#current.get(request.server, key) ?? []) {
        const hasRecovered = failure.recordSuccess(request, success);
        if (hasRecovered) this.#countUnrecovered(request, -1);
      }
    }
  }

  /** Records that the producer resent, in a smaller batch, some records of a batch that was too large. */
  recordResentRecords(request: RequestInfo, name: string, records: number): void {
    const current = this.#current.get(request.server, keyOf(request, { typeName: 'TOPIC', name }, null));
    const failure = current?.find(({ code }) => code === MESSAGE_TOO_LARGE);
    if (failure === undefined || failure.records < records) return;
    failure.records -= records;
    failure.isResent = failure.records === 0;
  }

  #countUnrecovered({ client, apiKey }: RequestInfo, change: number): void {
    const countsByApi = this.#unrecoveredCounts.get(client) ?? {};
    countsByApi[apiKey] = (countsByApi[apiKey] ?? 0) + change;
    this.#unrecoveredCounts.set(client, countsByApi);
  }

  all(): StoredFailure[] {
    return [...this.#past.values(), ...[...this.#current.values()].flat()];
  }
}

function textOf({ request, resource, details: { message, group, transactionalId, fields, software } }: StoredFailure): number {
  return (
    senderTextLength(request) +
    textLength(resource?.name, message, group, transactionalId, fields.join(), software?.name, software?.version)
  );
}

function keyOf({ client, apiKey, principal, server }: RequestInfo, resource: ErrorResource | null, login: SaslFacts | null): string {
  // Failed logins are told apart by their server, mechanism and user.
  const target = login === null ? resource?.typeName : [server, login.mechanism, login.user];
  return [client.serial, apiKey, principal, target, resource?.name].join(' ');
}
