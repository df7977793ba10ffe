import type { Count, Integer, Time } from './scalars.ts';

// The rows of `traffic`. What the capture doesn't show is null. Bytes are those of record batches as sent, compressed or not.

/** Members named `…OverTime` divide the capture, or what `--since` and `--until` leave of it, into so many equal parts. */
export const TIME_PARTS = 12;

/** The topic that a row is about. */
export interface TopicMembers {
  /** Its name, or its id where the capture doesn't show the name. */
  readonly topic: string;
  readonly topicId: string | null;
  /** Where the captures have several clusters. */
  readonly clusterId?: string;
}

/** The totals of a topic's flows. */
export interface TopicRow extends TopicMembers {
  readonly type: 'topic';
  /** Of its producers. */
  readonly records: Count | null;
  readonly bytes: Count | null;
  readonly recordsRefused: Count | null;
  /** Those of `records` whose transactions were seen to abort; null where no transaction was seen to end. @added */
  readonly recordsAborted: Count | null;
  readonly bytesConsumed: Count | null;
  readonly bytesReplicated: Count | null;
  /** Client ids of the three largest producers, and how many client ids there are. */
  readonly producers: readonly (string | null)[];
  readonly producerCount: Count;
  /** In equal parts of the capture's duration. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** What one client id on one host wrote to a topic, or read from it. */
export interface FlowRow extends TopicMembers {
  readonly type: 'flow';
  readonly role: 'producer' | 'consumer' | 'follower';
  readonly clientId: string | null;
  /** The host: a client has a connection to each broker. */
  readonly client: string;
  readonly principal: string | null;
  readonly group: string | null;
  /** Exchanges that name the topic: an idle fetch session names none. */
  readonly requests: Count;
  /** Of a producer, the accepted and the unconfirmed ones. Never transaction markers. */
  readonly records: Count | null;
  readonly bytes: Count | null;
  readonly recordsRefused: Count | null;
  /**
   * Those of `records` that are of aborted transactions. A consumer with read_committed receives them, and drops them.
   * Null for other consumers, and for a producer of which no transaction was seen to end. @added
   */
  readonly recordsAborted: Count | null;
  /** Of a producer: the transactions that wrote to the topic and were seen to end; null without any. @added */
  readonly transactions: { readonly committed: Count; readonly aborted: Count } | null;
  /** How often a partition's batches were cut or malformed: above 0, `records` and `bytes` are too low. */
  readonly uncounted: Count;
  /** Partition results by error name, each attempt counted. */
  readonly errors: Readonly<Record<string, Count>>;
  /** Of the latest Produce; -1 is `all`. */
  readonly acks: Integer | null;
  /** `none`, `lz4`; several are separated by commas. */
  readonly compression: string | null;
  readonly recordsPerBatch: number | null;
  /** At most 5 % too high. That of a Fetch includes its wait for records. */
  readonly latencyMs: { readonly p50: number; readonly p95: number; readonly p99: number; readonly max: number } | null;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** In equal parts of the capture's duration. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** What went into a partition and out of it. A batch that was sent again counts once, by its last attempt. */
export interface PartitionRow extends TopicMembers {
  readonly type: 'partition';
  readonly partition: Integer;
  readonly leader: Integer | null;
  /** Accepted; an idempotent retry counts once. */
  readonly recordsProduced: Count | null;
  /** Unless a retry was accepted. */
  readonly recordsRefused: Count | null;
  /** With acks=0, without a response, or appended but not acknowledged by the ISR. */
  readonly recordsUnconfirmed: Count | null;
  /** Those of `recordsProduced` whose transactions were seen to abort; null where no transaction was seen to end. @added */
  readonly recordsAborted: Count | null;
  /** Of the topic's produced and unconfirmed records in the capture, from 0 to 1. */
  readonly share: number | null;
  readonly bytesProduced: Count | null;
  readonly bytesConsumed: Count | null;
  readonly bytesReplicated: Count | null;
  readonly highWatermark: Count | null;
  readonly lastStableOffset: Count | null;
}

/** How far a group is behind. */
export interface LagMembers {
  /** High watermark minus committed offset; null if one is unknown, or the group has passed the last high watermark seen. */
  readonly lag: Count | null;
  /** When both were first known. */
  readonly firstLag: Count | null;
  /** How long the oldest uncommitted record had waited at the end; null if the capture didn't see it arrive, or with `lastKnown`. */
  readonly lagSeconds: number | null;
  /** The same, or for such a record the time since the capture first showed that it exists. With `lastKnown`, the wait until then. */
  readonly lagSecondsAtLeast: number | null;
  /** Where the capture would not show later commits of the group: until when it does, and the lag then. Otherwise null. @added */
  readonly lastKnown: { readonly time: Time; readonly lag: Count } | null;
}

/** A group's lag in a topic, over the partitions where it is known. */
export interface GroupRow extends TopicMembers, LagMembers {
  readonly type: 'group';
  readonly group: string;
  /** Partitions of the topic, and those of them whose lag is known. */
  readonly partitions: Count;
  readonly partitionsKnown: Count;
  /** In equal parts of the capture's duration. */
  readonly lagOverTime: readonly (Count | null)[] | null;
}

/** A group's lag in a partition. */
export interface LagRow extends TopicMembers, LagMembers {
  readonly type: 'lag';
  readonly group: string;
  readonly partition: Integer;
  /** The last that were seen. */
  readonly committed: Count | null;
  readonly committedTime: Time | null;
  readonly highWatermark: Count | null;
  readonly highWatermarkTime: Time | null;
}

/** A row of `traffic`. */
export type TrafficRow = TopicRow | FlowRow | PartitionRow | GroupRow | LagRow;
