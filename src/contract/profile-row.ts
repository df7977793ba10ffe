import type { Count, Time } from './scalars.ts';

/** What one client id on one host did in the whole capture, and with which settings. What the capture doesn't show is null or absent. */
export interface ProfileRow {
  readonly type: 'profile';
  readonly clientId: string | null;
  /** Its host. */
  readonly client: string;
  /** The first, if it had several. */
  readonly principal: string | null;
  readonly software: readonly Software[] | null;
  /** The settings that its requests show, under the Java client's keys. Several values are `a or b`, many numbers `a to b`. */
  readonly configs: Readonly<Record<string, string>>;
  /** Each has the 1,000 largest topics. */
  readonly writes: readonly TopicWrites[];
  readonly reads: readonly TopicReads[];
  readonly timing: readonly RequestTiming[];
  /** The steps that succeeded in the capture, in this order. */
  readonly stages: readonly Stage[];
  /** How often it started during the capture: it had no connection, opened one, and asked for the brokers. */
  readonly starts: Count;
  /** Who closed its last connection; null if one was open at the end. */
  readonly endedBy: 'client' | 'server' | null;
  /** Its first request; `capture` only if several are read. */
  readonly packet: Count;
  readonly capture?: string;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** What sets it apart from a client that runs steadily, the most telling first. None of it need be a fault. */
  readonly unusual: readonly Trait[];
  /** For people: what it did and how it ended. It may change in any version. */
  readonly text: string;
  /** The same, a line for each subject. */
  readonly lines: readonly ProfileLine[];
}

/** What a client says it is, in ApiVersions. */
export interface Software {
  readonly name: string;
  readonly version: string;
}

/** What a client wrote to one topic. */
export interface TopicWrites {
  /** Its name, or its id where the capture doesn't show the name. */
  readonly topic: string;
  /** As in the `flow` row of `traffic`. */
  readonly records: Count | null;
  readonly compression: string | null;
  readonly recordsPerBatch: number | null;
}

/** What a client read from one topic. */
export interface TopicReads extends TopicWrites {
  /** At least so many of the records had been delivered to it before. */
  readonly recordsAgain: Count;
  readonly group: string | null;
  /** Its requests that committed offsets of the topic. 0 only where the capture would have shown one. */
  readonly commits: Count | null;
}

/** Where the time of its Produce, Fetch or ShareFetch requests went: the means for one request, which add up to the time between two on a connection. */
export interface RequestTiming {
  readonly apiName: string;
  /** The broker had the whole request, and no reason to wait. */
  readonly brokerMs: number | null;
  /** The client let the broker wait for records. The broker's work within that wait can't be told from it. */
  readonly askedWaitMs: number | null;
  /** The request or the response was on its way. */
  readonly transitMs: number | null;
  /** From the response to the next request on the connection. */
  readonly pauseMs: number | null;
  /** A quota made it wait. */
  readonly throttledMs: number | null;
}

/** A step in the life of a client. */
export type Stage = 'connect' | 'login' | 'metadata' | 'join' | 'sync' | 'read' | 'write' | 'commit' | 'leave';

/** The most telling first. */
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

/** Something unusual about a client; docs/clients.md defines each. */
export type Trait = (typeof traits)[number];

/** One sentence of a profile, for people. */
export interface ProfileLine {
  readonly text: string;
  readonly isUnusual: boolean;
}
