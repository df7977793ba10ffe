import { countWhile } from '../../../base/collections.ts';
import { MAX_BROKER_ADDRESSES, MAX_PARTITION_DETAILS } from '../../../limits.ts';
import { nanosBetween, type PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PerClusterStore } from '../per-cluster.ts';
import { SparseTimeHistogram } from '../percentiles.ts';
import type { PartitionEvent } from '../traffic-events.ts';

/**
 * The limit on the batches that wait for a follower's Fetch, and on the Fetches that wait for a Produce response. Further batches aren't
 * timed.
 */
const MAX_UNMATCHED = 512;
/**
 * When a batch is recorded, the Fetches at lower offsets are dropped, except for this many. They are kept because the Produce response for
 * an earlier batch may still follow on another connection.
 */
const SPARE_FETCHES = 8;
/** Far above any replication factor in use. */
const MAX_FOLLOWERS = 64;

/** The time of a request with which a log, or a follower's copy of it, reached an offset. */
interface TimedOffset {
  readonly offset: number;
  readonly at: PacketPosition;
}

/** A Produce request with which a log reached an offset. */
interface Batch extends TimedOffset {
  /** How long it waited behind earlier requests on its connection. The leader had not appended it in that time. */
  readonly queuedNanos: number;
}

/**
 * Measures how long one follower of a partition takes to replicate each batch: the time from the Produce request to the Fetch that confirms
 * the batch. A Fetch at an offset confirms everything before that offset.
 *
 * Exchanges are read in the order of their responses, so the Fetch may be read before or after the Produce. Whichever comes first waits in
 * a list for the other.
 */
class Follower {
  /** Its latest Fetch that named the partition. */
  request: RequestInfo;
  readonly delays = new SparseTimeHistogram();
  /** In order of offset. */
  readonly #fetches: TimedOffset[] = [];
  #unconfirmedBatches: Batch[] = [];
  /** A Produce for the partition has been seen. Until then there is no batch to time, so only a few Fetches are kept. */
  #hasProducer = false;
  /** Batches up to this offset can't be timed, because the Fetch that confirmed them is no longer kept. */
  #forgottenOffset = -1;

  constructor(request: RequestInfo) {
    this.request = request;
  }

  get fetchOffset(): number | null {
    return this.#fetches.at(-1)?.offset ?? null;
  }

