import { MAX_SHARE_ENTRIES } from '../../../../limits.ts';
import {
  type AcknowledgedRange,
  type AcquiredRange,
  type OffsetRange,
  type ShareTransfer,
  sizeOf,
} from '../../../../protocol/decode/shares.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import type { Brokers } from '../../brokers/brokers.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';
import type { Limits } from '../../memory/store-limits.ts';
import { Gauge } from '../../statistics/gauge.ts';
import type { Resolution } from '../../statistics/resolution.ts';
import { secondsOf } from '../../statistics/series.ts';
import { AcquisitionEditor, DROPPED_ENTRIES_NAME } from './acquisition-editor.ts';
import {
  type Acquisition,
  type ExpiredLocks,
  earliestLockStartSeconds,
  hasExpired,
  isRedeliveryAfterExpiry,
  type ShareSession,
} from './share-locks.ts';
import { type ShareEvent, shareKey } from './shares.ts';

export const INVALID_RECORD_STATE = 121;
/** The lowest value of `share.delivery.count.limit` (`ShareGroupConfig.java`). */
export const MIN_DELIVERY_LIMIT = 2;

/** One partition of a share group. */
export interface StoredSharePartition extends ShareEvent {
  /** In order of their offsets. They don't overlap. */
  readonly acquisitions: Acquisition[];
  expiredLocks: Map<Client, ExpiredLocks> | null;
  /** The share coordinator had no start offset, so `share.auto.offset.reset` decided where the group began. */
  hadNoStartOffset: boolean;
  /** The first ShareFetch that the broker served, and its session. */
  firstFetch: { readonly request: RequestInfo; readonly session: ShareSession } | null;
  /** The session that last fetched the partition or acknowledged records of it. */
  latestSession: ShareSession | null;
  /** The lowest offset that was acquired, and the exchange that first acquired it. */
  lowestAcquired: { readonly offset: number; readonly request: RequestInfo } | null;
  /** The offset of the next record that no member has acquired yet, as of each captured first delivery and offset reset. */
  readonly nextOffset: Gauge;
  /** How offset resets moved `nextOffset`. */
  readonly resets: { readonly request: RequestInfo; readonly from: number; readonly to: number }[];
}

/**
 * Follows the records of share groups from delivery to acknowledgement, as the broker does in `SharePartition.java`. A ShareFetch
 * "acquires" records, which locks them for one member. The member then accepts, rejects or releases them, or renews the lock. Records that
 * are released, or whose lock expires, are delivered again until they reach the delivery limit and are "archived".
 */
export class SharePartitions extends PerClusterStore {
  /** The join that created each group. */
  readonly creations = this.perCluster<string, RequestInfo>('new share groups', MAX_SHARE_ENTRIES);
  readonly #partitions = this.perCluster<string, StoredSharePartition>('partitions of share groups', MAX_SHARE_ENTRIES);
  /** For partitions, acquisitions, expired locks and resets. When it is used up, new partitions are left out, so none is evicted. */
  readonly #budget = this.budget(DROPPED_ENTRIES_NAME, MAX_SHARE_ENTRIES);
  readonly #editor = new AcquisitionEditor(this.limits, this.#budget);
  readonly #resolution: Resolution;

  constructor(limits: Limits, brokers: Brokers, resolution: Resolution) {
    super(limits, brokers);
    this.#resolution = resolution;
  }

  all(): Iterable<StoredSharePartition> {
    return this.#partitions.values();
  }

  /** Records that the share coordinator had no start offset for a partition. */
  recordMissingStartOffset(event: ShareEvent): void {
    const partition = this.#ensure(event);
    if (partition === null) return;

    const hasDeliveredRecords = partition.lowestAcquired !== null;
    if (!hasDeliveredRecords) partition.hadNoStartOffset = true;
  }

