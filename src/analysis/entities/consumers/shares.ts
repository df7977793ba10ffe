import { maxOf, sumOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { GROUP } from '../../../protocol/schema/enums.ts';
import type { Client } from '../../../request/request-info.ts';
import type { StoredSharePartition } from '../../model/consumers/share-groups/share-partitions.ts';
import type { DeliveryCounts, ShareEvent, StoredShareDelivery, StoredShareOffset } from '../../model/consumers/share-groups/shares.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type Group, groupAt } from '../groups/groups.ts';
import { type InPartition, inPartition } from '../topics/topics.ts';

/** A fact about a partition of a share group, with entities in place of its names. */
export type InShareGroup<Fact> = Omit<InPartition<Fact>, 'group'> & { readonly group: Group };

/** What one client acquired and acknowledged in one partition of a share group. */
export type ShareDelivery = InShareGroup<StoredShareDelivery> & { readonly client: Client };

/** The start offset and the lag of a share group in one partition, as the broker first and last reported them. */
export type ShareOffset = InShareGroup<StoredShareOffset>;

export type SharePartition = InShareGroup<StoredSharePartition>;

function inShareGroup<Event extends ShareEvent>(model: Model, event: Event): InShareGroup<Event> {
  return { ...inPartition(model, event), group: groupAt(model, event.group, event.request.server) };
}

/**
 * One delivery for each share group, partition and client; a topic that was created again has separate ones. `shares` may be the counts of
 * only those exchanges that match a filter.
 */
export function shareDeliveriesIn(model: Model, shares = model.shares): ShareDelivery[] {
  return Array.from(shares.deliveries.values(), (delivery) => ({ ...inShareGroup(model, delivery), client: delivery.request.client }));
}

/** One offset for each share group and partition. `shares` may be the store as it was at an earlier time. */
export function shareOffsetsIn(model: Model, shares = model.shares): ShareOffset[] {
  return Array.from(shares.offsets.values(), (offset) => inShareGroup(model, offset));
}

export function totalDeliveries(deliveries: readonly DeliveryCounts[]): DeliveryCounts {
  const sum = (counter: keyof DeliveryCounts) => sumOf(deliveries, (each) => each[counter]);
  return {
    acquired: sum('acquired'),
    deliveredAgain: sum('deliveredAgain'),
    accepted: sum('accepted'),
    released: sum('released'),
    rejected: sum('rejected'),
    renewed: sum('renewed'),
    refused: sum('refused'),
    highestDeliveryCount: maxOf(deliveries, (each) => each.highestDeliveryCount),
  };
}

/** The partitions of share groups, with the records that are in flight. */
export const sharePartitionsOf = memoized((model): SharePartition[] =>
  Array.from(model.sharePartitions.all(), (partition) => inShareGroup(model, partition)),
);

export const shareApis = apiKeysOf('ShareFetch', 'ShareAcknowledge');

/** The value of a group config at a time; null if the capture doesn't show it. */
export function groupConfigAt({ configs }: Model, { group, request }: SharePartition, key: string, at: PacketPosition): string | null {
  return configs.undisputedValueAt({ type: GROUP, name: group.id }, key, at, request.server)?.value ?? null;
}
