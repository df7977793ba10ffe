import type { Result } from '../../../protocol/decode/mentions.ts';
import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import type { ReadExchange } from '../handler.ts';
import { batchesOf } from '../traffic/partitions.ts';

/** The batches of a Produce request, by {@link partitionKey}. */
export type BatchesByPartition = ReadonlyMap<string, Batches>;

export function producedBatches({ requestOutline, decoded }: ReadExchange): BatchesByPartition {
  const batches = new Map<string, Batches>();
  for (const { topic, partitions } of requestOutline?.topics ?? []) {
    for (const outline of partitions) batches.set(partitionKey(topic, outline.partition), batchesOf(decoded, 'request', outline));
  }
  return batches;
}

/** The key of the resource and partition to which an error code in a response applies. */
export function resultKey({ resource, partition }: Result): string {
  return partitionKey(resource?.name, partition);
}

function partitionKey(resourceName: string | undefined, partition: Result['partition']): string {
  return `${partition} ${resourceName}`;
}
