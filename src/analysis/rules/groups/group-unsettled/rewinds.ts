import { sumOf } from '../../../../base/collections.ts';
import { isAfter } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import { positionsByClient } from '../../../entities/consumers/positions.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { PartitionOffset } from '../../../wording/consumers/partition-offsets.ts';

/** A consumer went back to `offset`, and fetched some records again. */
interface Rewind extends PartitionOffset {
  readonly repeatedRecords: number;
}

/**
 * The partitions in which these clients went back to an earlier offset after `request`. A position is one client's progress in one
 * partition. It counts unless it is known to belong to another group.
 */
export function rewindsAfter(model: Model, group: Group, clients: readonly Client[], request: RequestInfo): Rewind[] {
  return clients
    .flatMap((client) => positionsByClient(model).get(client) ?? [])
    .filter((position) => position.group === null || position.group === group)
    .filter(
      ({ latestReread, redeliveredOffsets }) =>
        latestReread !== null && redeliveredOffsets > 0 && isAfter(latestReread.last, request.sentAt),
    )
    .map(({ partition, firstRedeliveredOffset, redeliveredOffsets }) => ({
      partition,
      offset: firstRedeliveredOffset,
      repeatedRecords: redeliveredOffsets,
    }));
}

/** Whether, in some partition, the group's latest commit is above the offset to which a consumer went back. */
export function hasCommittedBeyond(model: Model, group: Group, rewinds: readonly Rewind[]): boolean {
  const offsets = offsetsByGroup(model).get(group) ?? [];
  const committedByPartition = new Map(offsets.map(({ partition, committed }) => [partition, committed.value]));
  return rewinds.some(({ partition, offset }) => (committedByPartition.get(partition) ?? 0) > offset);
}

export function repeatedRecordsSentence(rewinds: readonly Rewind[]): Message | null {
  const count = sumOf(rewinds, ({ repeatedRecords }) => repeatedRecords);
  return count > 0 ? message`${say.pluralize(count, 'record')} ${say.be(count, 'past')} fetched again` : null;
}
