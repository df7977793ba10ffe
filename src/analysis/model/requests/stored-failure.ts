import type { Software } from '../../../contract/profile-row.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { SaslFacts } from '../../../pipeline/kafka/decoded-exchange.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { effectiveErrorCode } from '../../../protocol/schema/effective-error.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { NO_PAUSES, withPause } from '../statistics/pauses.ts';
import type { ThrottleTimes } from './throttle-times.ts';

export const sizeErrors = errorCodesOf('MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE');
/** An error that names no resource is about the broker itself in these APIs: its fetch session (KIP-227), its disks or its coordinators. */
const perBrokerApis = apiKeysOf('Fetch', 'ShareFetch', 'DescribeLogDirs', 'ListGroups', 'ListTransactions');

/** A part of a response that has no error. */
export interface Success {
  readonly resource: NamedResource | null;
  readonly partition: number;
  /** The group that the request was for. */
  readonly group: string | null;
  /** The size of the accepted batch; 0 for other APIs than Produce. */
  readonly batchBytes: number;
}

export interface NamedResource {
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
  /** The connection's login is by AWS IAM. */
  readonly hasIamToken: boolean;
  /** The request is a Produce in which a records field ends inside a batch. */
  readonly hasPartialBatch: boolean;
  /** The version of the request, and the client software of its connection; null for a throttle. */
  readonly apiVersion: number | null;
  readonly software: Software | null;
  /** A Metadata request that allows the broker to create the topic. */
  readonly mayCreate: boolean;
}

/**
 * A "failure" is one episode of an error: the same error code, repeated to one client by one API for one resource of one cluster. An
 * episode ends after 10 seconds (see errors.ts) without the error, or when the broker gives another reason for an invalid request.
 * Successes don't end it, but divide it into "runs" of consecutive errors.
 * For example, "error, error, success, error" is one episode with two runs.
 */
export class StoredFailure {
  /** The first request that failed. */
  readonly request: RequestInfo;
  readonly code: number;
  /** The code by which the error is judged and grouped. It differs from `code` where Kafka sends one error in place of another. */
  readonly effectiveCode: number;
  readonly resource: NamedResource | null;
  readonly details: ErrorDetails;
  /** The number of responses with the error. */
  count = 0;
  /**
   * The number of responses in which this error was the first one. A response that fails for three topics adds to `count` in three
   * episodes, but to this number in only one. So the sum over episodes is the number of failed responses.
   */
  responsesAsFirstFailure = 0;
  /**
   * Records in rejected batches. A retried batch counts each time. Of a batch that was split, only the records that were not resent count.
   */
  records = 0;
  /** The producer split the batches, and sent all their records again. */
  isResent = false;
  /** The sizes of the refused batches; 0 if there were none. */
  smallestBatchBytes = 0;
  largestBatchBytes = 0;
  /** One of the refused batches was compressed. */
  hasCompressedBatch = false;
  longestThrottleMillis = 0;
  /** Null for an error. */
  throttleTimes: ThrottleTimes | null = null;
  longestRunMillis = 0;
  /** The most errors in one run, which need not be the longest run. */
  mostErrorsInRun = 0;
  longestRunStart: PacketPosition;
  /** The success after the last error; null if none was seen. */
  recoveredAt: PacketPosition | null = null;
  /**
   * A successful request that shows that the cause of the error is gone. Usually it is that of the recovery. After a size error, a
   * smaller batch proves nothing, so it is the first request with a batch at least as large as the smallest refused one.
   */
  comparableSuccess: RequestInfo | null = null;
  /** The longest time between two errors that had a success between them. */
  longestRelapseMillis = 0;
  /** Between two failed requests. A late response is no pause of the client. */
  pauses = NO_PAUSES;
  /** The number of errors in the latest run. */
  consecutiveCount = 0;
  latestRunStart: PacketPosition;
  lastRequest: RequestInfo;
  /** The servers that returned the error too, apart from that of `request`. Null if there are none, which is usual. */
  otherServers: Server[] | null = null;
  /** The partitions of the latest error that have not succeeded since; null after the recovery. A single one needs no Set. */
  #failingPartitions: Set<number> | number | null = null;

  constructor(request: RequestInfo, code: number, resource: NamedResource | null, details: ErrorDetails) {
    this.request = this.lastRequest = request;
    this.code = code;
    this.effectiveCode = effectiveErrorCode(code, details.message);
    this.resource = resource;
    this.details = details;
    this.longestRunStart = this.latestRunStart = request.answeredAt;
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
    const isOutOfOrder = isOlderThanKnown(request.answeredAt, previousErrorAt);
    this.pauses = withPause(this.pauses, elapsed(this.lastRequest.sentAt, request.sentAt));
    if (!isOutOfOrder) this.lastRequest = request;

    const isRelapse = this.recoveredAt !== null;
    if (isRelapse) this.beginRun(elapsed(previousErrorAt, request.answeredAt));
    this.extendRun(request.answeredAt);
    this.addServer(request.server);

    this.count++;
    this.isResent = false;
    this.comparableSuccess = null;
    this.#failingPartitions = partitions.length === 1 ? (partitions[0] as number) : new Set(partitions);
  }

  private beginRun(millisSincePreviousError: number): void {
    if (millisSincePreviousError > this.longestRelapseMillis) this.longestRelapseMillis = millisSincePreviousError;
    this.latestRunStart = this.last;
    this.consecutiveCount = 0;
    this.recoveredAt = null;
  }

  private extendRun(errorAt: PacketPosition): void {
    this.consecutiveCount++;
    this.mostErrorsInRun = Math.max(this.mostErrorsInRun, this.consecutiveCount);

    const runMillis = elapsed(this.latestRunStart, errorAt);
    if (runMillis > this.longestRunMillis) {
      this.longestRunMillis = runMillis;
      this.longestRunStart = this.latestRunStart;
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

    const failing = this.#failingPartitions;
    const wasLastToFail = failing instanceof Set ? failing.delete(partition) && failing.size === 0 : failing === partition;
    if (!wasLastToFail) return false;

    this.recoveredAt = request.answeredAt;
    if (!isSizeError) this.comparableSuccess = request;
    this.#failingPartitions = null;
    return true;
  }
}
