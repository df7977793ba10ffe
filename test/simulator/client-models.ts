/** How a client library differs from the others on the wire. README.md says what was compared with recordings. */
export interface ClientModel {
  /** Its requests list only the partitions whose fetch offset changed (KIP-227). */
  readonly hasFetchSession: boolean;
  /** It fetches, commits and refreshes metadata in its own threads, whether or not the application polls. */
  readonly worksInBackground: boolean;
  readonly commitsUnchangedOffsets: boolean;
  /** Its JoinGroup and LeaveGroup requests have a reason (KIP-800). */
  readonly givesReasons: boolean;
}

export type ClientName = 'java' | 'librdkafka';

export const clientModels: Readonly<Record<ClientName, ClientModel>> = {
  java: { hasFetchSession: true, worksInBackground: false, commitsUnchangedOffsets: true, givesReasons: true },
  librdkafka: { hasFetchSession: false, worksInBackground: true, commitsUnchangedOffsets: false, givesReasons: false },
};

// The defaults of both libraries.
export const HEARTBEAT_INTERVAL_SECONDS = 3;
export const AUTO_COMMIT_INTERVAL_SECONDS = 5;
export const SESSION_TIMEOUT_SECONDS = 45;
export const MAX_POLL_INTERVAL_SECONDS = 300;
export const METADATA_REFRESH_SECONDS = 300;
