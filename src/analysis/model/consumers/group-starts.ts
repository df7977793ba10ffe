import { MAX_FETCH_POSITIONS } from '../../../limits.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';

/** A member learned that its group has no committed offset in a partition. */
export interface StoredGroupStart extends PartitionEvent {
  /** The end offset of the log, if the member then asked for it with ListOffsets. */
  end: number | null;
}

/** The partitions in which `auto.offset.reset` decides where a group begins. Topics are given by name. */
export class GroupStarts extends PerClusterStore {
  readonly #starts = this.perCluster<string, StoredGroupStart>('partitions without a committed offset', MAX_FETCH_POSITIONS);

  all(): StoredGroupStart[] {
    return [...this.#starts.values()];
  }

  recordMissingOffset(event: PartitionEvent): void {
    this.#starts.ensure(event.request.server, keyOf(event), () => ({ ...event, end: null }));
  }

  recordLogEnd(event: PartitionEvent, offset: number): void {
    const start = this.#starts.get(event.request.server, keyOf(event));
    if (start !== undefined) start.end ??= offset;
  }
}

function keyOf({ request, topic, partition }: PartitionEvent): string {
  return `${request.client.serial} ${partition} ${topic}`;
}
