import { groupBy } from '../../../../base/collections.ts';
import { isAfter } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import { positionsByClient } from '../../../entities/consumers/positions.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { trafficOf } from '../../../entities/topics/topics.ts';
import { soleGroupOfTraffic } from '../../../inference/consumers/consumer-groups.ts';
import { countRereadRecords } from '../../../inference/consumers/reread-records.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { PartitionOffset } from '../../../wording/consumers/partition-offsets.ts';
import { fetchedAgainText } from '../../../wording/consumers/reread-count.ts';

/** A consumer went back to `offset`, and fetched some records again. */
type Rewind = PartitionOffset;

/**
 * The partitions in which these clients went back to an earlier offset after `request`. A position is one client's progress in one
 * partition. It counts unless it is known to belong to another group.
 */
export function rewindsAfter(model: Model, group: Group, clients: readonly Client[], request: RequestInfo): Rewind[] {
  return clients
    .flatMap((client) => positionsByClient(model).get(client) ?? [])
    .filter((position) => position.group === null || position.group === group)
    .filter(
      ({ latestReread, firstRedeliveredOffset }) =>
        latestReread !== null && firstRedeliveredOffset >= 0 && isAfter(latestReread.last, request.sentAt),
    )
    .map(({ partition, firstRedeliveredOffset }) => ({ partition, offset: firstRedeliveredOffset }));
}

/** Whether, in some partition, the group's latest commit is above the offset to which a consumer went back. */
export function hasCommittedBeyond(model: Model, group: Group, rewinds: readonly Rewind[]): boolean {
  const offsets = offsetsByGroup(model).get(group) ?? [];
  const committedByPartition = new Map(offsets.map(({ partition, committed }) => [partition, committed.value]));
  return rewinds.some(({ partition, offset }) => (committedByPartition.get(partition) ?? 0) > offset);
}

const readsBySoleGroup = memoized((model) => {
  const reads = trafficOf(model).filter(({ role }) => role === 'consumer');
  return groupBy(reads, (each) => soleGroupOfTraffic(model, each));
});

export function repeatedRecordsSentence(model: Model, group: Group): Message | null {
  const count = countRereadRecords(model, readsBySoleGroup(model).get(group) ?? []);
  return count && message`in the whole capture, ${fetchedAgainText(count, say.pluralize(count.records, 'record'))}`;
}
