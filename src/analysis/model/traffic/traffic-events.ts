import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import type { RequestInfo } from '../../../request/request-info.ts';

export type TrafficRole = 'producer' | 'consumer' | 'follower';

/** What one exchange says about one partition. */
export interface PartitionEvent {
  readonly request: RequestInfo;
  /** A name or an id, as the message has it. */
  readonly topic: string;
  readonly partition: number;
}

export interface Produced extends PartitionEvent {
  readonly acks: number;
  readonly batches: Batches;
  /** Null without a response. */
  readonly errorCode: number | null;
  /** -1 unless it was accepted. */
  readonly baseOffset: number;
  readonly logStartOffset: number;
  /** The response's `logAppendTimeMs`; null if there is none. */
  readonly appendTime: number | null;
}

/** Offsets are -1 where the message has none. */
export interface Watermarks extends PartitionEvent {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
}

export interface Fetched extends Watermarks {
  readonly errorCode: number;
  readonly batches: Batches;
}

export interface Committed extends PartitionEvent {
  /** `topic` is an id. */
  readonly isId: boolean;
  readonly group: string;
  readonly offset: number;
}
