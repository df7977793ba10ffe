import { MAX_ACKNOWLEDGED_BATCHES, MAX_PRODUCERS } from '../../../limits.ts';
import { asCaptured, epochMillis } from '../../../pipeline/capture/packet.ts';
import { type Attempt, Resends } from '../../../protocol/decode/records/resends.ts';
import { outcomeOf } from '../../../protocol/schema/produce-outcome.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { senderTextLength } from '../clients/clients.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { Gauge } from '../statistics/gauge.ts';
import { Resolution } from '../statistics/resolution.ts';
import { secondsOf } from '../statistics/series.ts';
import type { Topics } from '../topics/topics.ts';
import { timestampTypeOf } from '../traffic/traffic.ts';
import type { PartitionEvent, Produced } from '../traffic/traffic-events.ts';

/** Ages are rounded to this, so that the series of a healthy producer hardly changes. */
const AGE_STEP_MILLIS = 100;
const WAITED_STEP_MILLIS = 1000;
/**
 * A record's timestamp is "skewed" if it is further ahead of the capture's clock, or further behind it, than these two limits. The first is
 * the default of `message.timestamp.after.max.ms` since Kafka 4.0 (KIP-1030).
 */
const MAX_AHEAD_MILLIS = 3_600_000;
/** Stream processors pass on the timestamps of their input, and may lag by hours. */
const MAX_BEHIND_MILLIS = 86_400_000;

/** The accepted Produce requests of one connection. */
export interface ProducingConnection {
  /** The first accepted request. */
  readonly request: RequestInfo;
  /** The age of the first record of each request over time, in milliseconds: see {@link ageWhenSentMillis}. */
  readonly age: Gauge;
  /** The sum of response and throttle times. */
  waitedMillis: number;
  /** That sum over time, in steps of {@link WAITED_STEP_MILLIS}; null before the first step. */
  waitedOverTime: Gauge | null;
  /** The highest record timestamp among the batches that were considered for `age`. */
  newestTimestamp: number;
  lastRequest: RequestInfo | null;
}

/** What one client wrote to one topic with timestamps far from the capture's clock. The partition and offset are of the first batch. */
export interface SkewedRecords extends PartitionEvent {
  readonly timestamp: number;
  readonly baseOffset: number;
  /** The broker answered one of these batches, and did not replace its timestamps. False if all were sent with acks=0. */
  hasResponse: boolean;
  records: number;
  lastRequest: RequestInfo;
  /** The log start offset is now beyond the first batch. */
  isDeleted: boolean;
}

/** The two copies of a batch that was sent again. */
interface Repeat {
  readonly original: Produced;
  readonly retry: Produced;
  /** An attempt before `original` that may have been written too; null if there was none. */
  readonly earlierAttempt: Produced | null;
  /** The broker acknowledged both copies. */
  readonly isProven: boolean;
}

/**
 * The age of a record when it was sent: milliseconds from its timestamp to its request. It includes the offset between the producer's clock
 * and the capture's, so it can be negative. NaN in a capture without times. A producer has a backlog while the age grows.
 */
export function ageWhenSentMillis({ sentAt }: RequestInfo, timestamp: number): number {
  return epochMillis(asCaptured(sentAt)) - timestamp;
}

export function isSkewed(request: RequestInfo, timestamp: number): boolean {
  const age = ageWhenSentMillis(request, timestamp);
  return age < -MAX_AHEAD_MILLIS || age > MAX_BEHIND_MILLIS;
}

