import type { PacketPosition } from '../../capture/packet.ts';
import type { Origin } from './clients.ts';

/** A group of which the capture shows a member, in any protocol. */
export interface Group {
  readonly id: string;
  /** Its first member in the capture joined there. */
  readonly isNew: boolean;
  /** The highest generation or member epoch that a rebalance ended with. */
  generation: number;
  /** The highest generation or member epoch that any exchange showed, and when it first did. */
  current: { readonly generation: number; readonly since: PacketPosition } | null;
  /** Those that were completed during the capture. */
  rebalances: { readonly count: number; readonly first: PacketPosition; readonly last: PacketPosition } | null;
  /** The last request of a member. */
  latest: Origin;
}

/**
 * One stay in a group: a consumer that leaves and joins again is a new member, even with the same member id. A static member stays
 * the same one across restarts, unless it misses a rebalance.
 */
export interface Member {
  readonly group: Group;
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
  /** The heartbeat that told it to revoke partitions, until it gets the next epoch (KIP-848). */
  revocation: Origin | null;
  /** How many partitions it has; null where that isn't known, as during a rebalance. */
  assignment: { readonly partitions: number; readonly since: PacketPosition } | null;
  /** It left, or learned that the coordinator had removed it. */
  end: { readonly how: 'left' | 'removed'; readonly origin: Origin; readonly reason: string | null } | null;
}
