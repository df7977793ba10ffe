import { MAX_SHARE_ENTRIES } from '../../../../limits.ts';
import { type ShareTransfer, sizeOf } from '../../../../protocol/decode/shares.ts';
import { isOlderThanKnown, laterRequest } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';
import type { PartitionEvent } from '../../traffic/traffic-events.ts';

/** What one exchange says about one partition of a share group. The topic is given by its id. */
export interface ShareEvent extends PartitionEvent {
  readonly group: string;
}

/** Numbers of deliveries: a record that is delivered twice counts twice. Acknowledgements count only if the broker confirmed them. */
export interface DeliveryCounts {
  acquired: number;
  /** The part of `acquired` with a delivery count above 1. */
  deliveredAgain: number;
  accepted: number;
  released: number;
  rejected: number;
  /** The member asked for more time (KIP-1222). */
  renewed: number;
  /** The broker answered the acknowledgement with an error. */
  refused: number;
  /** 0 if nothing was acquired. */
  highestDeliveryCount: number;
}

/** What one client acquired and acknowledged in one partition of a share group. `request` is its first exchange about that partition. */
export interface StoredShareDelivery extends ShareEvent, DeliveryCounts {
  lastRequest: RequestInfo;
  /** The first exchange in which it acquired records. */
  firstAcquired: RequestInfo | null;
  /** The lowest and the highest acquired offset; null if nothing was acquired. Other members may have got offsets between them. */
  firstOffset: number | null;
  lastOffset: number | null;
}

/** A partition's entry in a DescribeShareGroupOffsets response. */
export interface ShareReport {
  readonly request: RequestInfo;
  /** The group is done with all records below this offset. The broker stores it lazily, so it may be a little behind. */
  readonly startOffset: number;
  /** The records that are neither accepted nor discarded yet (KIP-1226). Null before version 1, or if the broker doesn't know it. */
  readonly lag: number | null;
}

/** The first and the latest report about one partition of a share group. */
export interface StoredShareOffset extends ShareEvent {
  readonly first: ShareReport;
  latest: ShareReport;
}

/** The deliveries of share groups (KIP-932), and their progress as brokers report it. */
export class Shares extends PerClusterStore {
  readonly deliveries = this.perCluster<string, StoredShareDelivery>('deliveries of share groups', MAX_SHARE_ENTRIES);
  readonly offsets = this.perCluster<string, StoredShareOffset>('offsets of share groups', MAX_SHARE_ENTRIES);

  /** Counts what a ShareFetch or ShareAcknowledge acknowledged and acquired in one partition. */
  recordTransfer(event: ShareEvent, { acknowledged, acknowledgeError, acquired }: ShareTransfer): void {
    const { request } = event;
    const delivery = this.deliveries.ensure(request.server, `${request.client.serial} ${shareKey(event)}`, () => newDelivery(event));
    delivery.lastRequest = laterRequest(delivery.lastRequest, request);

    const hasAcknowledgeResult = acknowledgeError !== null;
    if (hasAcknowledgeResult) {
      for (const range of acknowledged) {
        // A gap says that acquired offsets had no records, so they were no deliveries.
        if (range.type === 'gap') delivery.acquired = Math.max(0, delivery.acquired - sizeOf(range));
        else if (acknowledgeError === 0) delivery[range.type] += sizeOf(range);
        else delivery.refused += sizeOf(range);
      }
    }

    for (const range of acquired ?? []) {
      delivery.acquired += sizeOf(range);
      if (range.deliveryCount > 1) delivery.deliveredAgain += sizeOf(range);
      delivery.highestDeliveryCount = Math.max(delivery.highestDeliveryCount, range.deliveryCount);
      delivery.firstAcquired ??= request;
      delivery.firstOffset = Math.min(delivery.firstOffset ?? range.first, range.first);
      delivery.lastOffset = Math.max(delivery.lastOffset ?? 0, range.next - 1);
    }
  }

  recordReport(event: ShareEvent, startOffset: number, lag: number | null): void {
    const report = { request: event.request, startOffset, lag };
    const offset = this.offsets.ensure(event.request.server, shareKey(event), () => ({ ...event, first: report, latest: report }));
    if (!isOlderThanKnown(event.request.answeredAt, offset.latest.request.answeredAt)) offset.latest = report;
  }
}

export function shareKey({ group, topic, partition }: ShareEvent): string {
  return `${partition} ${topic} ${group}`;
}

function newDelivery({ request, group, topic, partition }: ShareEvent): StoredShareDelivery {
  return {
    request,
    group,
    topic,
    partition,
    lastRequest: request,
    firstAcquired: null,
    firstOffset: null,
    lastOffset: null,
    acquired: 0,
    deliveredAgain: 0,
    accepted: 0,
    released: 0,
    rejected: 0,
    renewed: 0,
    refused: 0,
    highestDeliveryCount: 0,
  };
}
