import { getOrCreate } from '../../../base/collections.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { secondsOf } from '../series.ts';
import { RequestIntervals } from './request-intervals.ts';
import { WaitingTime } from './waiting-time.ts';

/** A Produce that is sent within this time after a Fetch response counts as sent right after it. */
export const RIGHT_AFTER_MILLIS = 10;

/** How one client uses the brokers, over all its connections. */
export class ClientBehaviour {
  /** By API key. */
  readonly waits = new Map<number, WaitingTime>();
  /** By API key. */
  readonly intervals = new Map<number, RequestIntervals>();
  /** The connections that carried both Produce requests and Fetch requests that the broker held, and the longest of those waits. */
  sharedConnections = 0;
  sharedWaitMillis = 0;
  /** The Produce requests that were sent during such a Fetch, and those within {@link RIGHT_AFTER_MILLIS} after its response. */
  producesDuringFetch = 0;
  producesAfterFetch = 0;
  /** The numbers of Metadata requests for all topics, and of DescribeConfigs requests for all keys of a resource. */
  forAllTopics = 0;
  forAllKeys = 0;

  recordRequest(apiKey: number, sentAt: PacketTime): void {
    getOrCreate(this.intervals, apiKey, () => new RequestIntervals()).add(sentAt);
  }

  recordResponse({ apiKey, sentAt, answeredAt }: RequestInfo): void {
    getOrCreate(this.waits, apiKey, () => new WaitingTime()).add(secondsOf(sentAt), secondsOf(answeredAt));
  }
}
