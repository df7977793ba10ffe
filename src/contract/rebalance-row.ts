import type { Count, Integer, Time } from './scalars.ts';

/** A member's part in a rebalance. Values that the capture doesn't show are null. */
export interface RebalanceMember {
  readonly memberId: string;
  readonly clientId: string | null;
  /** The client end of the member's connection to the coordinator. */
  readonly client: string | null;
  /** `absent`: the member was in the previous generation, and neither left nor rejoined. A static member then stays in the group. */
  readonly outcome: 'joined' | 'rejoined' | 'left' | 'absent' | null;
  /** The reason that the member gave for joining or leaving (KIP-800). */
  readonly statedReason: string | null;
  readonly isLeader: boolean;
  /** The first 100 topics that the member subscribes to. */
  readonly topics: readonly string[] | null;
  readonly topicCount: Count | null;
  /** The regular expression that the member subscribes to, if the coordinator resolves it (KIP-848). Its matches are not in `topics`. */
  readonly topicPattern?: string;
  /** The assignors that the member offered, the preferred one first. */
  readonly assignors: readonly string[] | null;
  /** In a Streams group, the partitions that the member's active tasks read. */
  readonly assignment: readonly { readonly topic: string; readonly partitions: readonly Integer[] }[] | null;
  /** The rebalance waited a second or more for this member to rejoin or to revoke partitions. */
  readonly waitedFor: boolean;
  /** Whether the member sent SyncGroup. */
  readonly synced: boolean | null;
}

/** One generation or epoch of a group. */
export interface RebalanceRow {
  readonly type: 'rebalance';
  readonly group: string;
  /** The address of the group coordinator. */
  readonly server: string;
  /** The generation or epoch; null if the coordinator was still waiting when the capture ended. */
  readonly generation: Integer | null;
  /** `heartbeat`: the coordinator computes the assignment, as in consumer, share and streams groups (KIP-848). */
  readonly protocol: 'classic' | 'heartbeat';
  /** The assignor that the coordinator chose. */
  readonly assignor: string | null;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** The first packet of the rebalance. */
  readonly packet: Count;
  /** The name of the packet's capture. Present only if several captures are read. */
  readonly capture?: string;
  readonly durationMs: number | null;
  /** The capture has the member list that the group leader received, so `members` is complete. */
  readonly hasAllMembers: boolean;
  readonly members: readonly RebalanceMember[];
}
