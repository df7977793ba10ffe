import type { Count, Time } from './scalars.ts';

/**
 * What one client id on one host did in the whole capture, and with which settings. Values that the capture doesn't show are null or
 * absent.
 */
export interface ProfileRow {
  readonly type: 'profile';
  readonly clientId: string | null;
  /** The client's host. */
  readonly client: string;
  /** The client's principal; the first one if it had several. */
  readonly principal: string | null;
  readonly software: readonly Software[] | null;
  /**
   * The settings that the client's requests reveal, under the Java client's config keys. Several values are written `a or b`, and many
   * numbers `a to b`.
   */
  readonly configs: Readonly<Record<string, string>>;
  /** The topics that the client wrote to. This list and `reads` each have at most the 1,000 largest topics. */
  readonly writes: readonly TopicWrites[];
  readonly reads: readonly TopicReads[];
  readonly timing: readonly RequestTiming[];
  /** The stages of a client's life cycle that succeeded in the capture, in life-cycle order. */
  readonly stages: readonly Stage[];
  /** How often the client started during the capture: it had no connection, opened one, and asked for the brokers. */
  readonly starts: Count;
  /** Who closed the client's last connection; null if a connection was open at the end of the capture. */
  readonly endedBy: 'client' | 'server' | null;
  /** The packet of the client's first request. `capture` is present only if several captures are read. */
  readonly packet: Count;
  readonly capture?: string;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** How the client differs from one that runs steadily, the most significant trait first. A trait need not be a fault. */
  readonly unusual: readonly Trait[];
  /** A description for people of what the client did and how it ended. The wording may change in any version. */
  readonly text: string;
  /** The description as separate lines, one for each subject. */
  readonly lines: readonly ProfileLine[];
}

/** The software name and version that a client sends in ApiVersions. */
export interface Software {
  readonly name: string;
  readonly version: string;
}

/** What a client wrote to one topic. */
export interface TopicWrites {
  /** The topic's name, or its id if the capture doesn't show the name. */
  readonly topic: string;
  /** The number of records, counted as in the `flow` row of `traffic`. */
  readonly records: Count | null;
  readonly compression: string | null;
  readonly recordsPerBatch: number | null;
}

/** What a client read from one topic. */
export interface TopicReads extends TopicWrites {
  /** A lower bound for the records that had already been delivered to this client before. */
  readonly recordsAgain: Count;
  readonly group: string | null;
  /** The number of the client's requests that committed offsets of the topic. It is 0 only if the capture would have shown a commit. */
  readonly commits: Count | null;
}

/**
 * A breakdown of the time of a client's Produce, Fetch or ShareFetch requests. The values are means per request, in milliseconds, and add
 * up to the time between two requests on a connection.
 */
export interface RequestTiming {
  readonly apiName: string;
  /** Time during which the broker had the whole request and no reason to wait. An upper bound if the network queues or loses packets. */
  readonly brokerMs: number | null;
  /** Time during which the client let the broker wait for records. It includes any work of the broker during that wait. */
  readonly askedWaitMs: number | null;
  /** Time during which the request or the response was in transit. */
  readonly transitMs: number | null;
  /** Time from the response to the next request on the connection. */
  readonly pauseMs: number | null;
  /** Time during which a quota made the client wait. */
  readonly throttledMs: number | null;
}

/** A stage in the life cycle of a client. */
export type Stage = 'connect' | 'login' | 'metadata' | 'join' | 'sync' | 'read' | 'write' | 'commit' | 'leave';

/** Ordered by significance, the highest first. */
export const traits = [
  'errors',
  'aborts',
  'no-commit',
  'closed-without-leaving',
  'stopped-early',
  'read-again',
  'restarted',
  'slow-broker',
  'waits-for-min-bytes',
  'long-pauses',
  'old-record-format',
  'no-acks',
  'silent',
  'ended',
] as const;

/**
 * Something unusual about a client.
 *
 * - `errors`: it got an error that a finding reports, or a lasting status from its Streams coordinator.
 * - `aborts`: it had a transaction time out, aborted more transactions than it committed, or read aborted records with `read_uncommitted`.
 * - `no-commit`: it read records in a group, and ended or ran for 45 s without a commit.
 * - `closed-without-leaving`: it disconnected at least once without leaving its group (except static members and Kafka Streams).
 * - `stopped-early`: it started during the capture, but sent no Produce or Fetch.
 * - `read-again`: it had already received over 25% of the records that it fetched.
 * - `restarted`: it closed all its connections and started again; a host crash is not detected.
 * - `slow-broker`: it waited 500 ms or more for the broker, on average.
 * - `waits-for-min-bytes`: it mostly got records only after the whole `fetch.max.wait.ms`.
 * - `long-pauses`: it paused 1 s or more between fetches, on average.
 * - `old-record-format`: it wrote record format v0 or v1.
 * - `no-acks`: it wrote with `acks=0`.
 * - `silent`: it stayed connected, but sent nothing in the last minute.
 * - `ended`: it produced, consumed or joined a group, and had no connection left at the end.
 */
export type Trait = (typeof traits)[number];

/** One sentence of a profile, for people. */
export interface ProfileLine {
  readonly text: string;
  readonly isUnusual: boolean;
}
