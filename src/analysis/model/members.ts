import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Origin } from './clients.ts';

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
  /** How many partitions it has; null where that isn't known, as during a rebalance. */
  assignment: { readonly partitions: number; readonly since: PacketPosition } | null;
  /** How the membership ended: the member left, or learned that the coordinator had removed it. Null while it lasts. */
  end: { readonly how: 'left' | 'removed'; readonly origin: Origin; readonly reason: string | null } | null;
}
