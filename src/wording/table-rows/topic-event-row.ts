import type { PacketRef, ResourceMembers, TopicDeletion } from '../../contract/rows.ts';

/** The creation or deletion of a topic whose configs changed. This row is passed only to the tables of `timeline`. */
export interface TopicEventRow extends ResourceMembers, PacketRef, Pick<TopicDeletion, 'time'> {
  readonly type: 'topic-event';
  readonly clusterId?: string;
  /** False for a creation. */
  readonly isDeletion: boolean;
  /** Null if only the metadata log shows it. */
  readonly by: Pick<TopicDeletion, 'clientId' | 'client' | 'principal'> | null;
}
