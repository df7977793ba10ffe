/** How a client library differs from the others on the wire. README.md says what was compared with recordings. */
export interface ClientModel {
  /** Its requests list only the partitions whose fetch offset changed (KIP-227). */
  readonly hasFetchSession: boolean;
  /** It fetches, commits and refreshes metadata in its own threads, whether or not the application polls. */
  readonly worksInBackground: boolean;
  readonly commitsUnchangedOffsets: boolean;
  /** Its JoinGroup and LeaveGroup requests have a reason (KIP-800). */
  readonly givesReasons: boolean;
  /** With the consumer protocol, a poll timeout only stops its heartbeats, and it leaves at the next poll. */
  readonly leavesLate: boolean;
}

export type ClientName = 'java' | 'librdkafka';

export const clientModels: Readonly<Record<ClientName, ClientModel>> = {
  java: { hasFetchSession: true, worksInBackground: false, commitsUnchangedOffsets: true, givesReasons: true, leavesLate: false },
  librdkafka: { hasFetchSession: false, worksInBackground: true, commitsUnchangedOffsets: false, givesReasons: false, leavesLate: true },
};

// The defaults of both libraries.
export const HEARTBEAT_INTERVAL_SECONDS = 3;
export const AUTO_COMMIT_INTERVAL_SECONDS = 5;
export const SESSION_TIMEOUT_SECONDS = 45;
export const MAX_POLL_INTERVAL_SECONDS = 300;
export const MAX_POLL_RECORDS = 500;
export const METADATA_REFRESH_SECONDS = 300;

/** How the consumers take part in their group. */
export interface MemberConfig {
  readonly protocol: 'classic' | 'consumer';
  /** Each host has a `group.instance.id`. */
  readonly isStatic: boolean;
  readonly pollIntervalSeconds: number;
  readonly sessionSeconds: number;
}

export const DEFAULT_MEMBERS: MemberConfig = {
  protocol: 'classic',
  isStatic: false,
  pollIntervalSeconds: MAX_POLL_INTERVAL_SECONDS,
  sessionSeconds: SESSION_TIMEOUT_SECONDS,
};
