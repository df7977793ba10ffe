import type { Count } from './scalars.ts';

/** What a share is of. Bytes exclude size prefixes. A connection is new if the capture has its handshake and its first request. */
export type LoadMeasure = 'requests' | 'requestBytes' | 'responseBytes' | 'newConnections';

/** One client's part of a share. */
export interface ClientAmount {
  readonly clientId: string | null;
  /** The client's address, without a port. */
  readonly client: string;
  readonly amount: Count;
}

/** One of the largest shares of the load that clients put on the captured brokers: that of one service and API. Replication is left out. */
export interface LoadRow {
  readonly type: 'load';
  readonly measure: LoadMeasure;
  /** The position among the shares of this measure, from 1. */
  readonly rank: Count;
  /**
   * The service's name for people, with the host if one client has most of the amount. It may change between versions, so scripts should
   * use `instances`.
   */
  readonly service: string;
  /** Null for `newConnections`, which are counted by service alone. */
  readonly apiKey: number | null;
  readonly apiName: string | null;
  readonly amount: Count;
  /** `amount` divided by `total`. */
  readonly share: number;
  /** The amount of all clients together. */
  readonly total: Count;
  /** The amount of followers, which is not part of `total`. */
  readonly replication: Count;
  /** The service's requests of this API; null for `newConnections`. */
  readonly requests: Count | null;
  /** The clients that make up `amount`: the 20 with the largest parts. */
  readonly instances: readonly ClientAmount[];
  readonly instanceCount: Count;
  /** The number of clients that sent any request, without followers. */
  readonly totalClients: Count;
  /** The different client ids among those clients. @added */
  readonly totalClientIds: Count;
  /** The different hosts among those clients. @added */
  readonly totalHosts: Count;
  /** Clients may have been dropped or folded at a limit, so the counts may be too low. */
  readonly isLowerBound?: true;
}