  recordFetch(offset: number, request: RequestInfo): void {
    const { sentAt: at } = request;
    // A request without a response is reported late, and so may be older than the latest Fetch.
    if (isAfter(this.request.sentAt, at)) return;
    this.request = request;
    if (offset === this.fetchOffset) return;

    const hasTruncatedLog = offset < (this.fetchOffset ?? 0);
    if (hasTruncatedLog) {
      this.#fetches.length = 0;
      this.#forgottenOffset = -1;
    }

    this.#fetches.push({ offset, at });
    const maxFetches = this.#hasProducer ? MAX_UNMATCHED : SPARE_FETCHES;
    this.#forgetOldestFetches(this.#fetches.length - maxFetches);

    if (this.#unconfirmedBatches.length === 0) return;
    for (const batch of this.#unconfirmedBatches) if (batch.offset <= offset) this.#recordDelay(batch, at);
    this.#unconfirmedBatches = this.#unconfirmedBatches.filter((batch) => batch.offset > offset);
  }

  recordAppend(batch: Batch): void {
    this.#hasProducer = true;
    if (batch.offset <= this.#forgottenOffset) return;

    const fetchesBeforeBatch = countWhile(this.#fetches, ({ offset }) => offset < batch.offset);
    const confirmingFetch = this.#fetches[fetchesBeforeBatch];
    if (confirmingFetch !== undefined) this.#recordDelay(batch, confirmingFetch.at);
    else if (this.#unconfirmedBatches.length < MAX_UNMATCHED) this.#unconfirmedBatches.push(batch);

    this.#forgetOldestFetches(fetchesBeforeBatch - SPARE_FETCHES);
  }

  /** Call this when a Fetch fails. The follower may then get the unconfirmed batches from another leader, so they can't be timed. */
  forgetUnconfirmedBatches(): void {
    this.#unconfirmedBatches = [];
  }

  #recordDelay(batch: Batch, confirmedAt: PacketPosition): void {
    const totalNanos = nanosBetween(batch.at, confirmedAt);
    // The time in the queue isn't the follower's delay: 30 ms in total with 20 ms in the queue is a delay of 10 ms. At most the total is
    // subtracted, so 40 ms in the queue gives 0. A negative total (packets out of order) stays negative, and the histogram ignores it.
    const queuedNanos = Math.min(batch.queuedNanos, Math.max(0, totalNanos));
    this.delays.record(totalNanos - queuedNanos);
  }

  /** Does nothing if `count` is 0 or negative. */
  #forgetOldestFetches(count: number): void {
    for (let i = 0; i < count; i++) {
      const fetch = this.#fetches.shift();
      if (fetch !== undefined) this.#forgottenOffset = fetch.offset;
    }
  }
}

/** A partition at one host that led it. */
export class LeaderLog {
  readonly event: PartitionEvent;
  /** By node id. */
  readonly followers = new Map<number, Follower>();
  /** The log end, which may be beyond the high watermark. */
  end: TimedOffset | null = null;

  constructor({ request, topic, partition }: PartitionEvent) {
    this.event = { request, topic, partition };
  }

  /** Finds or creates a follower; undefined if there are too many. */
  ensureFollower(nodeId: number, request: RequestInfo): Follower | undefined {
    if (!this.followers.has(nodeId) && this.followers.size < MAX_FOLLOWERS) this.followers.set(nodeId, new Follower(request));
    return this.followers.get(nodeId);
  }

  /** A response showed that the log reaches at least this offset. */
  raiseEnd(offset: number, { answeredAt: at }: RequestInfo): void {
    if (offset > (this.end?.offset ?? -1)) this.end = { offset, at };
  }

  /** Records a batch that the leader appended. `offset` is the one after the batch. */
  recordAppend(offset: number, request: RequestInfo, queuedNanos: number): void {
    // If the Produce was sent after the stored log end was seen, its offset is the newer fact even if it is lower: the log may have been
    // truncated in between. So the stored end is discarded.
    if (this.end !== null && isAfter(request.sentAt, this.end.at)) this.end = null;
    this.raiseEnd(offset, request);
    for (const follower of this.followers.values()) follower.recordAppend({ offset, at: request.sentAt, queuedNanos });
  }
}

/** The latest exchange that started, listed or cancelled the reassignment of a partition. */
export interface Reassignment extends PartitionEvent {
  /** The replicas that it leads to; null if none is running. */
  readonly target: readonly number[] | null;
  /** Null if the earlier replicas aren't known. */
  readonly adding: readonly number[] | null;
  /** It is known to remove a replica. */
  readonly isRemoving: boolean;
}

export class ReplicaDetails extends PerClusterStore {
  readonly logs = this.perCluster<string, LeaderLog>('details of partitions', MAX_PARTITION_DETAILS);
  readonly reassignments = this.perCluster<string, Reassignment>('details of partitions', MAX_PARTITION_DETAILS);
  /** The latest exchange that listed all reassignments of a cluster. */
  readonly listings = this.perCluster<'latest', RequestInfo>('clusters', MAX_BROKER_ADDRESSES);

  ensureLog(event: PartitionEvent): LeaderLog {
    return this.logs.ensure(event.request.server, keyOf(event), () => new LeaderLog(event));
  }

  /** Records a batch that a leader appended. It is ignored unless a follower has fetched that partition. */
  recordAppend(event: PartitionEvent, endOffset: number, queuedNanos: number): void {
    this.logs.get(event.request.server, keyOf(event))?.recordAppend(endOffset, event.request, queuedNanos);
  }

  recordReassignment(event: Reassignment): void {
    this.reassignments.set(event.request.server, `${event.partition} ${event.topic}`, event);
  }
}

/** By host, since producers and followers often use different listeners of a broker. Brokers on one host share the entry. */
function keyOf({ request, topic, partition }: PartitionEvent): string {
  return `${request.server.host} ${partition} ${topic}`;
}
