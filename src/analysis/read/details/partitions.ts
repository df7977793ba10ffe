import { GROUP } from '../../../protocol/schema/enums.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../../protocol/schema/special-values.ts';
import type { Details } from '../../model/details/details.ts';
import type { OffsetKind } from '../../model/details/partitions.ts';
import type { PartitionEvent } from '../../model/traffic/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { fetchedOffsets } from '../consumers/commits.ts';
import { requestedTimestamps } from '../consumers/list-offsets.ts';
import type { Handler } from '../handler.ts';
import { isAfterWindow } from './time-window.ts';

/**
 * For the topic, group or client that the user chose: reads what producers sent, which offsets brokers told the clients, and the sizes of
 * the partitions on disk.
 */
export function partitionDetails({ partitions: details }: Details, choice: SubjectChoice, scope: Scope): Handler {
  /** Keeps the first offset of each kind that a client was told in the time window. */
  function recordFirstOffset(event: PartitionEvent, kind: OffsetKind, offset: number): void {
    const { request } = event;
    if (scope.isInWindow(request.sentAt)) details.ensureOffsets(event).told[kind] ??= { offset, request };
  }

  return {
    partitions: {
      produced(event) {
        const { request, topic, isId } = event;
        if (choice.mayNeed(request.client, topic, isId) && scope.isInWindow(request.sentAt)) details.recordProduce(event);
      },
    },

    ListOffsets({ request, requestBody, responseBody }) {
      if (requestBody === null || responseBody === null || isAfterWindow(scope, request.sentAt)) return;

      const timestamps = requestedTimestamps(requestBody);
      for (const { name: topic, partitions } of responseBody.topics) {
        if (!choice.mayNeed(request.client, topic)) continue;

        for (const result of partitions) {
          const partition = result.partitionIndex;
          const kind = offsetKindOf(timestamps.get(topic, partition));
          // Version 0 returns a list of offsets.
          const offset = result.offset ?? result.oldStyleOffsets?.[0] ?? -1;
          if (result.errorCode === 0 && offset >= 0 && kind !== null) recordFirstOffset({ request, topic, partition }, kind, offset);
        }
      }
    },

    OffsetFetch(exchange) {
      if (isAfterWindow(scope, exchange.request.sentAt)) return;

      const hasGroupFilter = choice.filter?.options.group !== undefined;
      for (const { request, group, topic, isId, partition, offset } of fetchedOffsets(exchange)) {
        if (hasGroupFilter && !choice.hasResource(GROUP, group)) continue;
        if (!choice.mayNeed(request.client, topic, isId)) continue;

        const event = { request, topic, partition };
        // The offset is -1 if the group has committed none in this partition.
        if (offset >= 0) recordFirstOffset(event, 'committed', offset);
        else details.uncommitted.set(request.server, `${partition} ${topic} ${group}`, { ...event, group, at: request.sentAt });
      }
    },

    DescribeLogDirs({ request, responseBody }) {
      if (responseBody === null || isAfterWindow(scope, request.sentAt)) return;

      for (const { name: topic, partitions } of responseBody.results.flatMap(({ topics }) => topics)) {
        if (!choice.hasTopic(topic)) continue;
        // A future replica is the copy that is being moved to another directory (KIP-113).
        for (const { partitionIndex: partition, partitionSize: bytes, isFutureKey } of partitions)
          if (!isFutureKey) details.diskSizes.set(`${request.server} ${partition} ${topic}`, { request, topic, partition, bytes });
      }
    },
  };
}

/** What a ListOffsets request asks for with a timestamp; null for the other special timestamps. */
function offsetKindOf(timestamp: number | undefined): OffsetKind | null {
  if (timestamp === LATEST_TIMESTAMP) return 'log end';
  if (timestamp === EARLIEST_TIMESTAMP) return 'log start';
  return timestamp !== undefined && timestamp >= 0 ? 'by time' : null;
}
