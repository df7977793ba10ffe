import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Origin } from './clients.ts';

/** What the coordinator of a Streams group reports in place of an error (KIP-1071). */
export interface Status {
  /** A name of `streamsStatuses`. */
  readonly name: string;
  readonly detail: string;
  /** The first heartbeat of the latest series that got this status. */
  readonly since: Origin;
}

/**
 * One period of membership in a group: a consumer that leaves and joins again is a new member, even with the same member id. A static
 * member remains the same member across restarts, unless it misses a rebalance.
 */
export interface Member {
  readonly groupId: string;
  /** The member id. A static member gets a new one at each restart. */
  id: string;
  /** The member id in its first request. The store measures the entry's size by this, because it doesn't change. */
  readonly firstId: string;
  /** Its `group.instance.id`, which makes it static (KIP-345). */
  instanceId: string | null;
  /** Its first request in the capture. */
  readonly origin: Origin;
  /** The member joined with that first request, so it wasn't in the group before. */
  readonly isNew: boolean;
  latest: Origin;
  /** Null if the capture has only its commits. A consumer group may also have classic members (KIP-848). */
  protocol: 'classic' | 'consumer' | 'share' | 'streams' | null;
  /** 0 until it has been part of a generation. */
  generation: number;
  sessionTimeoutMillis: number;
  /** Its rebalance timeout, which consumers set to `max.poll.interval.ms`. */
  pollIntervalMillis: number;
  /** Since this time the member has had the same generation and the same connection to its coordinator. */
  steadySince: PacketPosition;
  /** Its latest response was NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE. */
  hasLostCoordinator: boolean;
  /** When it learned that another member had taken its instance id. */
  fencedAt: PacketPosition | null;
  /** The heartbeat whose response revoked partitions; reset to null when the member gets the next epoch (KIP-848). */
  revocation: Origin | null;
  /** How many partitions it has, or active tasks in a Streams group; null where that isn't known, as during a rebalance. */
  assignment: { readonly partitions: number; readonly since: PacketPosition } | null;
  /** One of its assignments in the capture was not empty. */
  hadPartitions: boolean;
  /** The statuses in its latest heartbeat response. */
  statuses: readonly Status[];
  /** How the membership ended: the member left, or learned that the coordinator had removed it. Null while it lasts. */
  end: { readonly how: 'left' | 'removed'; readonly origin: Origin; readonly reason: string | null } | null;
}
