import type { Count, Integer, Time } from './scalars.ts';

/** A member's part in a rebalance. What the capture doesn't show is null. */
export interface RebalanceMember {
  readonly memberId: string;
  readonly clientId: string | null;
  /** Its connection to the coordinator. */
  readonly client: string | null;
  /** `absent`: it was in the generation before, and neither left nor rejoined. A static member then stays in the group. */
  readonly outcome: 'joined' | 'rejoined' | 'left' | 'absent' | null;
  /** Why it joined or left, in its own words (KIP-800). */
  readonly statedReason: string | null;
  readonly isLeader: boolean;
  /** The first 100 that it subscribes to. */
  readonly topics: readonly string[] | null;
  readonly topicCount: Count | null;
  /** Those that it offered, the preferred one first. */
  readonly assignors: readonly string[] | null;
  readonly assignment: readonly { readonly topic: string; readonly partitions: readonly Integer[] }[] | null;
  /** The rebalance waited a second or more for it to rejoin, or to revoke partitions. */
  readonly waitedFor: boolean;
  /** Whether it sent SyncGroup. */
  readonly synced: boolean | null;
}

/** One generation or epoch of a group. */
export interface RebalanceRow {
  readonly type: 'rebalance';
  readonly group: string;
  /** The coordinator. */
  readonly server: string;
  /** Null if the coordinator was still waiting when the capture ended. */
  readonly generation: Integer | null;
  /** `heartbeat`: the coordinator assigns, as in consumer, share and streams groups (KIP-848). */
  readonly protocol: 'classic' | 'heartbeat';
  /** The one that the coordinator chose. */
  readonly assignor: string | null;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** The first. */
  readonly packet: Count;
  /** Where several are read. */
  readonly capture?: string;
  readonly durationMs: number | null;
  /** The capture has the leader's list of the members. */
  readonly hasAllMembers: boolean;
  readonly members: readonly RebalanceMember[];
}
