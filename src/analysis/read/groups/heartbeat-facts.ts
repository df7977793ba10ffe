import type { RequestInfo } from '../../../request/request-info.ts';
import type { Assignment, Subscribed } from '../../model/groups/participants.ts';

/** What a heartbeat and its response say. Either side sends only the fields that changed (KIP-848). */
export interface HeartbeatChanges {
  readonly subscribed: Subscribed;
  /** The partitions that the member says it has. */
  readonly owned?: Assignment | undefined;
  /** The partitions that the coordinator gives it. */
  readonly assigned: Assignment | undefined;
  /** The number of assigned partitions or tasks, even if the topics of the tasks are unknown. Undefined if the assignment is unchanged. */
  readonly assignedCount: number | undefined;
}

/** The fields that the heartbeats of all three protocols have in common. */
export interface Heartbeat {
  readonly request: RequestInfo;
  readonly groupId: string;
  readonly instanceId: string | null;
  /** The member epoch in the request. */
  readonly sentEpoch: number;
  readonly epochAfterResponse: number;
  readonly changes: HeartbeatChanges;
}

export type JoinKind =
  /** The member was in the group already. */
  | 'no-join'
  /** A new member, which raises the group's epoch. */
  | 'new'
  /** A new member whose first assignment the coordinator has yet to compute. */
  | 'deferred'
  /** A static member that returns, without a rebalance. */
  | 'static-rejoin';
