import { measuredNanos } from '../../../contract/time.ts';
import type { DecodedExchange } from '../../../pipeline/kafka/decoded-exchange.ts';
import type { PartitionOutline, TopicOutline } from '../../../protocol/decode/outline.ts';
import { type Batches, batchesAt } from '../../../protocol/decode/records/batch-headers.ts';
import { NO_ENTRY } from '../../../protocol/decode/walk.ts';
import type { MessageSide } from '../../../protocol/schema/schemas.ts';
import type { StoredFetchPosition } from '../../model/consumers/fetch-position.ts';
import type { Fetched, PartitionEvent, Produced } from '../../model/traffic/traffic-events.ts';

/** The `replicaId` in the requests of a client that is no follower. */
export const CONSUMER_REPLICA_ID = -1;

/** The offsets of a log, for a response that doesn't have them. */
export const NO_WATERMARKS = { highWatermark: -1, lastStableOffset: -1, logStartOffset: -1 };

export interface ProducedPartition extends Produced {
  /** Whether `topic` is a topic id, and not a name. */
  readonly isId: boolean;
  /** Where its records are in the decoder's index of the request's fields. */
  readonly recordsEntry: number;
}

export interface RequestedPartition extends PartitionEvent {
  readonly isId: boolean;
  readonly offset: number;
}

export interface FetchedPartition extends Fetched {
  readonly isId: boolean;
  /** Where its records are in the decoder's index of the response's fields. */
  readonly recordsEntry: number;
  /** Null for a follower, and if the request is incomplete. */
  readonly position: StoredFetchPosition | null;
}

/** The totals of the batches in a partition of a Produce request or a Fetch response. */
export function batchesOf(decoded: DecodedExchange, side: MessageSide, { records }: PartitionOutline): Batches {
  const frame = side === 'request' ? decoded.exchange.request : decoded.exchange.response;
  const message = side === 'request' ? decoded.request : decoded.response;
  const hasOnlyBatchHeaders = Boolean(frame?.omittedBytes);
  return batchesAt(message, records, hasOnlyBatchHeaders);
}

/** Reports batches that couldn't be counted, unless the frame is damaged, which has already been reported. */
export function reportProblem(decoded: DecodedExchange, side: MessageSide, partition: number, { problem }: Batches): void {
  if (problem === null || decoded.exchange[side]?.damage) return;

  const message = decoded[side];
  if (message !== null) decoded.context?.report?.(message, `partition ${partition} not fully counted: ${problem}`, null);
}

/** Whether a message ends before the records of a topic's last partition. */
export function lacksPartitions({ partitions, partitionCount }: TopicOutline): boolean {
  if (partitions.length !== partitionCount) return true;
  return partitionCount > 0 && partitions[partitionCount - 1]?.records === NO_ENTRY;
}

/** From the request's last byte to the response's; NaN if that is unknown. */
export function latencyNanos({ exchange: { request, response } }: DecodedExchange): number {
  return request?.last && response?.last ? measuredNanos(request.last, response.last) : Number.NaN;
}

/** A map by topic and partition, for matching the partitions of a request with those of its response, which may be in another order. */
export class ByPartition<Value> {
  readonly #topics = new Map<string, Map<number, Value>>();

  set(topic: string, partition: number, value: Value): void {
    const partitions = this.#topics.get(topic) ?? new Map<number, Value>();
    this.#topics.set(topic, partitions.set(partition, value));
  }

  get(topic: string, partition: number): Value | undefined {
    return this.#topics.get(topic)?.get(partition);
  }
}