/** What rules need to know of producers besides their volume: their backlog, skewed timestamps and duplicated batches. */
export class Producers extends PerClusterStore {
  /** By the number of the connection. */
  readonly connections = this.map<number, ProducingConnection>('producing connections', MAX_PRODUCERS, ({ request }) =>
    senderTextLength(request),
  );
  readonly skewed = this.perCluster<string, SkewedRecords>('topics with skewed timestamps', MAX_PRODUCERS, ({ request }) =>
    senderTextLength(request),
  );
  readonly repeats = this.list<Repeat>('duplicated batches', MAX_ACKNOWLEDGED_BATCHES, ({ retry }) => senderTextLength(retry.request));
  readonly #resends = new Resends<Attempt & { readonly event: Produced }>();
  /** For a retry that failed too, the first attempt that may have been written. */
  readonly #earlierAttempts = new WeakMap<Produced, Produced>();
  readonly #topics: Topics;
  /** The time series of producers have their own budget of points, because a broker has far more partitions than producers. */
  readonly #resolution = new Resolution();

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    super(limits, brokers);
    this.#topics = topics;
  }

  /** Records one partition of a Produce request. `stream` is the number of the connection. */
  recordProduce(stream: number, event: Produced, throttleMillis = 0): void {
    const { request, acks, errorCode } = event;
    const { maxTimestamp } = event.batches;
    this.#recordIfResent(stream, event);

    // With acks=0 the broker sends no response, so the batch is assumed to be written.
    const isWritten = errorCode === 0 || acks === 0;
    // With LogAppendTime, the broker replaces the producer's timestamps.
    const hasOwnTimestamp = maxTimestamp > 0 && timestampTypeOf(event) !== 'LogAppendTime';
    if (isWritten && hasOwnTimestamp && isSkewed(request, maxTimestamp)) this.#recordSkewedBatch(event);
    if (errorCode === 0) this.#recordBacklog(stream, event, throttleMillis);
  }

  #recordBacklog(stream: number, event: Produced, throttleMillis: number): void {
    const { request } = event;
    const connection = this.connections.ensure(stream, () => ({
      request,
      age: new Gauge(this.#resolution),
      waitedMillis: 0,
      waitedOverTime: null,
      newestTimestamp: 0,
      lastRequest: null,
    }));

    // Only the first accepted partition of each request counts.
    if (connection.lastRequest === request) return;
    connection.lastRequest = request;
    this.#recordWait(connection, request, throttleMillis);
    this.#recordAge(connection, event);
  }

  #recordWait(connection: ProducingConnection, { sentAt, answeredAt }: RequestInfo, throttleMillis: number): void {
    connection.waitedMillis += elapsed(sentAt, answeredAt) + throttleMillis;

    const nextStepMillis = (connection.waitedOverTime?.value ?? 0) + WAITED_STEP_MILLIS;
    if (connection.waitedMillis >= nextStepMillis) {
      connection.waitedOverTime ??= new Gauge(this.#resolution);
      connection.waitedOverTime.set(answeredAt, connection.waitedMillis);
    }
  }

  #recordAge(connection: ProducingConnection, { request, batches }: Produced): void {
    // Only a batch with newer records than all before it is measured. That leaves out repeated batches, and those without timestamps (-1).
    if (batches.maxTimestamp <= connection.newestTimestamp) return;
    connection.newestTimestamp = batches.maxTimestamp;

    const ageMillis = Math.round(ageWhenSentMillis(request, batches.baseTimestamp) / AGE_STEP_MILLIS) * AGE_STEP_MILLIS;
    // After a throttle, a producer sends its waiting batches at once, the oldest first. The younger ones don't show a smaller backlog.
    const isInBurst = elapsed(connection.age.lastSeenAt, request.sentAt) < AGE_STEP_MILLIS;
    const isYounger = ageMillis < (connection.age.value ?? 0);
    if (isInBurst && isYounger) return;

    connection.age.set(request.sentAt, ageMillis);
  }

  #recordSkewedBatch({ request, topic, partition, acks, baseOffset, logStartOffset, batches }: Produced): void {
    const { maxTimestamp: timestamp, records } = batches;
    const firstBatch = { request, topic, partition, baseOffset, timestamp };
    const create = () => ({ ...firstBatch, records: 0, lastRequest: request, hasResponse: false, isDeleted: false });
    const skewed = this.skewed.ensure(request.server, `${request.client.serial} ${topic}`, create);
    skewed.records += records;
    skewed.lastRequest = request;
    skewed.hasResponse ||= acks !== 0;

    const areOffsetsComparable = partition === skewed.partition && skewed.baseOffset >= 0;
    if (areOffsetsComparable && logStartOffset > skewed.baseOffset) skewed.isDeleted = true;
  }

  /** Records the batches that a non-idempotent producer wrote twice, or may have written twice. */
  #recordIfResent(stream: number, event: Produced): void {
    const { request, topic, partition, acks, errorCode, baseOffset } = event;
    const { checksum, maxTimestamp, producerId } = event.batches;
    // A broker discards the duplicates of an idempotent producer.
    const isIdempotent = producerId >= 0;
    // Without timestamps, identical batches may simply hold identical values.
    const lacksTimestamps = maxTimestamp <= 0;
    const neverRetries = acks === 0;
    if (isIdempotent || lacksTimestamps || neverRetries) return;

    const resend = this.#resends.check({
      client: request.client,
      stream,
      topic,
      partition,
      // `Resends` remembers batches by their checksum. Mixing in the topic's serial number keeps identical batches for different topics or
      // clusters apart, since those are no retries.
      checksum: checksum ^ this.#topics.ensureSerial(topic, request.server),
      maxTimestamp,
      errorCode,
      baseOffset,
      sentAt: secondsOf(request.sentAt) * 1000,
      answeredAt: secondsOf(request.answeredAt) * 1000,
      event,
    });

    if (resend === null) return;

    const original = resend.original.event;
    const retry = resend.retry.event;
    const earlierAttempt = this.#earlierAttempts.get(original) ?? null;
    // The kind `retry` means that nothing points to a second copy in the log.
    if (resend.kind !== 'retry') this.repeats.push({ original, retry, earlierAttempt, isProven: resend.kind === 'duplicate' });
    else if (outcomeOf(original.errorCode) !== 'refused') this.#earlierAttempts.set(retry, earlierAttempt ?? original);
  }
}
