import type { RequestInfo } from '../../../request/request-info.ts';

/** A "round" is one Fetch request with its response. These are its fields that don't belong to a partition. */
export interface FetchRound {
  readonly request: RequestInfo;
  readonly minBytes: number;
  readonly maxWaitMs: number;
  readonly isReadCommitted: boolean;
  /** -1 without a fetch session, 0 to open one, and counting up within it (KIP-227). */
  readonly sessionEpoch: number;
  /** The request got a new fetch session without closing an old one. */
  readonly addsSession: boolean;
  /** Null unless the whole response was seen. */
  readonly errorCode: number | null;
  /**
   * The throttle time of a response that a quota left empty; null for any other. A broker sends it instead of the real response, with or
   * without a fetch session, so it says nothing about any partition (`FetchContext.getThrottledResponse`, KIP-219). Followers never get one.
   */
  readonly throttleMillis: number | null;
}
