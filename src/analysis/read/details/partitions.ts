import { GROUP } from '../../../protocol/schema/enums.ts';
import type { Details } from '../../model/details/details.ts';
import type { OffsetKind } from '../../model/details/partitions.ts';
import type { PartitionEvent } from '../../model/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { fetchedOffsets } from '../commits.ts';
import type { Handler } from '../handler.ts';
import { ByPartition } from '../partitions.ts';

/** By `ListOffsetsRequest.LATEST_TIMESTAMP` and `EARLIEST_TIMESTAMP`. */
const listedKinds = new Map<number, OffsetKind>([
  [-1, 'log end'],
  [-2, 'log start'],
]);

/** Reads what the subject's producers sent, which offsets its clients were told, and the sizes of its partitions. */
export function partitionDetails({ partitions: details }: Details, choice: SubjectChoice, scope: Scope): Handler {
  function told(event: PartitionEvent, kind: OffsetKind, offset: number): void {
    const { request } = event;
    if (scope.overlaps(request.sentAt)) details.offsetsOf(event).told[kind] ??= { offset, request };
  }

  return {
    partitions: {
      produced(event) {
        const { request, topic, isId } = event;
        if (choice.mayNeed(request.client, topic, isId) && scope.overlaps(request.sentAt)) details.produced(event);
      },
    },

    ListOffsets({ request, requestBody, responseBody }) {
      if (requestBody === null || responseBody === null || !scope.overlaps(request.sentAt, null)) return;
      const asked = new ByPartition<number>();
      for (const { name, partitions } of requestBody.topics)
        for (const each of partitions) asked.set(name, each.partitionIndex, each.timestamp);
      for (const { name: topic, partitions } of responseBody.topics.filter(({ name }) => choice.mayNeed(request.client, name))) {
        for (const { partitionIndex: partition, errorCode, oldStyleOffsets, offset = oldStyleOffsets?.[0] ?? -1 } of partitions) {
          const timestamp = asked.get(topic, partition) ?? Number.NaN;
          const kind = timestamp >= 0 ? 'by time' : listedKinds.get(timestamp);
          if (errorCode === 0 && offset >= 0 && kind !== undefined) told({ request, topic, partition }, kind, offset);
        }
      }
    },

    OffsetFetch(exchange) {
      if (!scope.overlaps(exchange.request.sentAt, null)) return;
      for (const { request, group, topic, isId, partition, offset } of fetchedOffsets(exchange)) {
        if (choice.filter?.options.group !== undefined && !choice.hasResource(GROUP, group)) continue;
        if (!choice.mayNeed(request.client, topic, isId)) continue;
        const event = { request, topic, partition };
        if (offset >= 0) told(event, 'committed', offset);
        else details.uncommitted.set(request.server, `${partition} ${topic} ${group}`, { ...event, group, at: request.sentAt });
      }
    },

    DescribeLogDirs({ request, responseBody }) {
      if (!scope.overlaps(request.sentAt, null)) return;
      for (const { name: topic, partitions } of responseBody?.results.flatMap(({ topics }) => topics) ?? []) {
        // A future replica is the copy that is being moved to another directory (KIP-113).
        for (const { partitionIndex: partition, partitionSize: bytes, isFutureKey } of choice.hasTopic(topic) ? partitions : [])
          if (!isFutureKey) details.diskSizes.set(`${request.server} ${partition} ${topic}`, { request, topic, partition, bytes });
      }
    },
  };
}
