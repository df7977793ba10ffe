import { interned } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { SparseTimeHistogram } from '../percentiles.ts';
import { secondsOf } from '../series.ts';
import { WaitingTime } from './waiting-time.ts';

export const RIGHT_AFTER_MILLIS = 10;

/** How one client uses the brokers, over all its connections. */
export class ClientBehaviour {
  /** By API key. */
  readonly waits = new Map<number, WaitingTime>();
  /** For each batch, the time from its first record's timestamp to its Produce request. */
  readonly recordAges = new SparseTimeHistogram();
  /** A timestamp was ahead of the capture's clock, so the ages say nothing. */
  isClockAhead = false;
  /** The connections that carried both Produce requests and Fetch requests that the broker held, and the longest of those waits. */
  sharedConnections = 0;
  sharedWaitMillis = 0;
  /** The Produce requests that were sent during such a Fetch, and those within {@link RIGHT_AFTER_MILLIS} after its response. */
  producesDuringFetch = 0;
  producesAfterFetch = 0;
  /** The numbers of Metadata requests for all topics, and of DescribeConfigs requests for all keys of a resource. */
  forAllTopics = 0;
  forAllKeys = 0;

  answered({ apiKey, sentAt, answeredAt }: RequestInfo): void {
    interned(this.waits, apiKey, () => new WaitingTime()).add(secondsOf(sentAt), secondsOf(answeredAt));
  }

  sentBatch({ sentAt }: RequestInfo, timestamp: number): void {
    const ageMillis = secondsOf(sentAt) * 1000 - timestamp;
    this.isClockAhead ||= ageMillis < -1;
    this.recordAges.record(Math.max(0, ageMillis) * 1e6);
  }
}
