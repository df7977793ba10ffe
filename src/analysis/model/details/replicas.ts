import { MAX_BROKER_ADDRESSES, MAX_PARTITION_DETAILS } from '../../../limits.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';
import { Follower, type TimedOffset } from './follower.ts';

/** Far above any replication factor in use. */
const MAX_FOLLOWERS = 64;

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
