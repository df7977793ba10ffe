import type { PartitionStateMembers } from './partition-state.ts';
import type { Count, Integer, Time } from './scalars.ts';

// The rows of `traffic`. Values that the capture doesn't show are null. Bytes are those of record batches as sent, after any compression.

/** Members named `…OverTime` divide the capture, or the range that `--since` and `--until` select, into this many equal intervals. */
export const TIME_PARTS = 12;

/** The topic that a row is about. */
export interface TopicMembers {
  /** The topic's name, or its id if the capture doesn't show the name. */
  readonly topic: string;
  readonly topicId: string | null;
  /** Present if the captures contain several clusters. */
  readonly clusterId?: string;
  /** Present if Produce and Fetch have only the topic's id, and its name is inferred from consumers' commits and subscriptions. @added */
  readonly isNameInferred?: true;
}

/** The totals of a topic's flows. */
export interface TopicRow extends TopicMembers {
  readonly type: 'topic';
  /** The number of records that producers wrote to the topic. */
  readonly records: Count | null;
  readonly bytes: Count | null;
  /** Records that the broker refused, unless a retry of the same batch was accepted. After a retriable error, it is an upper bound. */
  readonly recordsRefused: Count | null;
  /** The part of `records` whose transactions were seen to abort; null if no transaction was seen to end. @added */
  readonly recordsAborted: Count | null;
  readonly bytesConsumed: Count | null;
  readonly bytesReplicated: Count | null;
  /** The client ids of the three largest producers. `producerCount` is the number of all producing client ids. */
  readonly producers: readonly (string | null)[];
  readonly producerCount: Count;
  /** Bytes in each of several equal intervals of the capture's duration. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** Numbers of deliveries to a member of a share group. A record that was delivered twice counts twice. */
export interface Deliveries {
  /** Deliveries with a delivery count above 1, whichever member had the record before. */
  readonly deliveredAgain: Count;
  /** 0 if the member acquired nothing. */
  readonly highestDeliveryCount: Count;
  /** `accepted`, `released` and `rejected` count the acknowledgements that the broker confirmed. */
  readonly accepted: Count;
  readonly released: Count;
  readonly rejected: Count;
  /** Acknowledgements that the broker answered with an error. */
  readonly refused: Count;
}

/** What one client id on one host wrote to a topic, or read from it. */
export interface FlowRow extends TopicMembers {
  readonly type: 'flow';
  readonly role: 'producer' | 'consumer' | 'follower';
  readonly clientId: string | null;
  /** The client's host, without a port, since a client has a connection to each broker. */
  readonly client: string;
  readonly principal: string | null;
  readonly group: string | null;
  /** The number of exchanges that name the topic. The requests of an idle fetch session name no topic. */
  readonly requests: Count;
  /** The number of records, excluding transaction markers. For a producer, it counts accepted and unconfirmed records. */
  readonly records: Count | null;
  readonly bytes: Count | null;
  /** Records that the broker refused, unless a retry of the same batch was accepted. After a retriable error, it is an upper bound. */
  readonly recordsRefused: Count | null;
  /**
   * The part of `records` that belongs to aborted transactions. A consumer with read_committed receives these records and drops them. Null
   * for other consumers, and for a producer none of whose transactions was seen to end. @added
   */
  readonly recordsAborted: Count | null;
  /** For a producer: the transactions that wrote to the topic and were seen to end; null if there are none. @added */
  readonly transactions: { readonly committed: Count; readonly aborted: Count } | null;
  /** For a member of a share group: what became of the records that it acquired; otherwise null. @added */
  readonly deliveries: Deliveries | null;
  /** How often a partition's batches were truncated or malformed. If this is above 0, `records` and `bytes` are too low. */
  readonly uncounted: Count;
  /** The numbers of partition results by error name. Every attempt counts. */
  readonly errors: Readonly<Record<string, Count>>;
  /** The `acks` of the latest Produce request; -1 means `all`. */
  readonly acks: Integer | null;
  /** The compression codec, such as `none` or `lz4`. Several codecs are separated by commas. */
  readonly compression: string | null;
  readonly recordsPerBatch: number | null;
  /** Latency percentiles, at most 5 % too high. The latency of a Fetch includes its wait for records. */
  readonly latencyMs: { readonly p50: number; readonly p95: number; readonly p99: number; readonly max: number } | null;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** Bytes in each of several equal intervals of the capture's duration. */
  readonly bytesOverTime: readonly Count[] | null;
}

/** Whose clock the timestamps of records are from: the producer's or the broker's (`message.timestamp.type`). */
export type TimestampType = 'CreateTime' | 'LogAppendTime';

/** The traffic into and out of one partition. A batch that was resent counts once, with the outcome of its last attempt. */
export interface PartitionRow extends TopicMembers, PartitionStateMembers {
  readonly type: 'partition';
  readonly partition: Integer;
  /** Records that the broker accepted. An idempotent retry counts once. */
  readonly recordsProduced: Count | null;
  /** Records that the broker refused, unless a retry of the same batch was accepted. After a retriable error, it is an upper bound. */
  readonly recordsRefused: Count | null;
  /** Records that may or may not be in the log: sent with acks=0, without a response, or appended but not acknowledged by the ISR. */
  readonly recordsUnconfirmed: Count | null;
  /** The part of `recordsProduced` whose transactions were seen to abort; null if no transaction was seen to end. @added */
  readonly recordsAborted: Count | null;
  /**
   * The part of `recordsProduced` that was later truncated, or whose offsets other records got, and that no retry wrote again. It is a
   * lower bound; null if the capture has no Produce response for the partition. @added
   */
  readonly recordsLost: Count | null;
  /** This partition's share of the topic's produced and unconfirmed records in the capture, from 0 to 1. */
  readonly share: number | null;
  readonly bytesProduced: Count | null;
  readonly bytesConsumed: Count | null;
  readonly bytesReplicated: Count | null;
  /** Where no response showed it, it is assumed to have followed the writes with acks=1. */
  readonly highWatermark: Count | null;
  readonly lastStableOffset: Count | null;
  /** The latest that a Fetch, Produce, ListOffsets or DeleteRecords response showed. @added */
  readonly logStartOffset: Count | null;
  /** From the latest Produce response, or else from the latest fetched batch. @added */
  readonly timestampType: TimestampType | null;
}

/** How far a group is behind. */
export interface LagMembers {
  /**
   * The high watermark minus the committed offset, at the end of the capture, or at the time of `lastKnown` if that is set. Where a
   * partition has no commit in the capture, or none since packets were lost, only the offsets that are certainly uncommitted count. Null
   * if no partition's lag is known. For a share group, see `isShareGroup`.
   */
  readonly lag: Count | null;
  /**
   * The real lag is at least `lag`, and may be far higher: the capture lacks a commit, a recent high watermark, or some of the partitions.
   * False if a consumer group has `lastKnown`, since its lag may have fallen after that time. @added
   */
  readonly isLagLowerBound: boolean;
  /** How many offsets of `lag` a Fetch showed to be transaction markers. Null if no committed offset is known, and for a share group. @added */
  readonly markers: Count | null;
  /** The lag at the time when the high watermark and the committed offset were first both known, in every partition that had a lag then. */
  readonly firstLag: Count | null;
  /**
   * How long the oldest uncommitted record had waited at the end of the capture. Null if the capture doesn't show its arrival, or if
   * `lastKnown` or `withoutCommit` is set.
   */
  readonly lagSeconds: number | null;
  /**
   * A lower bound for `lagSeconds`. If the record's arrival wasn't seen, it counts from when the capture first showed that the record
   * exists. If `lastKnown` is set, it is the wait until that time.
   */
  readonly lagSecondsAtLeast: number | null;
  /**
   * Set if the capture may lack the group's later commits: the last time at which the lag is known, and the lag at that time.
   * Otherwise null. @added
   */
  readonly lastKnown: {
    readonly time: Time;
    readonly lag: Count;
    /** The offsets that were written later. The group may have committed any of them. Null for a share group. @added */
    readonly writtenSince: Count | null;
  } | null;
  /**
   * A share group commits no offsets. Its `firstLag` and `lag` are from the first and the last DescribeShareGroupOffsets response,
   * `lastKnown` has the time of the last, and `committed` is the start offset that it reports. @added
   */
  readonly isShareGroup: boolean;
  /** The trend in the partitions whose committed offset is known; null if there are none. Tables add `withoutCommit` to it. @added */
  readonly measuredLag: MeasuredLag | null;
  /** The part of `lag` in partitions that got records, but no commit of the group. Null if there are none. @added */
  readonly withoutCommit: LagWithoutCommit | null;
}

/** A lower bound for the lag in partitions whose committed offset is unknown, because the group didn't commit there during the capture. */
export interface LagWithoutCommit {
  readonly partitions: Count;
  /** The offsets that were written there meanwhile. */
  readonly lagAtLeast: Count;
  /** How long the oldest of those records had waited at the end. */
  readonly lagSecondsAtLeast: number;
}

/** A lag at the first and the last time at which it was measured. */
export interface MeasuredLag {
  /** Null if the capture shows no trend. */
  readonly first: Count | null;
  readonly latest: Count;
  /**
   * The group was still committing at the end, so these are the lags at its first and its last commit. Any lag rises between two commits.
   * Otherwise they are the lags at the start, and at the end or the time of `lastKnown`.
   */
  readonly isAtCommits: boolean;
  /** A high watermark is older than the measurement, so the log may have grown since and `first` is null. Or the capture may lack a commit. */
  readonly isLowerBound: boolean;
}

/** What a group's committed offsets did at the end, compared with the log ends. */
export type ProgressState = 'idle' | 'keeps-up' | 'catches-up' | 'falls-behind' | 'no-progress' | 'unknown';

/** A group's lag in a topic, over the partitions where it is known. */
export interface GroupRow extends TopicMembers, LagMembers {
  readonly type: 'group';
  readonly group: string;
  /** The assignor that the coordinator chose last; null unless the capture has a JoinGroup response of the group. @added */
  readonly assignor: string | null;
  /**
   * The capture shows the subscriptions of all the group's members, and none has this topic. The group only keeps its old offsets in it.
   * False if a member subscribes to it, or if that is unknown. @added
   */
  readonly isUnsubscribed: boolean;
  /**
   * Set if the group's consumers started within the capture and had nothing to read, because its earlier commits equal the log ends: the
   * number of offsets in the logs before these commits. @added
   */
  readonly resumedAfter: Count | null;
  /** The number of the topic's partitions. `partitionsKnown` counts those whose committed offset and high watermark are known. */
  readonly partitions: Count;
  readonly partitionsKnown: Count;
  /** False if no Metadata response listed the topic. `partitions` then counts only those that the capture shows for the group. @added */
  readonly isPartitionCountKnown: boolean;
  /** The lag in each of several equal intervals of the capture's duration. */
  readonly lagOverTime: readonly (Count | null)[] | null;
  /** The state of the whole group, without the topics that have `isUnsubscribed`. All its rows have the same. For a share group, it is `falls-behind` or `unknown`. @added */
  readonly progress: ProgressState;
  /** `progress` is `idle`, `keeps-up` or `catches-up`, but the group may have further partitions whose lag the capture doesn't show. @added */
  readonly isProgressPartial: boolean;
}

/** A group's lag in a partition. */
export interface LagRow extends TopicMembers, LagMembers {
  readonly type: 'lag';
  readonly group: string;
  readonly partition: Integer;
  /** The last committed offset that was seen. `highWatermark` is likewise the last one seen. */
  readonly committed: Count | null;
  readonly committedTime: Time | null;
  readonly highWatermark: Count | null;
  readonly highWatermarkTime: Time | null;
}

/** A row of `traffic`. */
export type TrafficRow = TopicRow | FlowRow | PartitionRow | GroupRow | LagRow;
