import type { TimestampType } from '../../../contract/traffic-rows.ts';
import { MAX_TRAFFIC_PARTITIONS } from '../../../limits.ts';
import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import { outcomeOf } from '../../../protocol/schema/produce-outcome.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { addMarker, addSkipped } from '../consumers/skipped-offsets.ts';
import { ProduceAttempts } from '../producers/produce-attempts.ts';
import { secondsOf } from '../statistics/series.ts';
import { recordLastStableOffset, recordLogStart, recordOffset } from './reported-offsets.ts';
import { ADD, countVolume, type StoredFlow, type StoredPartitionLog } from './traffic-entries.ts';
import type { Fetched, FlowRole, Produced, Watermarks } from './traffic-events.ts';
import { TrafficTable } from './traffic-table.ts';

export const ACKS_ALL = -1;
/** The `logAppendTimeMs` in a Produce response for a topic that uses CreateTime. */
const NO_APPEND_TIME = -1;
/** Once all logs together hold this many transaction markers, a new marker replaces the oldest one of its log. */
const MAX_MARKERS = MAX_TRAFFIC_PARTITIONS;

/**
 * Counts Produce and Fetch in the two kinds of entries of a {@link TrafficTable}:
 *
 * - A "flow" has the totals of one client and one topic, in one role: producer, consumer or follower.
 * - A "log" has the totals and offsets of one partition at one server.
 */
export class Traffic extends TrafficTable {
  /** Whether to record the latency of each Fetch, once for each topic that it names. Only the commands that print flows need it. */
  measuresFetchLatency = false;
  readonly #attempts = new ProduceAttempts();
  /** How many offsets of transaction markers all logs hold together. */
  #markerCount = 0;

  /**
   * Records that a request or its response names a topic. Returns the flow in which to count the topic's partitions; null if the budget is
   * used up. `latencyNanos` is NaN if the request has no whole response.
   */
  recordRequest(request: RequestInfo, role: FlowRole, topic: string, isId: boolean, latencyNanos: number): StoredFlow | null {
    const existingFlow = this.findFlow(request, role, topic);
    // A request and its response may both name the topic, but the exchange counts once.
    const isAlreadyCounted = existingFlow?.request === request;
    if (isAlreadyCounted) return existingFlow;

    const flow = existingFlow ?? this.addFlow(request, role, topic, isId);
    if (flow === null) return null;

    // Answered requests are recorded in order. An unanswered one may be recorded after newer ones, when its connection ends.
    const isLatest = request.responseState === 'answered' || isAfter(request.answeredAt, flow.request.answeredAt);
    if (isLatest) flow.request = request;
    if (isBefore(request.sentAt, flow.first)) flow.first = request.sentAt;
    flow.principal = request.principal ?? flow.principal;
    flow.requests++;

    const hasWholeResponse = latencyNanos >= 0;
    flow.hasResponse ||= hasWholeResponse;
    if (role === 'producer' || this.measuresFetchLatency) flow.latency.add(latencyNanos);
    return flow;
  }

  /**
   * Counts one partition of a Produce request. A batch that is sent again counts once, with the outcome of its last attempt.
   *
   * Returns whether the producer split this batch from one that was refused as too large.
   */
  recordProduce(flow: StoredFlow, log: StoredPartitionLog | null, event: Produced, appendTime: number | null): boolean {
    const { request, acks, batches, errorCode } = event;
    flow.acks = acks;
    flow.codecs |= batches.codecs;
    if (errorCode) this.recordError(flow, errorCode);
    if (batches.problem !== null) flow.uncounted++;
    if (log === null || batches.count === 0) return false;

    const outcome = outcomeOf(errorCode);
    if (outcome === 'refused') flow.recordsInRefusedAttempts += batches.records;
    const isAnsweredWithoutError = errorCode === 0;
    if (isAnsweredWithoutError) {
      recordLogStart(log, request, event.logStartOffset);
      recordLargestBatch(flow, event);
      log.timestampType = timestampTypeOf(batches, appendTime) ?? log.timestampType;
    }

    // A duplicate is another copy of an idempotent batch that has been counted as accepted. The broker writes such a batch only once.
    const topicSerial = this.topicMetadata.ensureSerial(flow.nameOrId, request.server);
    const isDuplicate = this.#attempts.trackDuplicate(topicSerial, event, outcome);
    if (isDuplicate) {
      if (outcome === 'accepted') flow.recordsDeduplicated += batches.records;
      return false;
    }

    const isPartOfSplit = this.#attempts.countLatestAttempt(flow, log, event, outcome, topicSerial);
    // With acks=0 the broker sends no response, so the batch is assumed to be written.
    if (outcome === 'accepted' || acks === 0) log.lastProduce = request;
    if (isAnsweredWithoutError) this.#inferHighWatermark(log, event);
    return isPartOfSplit;
  }

