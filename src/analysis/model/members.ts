import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Origin } from './clients.ts';

/**
 * One stay in a group: a consumer that leaves and joins again is a new member, even with the same member id. A static member stays
 * the same one across restarts, unless it misses a rebalance.
 */
export interface Member {
  readonly groupId: string;
  /** A static member gets a new one at each restart. */
  id: string;
  /** The id of its first request, by which the store counts its size. */
  readonly firstId: string;
  /** Its `group.instance.id`, which makes it static (KIP-345). */
  instanceId: string | null;
  /** Its first request in the capture. */
  readonly origin: Origin;
  /** That request was its join. */
  readonly isNew: boolean;
  latest: Origin;
  /** 0 until it has been part of a generation. */
  generation: number;
  sessionTimeoutMillis: number;
  /** Its rebalance timeout, which consumers set to `max.poll.interval.ms`. */
  pollIntervalMillis: number;
  /** Since then it has had the same partitions and the same connection to its coordinator. */
  steadySince: PacketPosition;
  /** Its latest response sent it to another coordinator. */
  hasLostCoordinator: boolean;
  /** When it learned that another member had taken its instance id. */
  fencedAt: PacketPosition | null;
  /** The heartbeat that told it to revoke partitions, until it gets the next epoch (KIP-848). */
  revocation: Origin | null;
  /** How many partitions it has; null where that isn't known, as during a rebalance. */
  assignment: { readonly partitions: number; readonly since: PacketPosition } | null;
  /** It left, or learned that the coordinator had removed it. */
  end: { readonly how: 'left' | 'removed'; readonly origin: Origin; readonly reason: string | null } | null;
}