  /** Records that an operator set the group's start offset. */
  recordReset(event: ShareEvent, startOffset: number): void {
    const { request } = event;
    const partition = this.#partitions.get(request.server, shareKey(event));
    if (partition === undefined || partition.nextOffset.value === null) return;

    if (this.#budget.take()) partition.resets.push({ request, from: partition.nextOffset.value, to: startOffset });
    partition.nextOffset.set(request.answeredAt, startOffset);
  }

  /** Records what a ShareFetch or ShareAcknowledge acknowledged and acquired in one partition. */
  recordTransfer(event: ShareEvent, transfer: ShareTransfer, session: ShareSession, lockMillis: number): void {
    const { request } = event;
    const partition = this.#ensure(event);
    if (partition === null) return;
    partition.latestSession = session;

    for (const range of transfer.acknowledged) {
      this.#editor.replaceRange(partition.acquisitions, range, (acquisition) => {
        // The member had got these records after all, in a response that the capture lacks.
        if (acquisition.state === 'unseen') return null;

        const isLockedByMember = acquisition.session.memberId === session.memberId && acquisition.state === 'acquired';
        return isLockedByMember ? this.#applyAcknowledgement(partition, acquisition, range, transfer, request) : acquisition;
      });
    }

    if (transfer.acquired === null) return;
    partition.firstFetch ??= { request, session };