  /** Frees the memory for recognising retries. Call this only after the last packet, since a batch that is sent again would count twice. */
  forgetAttempts(): void {
    this.#attempts.forgetRetries();
  }

  /** Counts one partition of a Fetch response. Returns its entry; null after an error, or if the limit has been reached. */
  recordFetch(flow: StoredFlow, event: Fetched): StoredPartitionLog | null {
    const { errorCode, batches } = event;
    if (errorCode !== 0) {
      this.recordError(flow, errorCode);
      return null;
    }

    flow.codecs |= batches.codecs;
    if (batches.problem !== null) flow.uncounted++;
    if (batches.bytes > 0) countVolume(flow, secondsOf(event.request.answeredAt), batches, ADD);

    const log = this.recordWatermarks(event);
    if (log === null) return null;

    recordFetchedTimestampType(log, batches);

    if (flow.role === 'follower') log.bytesReplicated = (log.bytesReplicated ?? 0) + batches.bytes;
    else log.bytesConsumed = (log.bytesConsumed ?? 0) + batches.bytes;
    return log;
  }

  /** Records the offset of a transaction marker in a Fetch response. */
  recordMarker(event: Fetched, offset: number): void {
    const log = this.logOf(event);
    if (log === undefined) return;
    log.markers ??= [];
    const mayGrow = this.#markerCount < MAX_MARKERS;
    const hasGrown = addMarker(log.markers, offset, mayGrow);
    if (hasGrown) this.#markerCount++;
  }

  /** Records that from the offset `from` on, the batches of a response hold only transaction markers and aborted records. */
  recordSkippedOffsets(event: Fetched, from: number): void {
    const log = this.ensureLog(event);
    if (log === null) return;
    log.skipped ??= [];
    addSkipped(log.skipped, from, event.batches.nextOffset);
  }

  recordWatermarks(event: Watermarks): StoredPartitionLog | null {
    const log = this.ensureLog(event);
    if (log === null) return null;
    recordOffset(log.highWatermark, event.request, event.highWatermark);
    recordLastStableOffset(log, event);
    recordLogStart(log, event.request, event.logStartOffset);
    return log;
  }

  /**
   * Raises the high watermark to the end of an accepted batch that all in-sync replicas have: it was sent with acks=all, or the leader is
   * the only in-sync replica. This makes a group's lag known even if no consumer fetches.
   */
  #inferHighWatermark({ highWatermark }: StoredPartitionLog, { request, topic, partition, acks, baseOffset, batches }: Produced): void {
    const endOffset = baseOffset + batches.records;
    if (baseOffset < 0 || endOffset <= (highWatermark.value ?? 0)) return;

    const isOnAllInSyncReplicas = acks === ACKS_ALL || this.topicMetadata.partition(topic, partition, request.server)?.isr.length === 1;
    if (!isOnAllInSyncReplicas) return;

    // The series starts at the offset before the first batch, so that this batch shows as a rise too.
    if (highWatermark.value === null) highWatermark.set(request.sentAt, baseOffset);
    highWatermark.set(request.answeredAt, endOffset);
  }
}

function recordLargestBatch(flow: StoredFlow, { request, batches }: Produced): void {
  const largestBytes = flow.largestAccepted?.bytes ?? 0;
  // `batches.bytes` is a total, so it is the size of a batch only if there is just one.
  if (batches.count === 1 && batches.bytes > largestBytes) flow.largestAccepted = { bytes: batches.bytes, at: request.sentAt };
}

function recordFetchedTimestampType(log: StoredPartitionLog, { isLogAppendTime }: Batches): void {
  if (isLogAppendTime === null) return;

  // Fetched records may be older than a change of `message.timestamp.type`, so the type from a Produce response takes precedence.
  const hasTypeFromProduce = Boolean(log.recordsProduced) && log.timestampType !== null;
  if (!hasTypeFromProduce) log.timestampType = isLogAppendTime ? 'LogAppendTime' : 'CreateTime';
}

/** The topic's timestamp type according to the `logAppendTimeMs` of a Produce response; null if that doesn't show it. */
function timestampTypeOf(batches: Batches, appendTime: number | null): TimestampType | null {
  if (appendTime === null) return null;
  if (appendTime === NO_APPEND_TIME) return 'CreateTime';

  // Any other value normally means LogAppendTime. But a broker answers an idempotent retry with the batch's own `maxTimestamp`, even with
  // CreateTime (`UnifiedLog.append`). If the producer left `maxTimestamp` at -1, that case can't be ruled out.
  const mayBeRetry = batches.producerId >= 0 && (appendTime === batches.maxTimestamp || batches.maxTimestamp < 0);
  return mayBeRetry ? null : 'LogAppendTime';
}