    const lockedUntil = earliestLockStartSeconds(request) + lockMillis / 1000;
    for (const range of transfer.acquired) {
      if (partition.lowestAcquired === null || range.first < partition.lowestAcquired.offset)
        partition.lowestAcquired = { offset: range.first, request };
      // A redelivery doesn't show how far members outside the capture have got.
      const hasNewRecords = range.deliveryCount === 1 && range.next > (partition.nextOffset.value ?? 0);
      if (hasNewRecords) partition.nextOffset.set(request.answeredAt, range.next);

      this.#addAcquisition(partition, {
        ...range,
        request,
        session,
        lockMillis,
        lockedUntil,
        state: 'acquired',
        refusedRenewal: null,
        lastRequest: request,
        archivedBy: null,
      });
    }
  }

  /**
   * Marks records as archived, but keeps following them. The leader also archives rejected records, and does so before it responds to the
   * rejection. Such records are removed when that response is read.
   */
  markArchived(event: ShareEvent, range: AcquiredRange): void {
    const partition = this.#partitions.get(event.request.server, shareKey(event));
    if (partition === undefined) return;

    const seenParts: OffsetRange[] = [];
    this.#editor.replaceRange(partition.acquisitions, range, (acquisition) => {
      if (acquisition.deliveryCount < range.deliveryCount) return null;

      seenParts.push(acquisition);
      return acquisition.deliveryCount === range.deliveryCount ? { ...acquisition, archivedBy: event.request } : acquisition;
    });

    // A throttled ShareFetch acquires records but returns none, so they can reach the limit without ever being sent.
    const session = partition.latestSession;
    if (session === null || range.deliveryCount < MIN_DELIVERY_LIMIT) return;
    for (const part of gapsIn(range, seenParts))
      this.#editor.insert(partition.acquisitions, unseenDelivery({ ...range, ...part }, session, event.request));
  }

  /** Returns the acquisition as it is after an acknowledgement; null if its records need not be followed any longer. */
  #applyAcknowledgement(
    partition: StoredSharePartition,
    acquisition: Acquisition,
    range: AcknowledgedRange,
    transfer: ShareTransfer,
    request: RequestInfo,
  ): Acquisition | null {
    const error = transfer.acknowledgeError;
    if (error === INVALID_RECORD_STATE && hasExpired(acquisition, request)) {
      this.#countExpired(partition, acquisition, request, 'refused');
      return { ...acquisition, state: 'expired', lastRequest: request };
    }

    // With `share.renew.acknowledge.enable=false`, a renewal fails all acknowledgements of the partition, and the locks keep running.
    const isRenewalRefused = error === INVALID_RECORD_STATE && transfer.acknowledged.some(({ type }) => type === 'renewed');
    if (isRenewalRefused) return { ...acquisition, refusedRenewal: request };

    // After any other error, or without a response, the state of the records is unknown.
    if (error !== 0) return null;

    if (range.type === 'renewed') return { ...acquisition, lockedUntil: secondsOf(request.sentAt) + acquisition.lockMillis / 1000 };

    // Released records are followed only if they may have reached the delivery limit.
    const mayBeLastDelivery = acquisition.deliveryCount >= MIN_DELIVERY_LIMIT;
    if (range.type === 'released' && mayBeLastDelivery) return { ...acquisition, state: 'released', lastRequest: request };
    return null;
  }

  /** Adds an acquisition in place of the earlier acquisitions of the same records. */
  #addAcquisition(partition: StoredSharePartition, acquisition: Acquisition): void {
    this.#editor.replaceRange(partition.acquisitions, acquisition, (previous) => {
      if (isRedeliveryAfterExpiry(previous, acquisition)) this.#countExpired(partition, previous, acquisition.request, 'deliveredAgain');
      return null;
    });

    this.#editor.insert(partition.acquisitions, acquisition);
  }

  #countExpired(
    partition: StoredSharePartition,
    acquisition: Acquisition,
    request: RequestInfo,
    effect: 'deliveredAgain' | 'refused',
  ): void {
    const { client } = acquisition.request;
    partition.expiredLocks ??= new Map();

    let locks = partition.expiredLocks.get(client);
    if (locks === undefined) {
      if (!this.#budget.take()) return;
      locks = {
        first: acquisition,
        lastRequest: request,
        records: 0,
        hasRepeats: false,
        deliveredAgain: 0,
        refused: 0,
        shortestHoldMillis: null,
      };
      partition.expiredLocks.set(client, locks);
    }

    locks.lastRequest = request;
    locks[effect] += sizeOf(acquisition);
    locks.hasRepeats ||= acquisition.deliveryCount > 1;
    // Records in the state `expired` were counted when their acknowledgement was refused.
    const isNewExpiry = acquisition.state === 'acquired';
    if (isNewExpiry) locks.records += sizeOf(acquisition);
    if (effect !== 'refused') return;

    // A renewal moves `lockedUntil`, so this counts from the last one.
    const holdMillis = (secondsOf(request.sentAt) - acquisition.lockedUntil) * 1000 + acquisition.lockMillis;
    locks.shortestHoldMillis = Math.min(locks.shortestHoldMillis ?? holdMillis, holdMillis);
  }

  #ensure(event: ShareEvent): StoredSharePartition | null {
    const { server } = event.request;
    const key = shareKey(event);
    if (this.#partitions.get(server, key) === undefined && !this.#budget.take()) return null;

    return this.#partitions.ensure(server, key, () => ({
      ...event,
      acquisitions: [],
      expiredLocks: null,
      hadNoStartOffset: false,
      firstFetch: null,
      latestSession: null,
      lowestAcquired: null,
      nextOffset: new Gauge(this.#resolution),
      resets: [],
    }));
  }
}

/** What is left of a range without some of its parts, which are in order. */
function gapsIn(range: OffsetRange, parts: readonly OffsetRange[]): OffsetRange[] {
  const starts = [range.first, ...parts.map(({ next }) => next)];
  return starts.map((first, index) => ({ first, next: parts[index]?.first ?? range.next })).filter((gap) => sizeOf(gap) > 0);
}

function unseenDelivery(range: AcquiredRange, session: ShareSession, archivedBy: RequestInfo): Acquisition {
  const noLock = { lockMillis: Number.NaN, lockedUntil: Number.NaN, refusedRenewal: null };
  return { ...range, ...noLock, request: session.lastRequest, session, state: 'unseen', lastRequest: archivedBy, archivedBy };
}
