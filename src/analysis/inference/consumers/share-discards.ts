import { groupBy, maxOf, unique } from '../../../base/collections.ts';
import { compareTimes, isBefore } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { groupConfigAt, type SharePartition, shareApis, shareDeliveriesIn, sharePartitionsOf } from '../../entities/consumers/shares.ts';
import { failuresByClient } from '../../entities/failures.ts';
import { type Acquisition, hasExpired } from '../../model/consumers/share-groups/share-locks.ts';
import { MIN_DELIVERY_LIMIT } from '../../model/consumers/share-groups/share-partitions.ts';
import { type Model, memoized } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import { secondsAt, secondsOf } from '../../model/statistics/series.ts';
import { lacksPackets } from '../capture/coverage.ts';
import { showsAllMembers } from './lag/share-stops.ts';

// An acquisition is one delivery of a range of records to a member of a share group. The broker archives records that it will not deliver
// again, either because a member rejected them or because they reached the delivery limit.

export const LIMIT_KEY = 'share.delivery.count.limit';

/** `ShareGroupConfig.SHARE_GROUP_DELIVERY_COUNT_LIMIT_DEFAULT` */
const DEFAULT_LIMIT = 5;

/** A member that keeps fetching would have got a released record again within this time. */
const REDELIVERY_SECONDS = 2;

/** Records that the broker will not deliver to the group again. */
export interface Discard {
  readonly share: SharePartition;
  readonly acquisition: Acquisition;
  /** How the last delivery ended. */
  readonly outcome: Exclude<Acquisition['state'], 'acquired'> | 'session-closed' | 'unknown';
  /** What shows the limit: the group's config, the broker's request that archives the records, or only the broker's default. */
  readonly limitKnownFrom: 'config' | 'archived' | 'default';
}

type Delivery = Omit<Discard, 'limitKnownFrom'>;

/** The discards of all share groups, in the order of their last deliveries. */
export const allDiscards = memoized((model) =>
  sharePartitionsOf(model)
    .flatMap((share) => share.acquisitions.flatMap((acquisition) => discardOf(model, share, acquisition) ?? []))
    .sort((one, other) => compareTimes(one.acquisition.request.sentAt, other.acquisition.request.sentAt)),
);

/** Null unless the acquired records reached the delivery limit. */
function discardOf(model: Model, share: SharePartition, acquisition: Acquisition): Discard | null {
  const { deliveryCount, archivedBy, lastRequest } = acquisition;
  const isArchived = archivedBy !== null;
  const outcome = outcomeOf(acquisition);
  const mayStillBeAccepted = outcome === 'unknown' && !isArchived;
  if (deliveryCount < MIN_DELIVERY_LIMIT || mayStillBeAccepted) return null;

  const delivery = { share, acquisition, outcome };
  const groupLimit = groupConfigAt(model, share, LIMIT_KEY, lastRequest.sentAt);
  if (groupLimit !== null) return deliveryCount >= Number(groupLimit) ? { ...delivery, limitKnownFrom: 'config' } : null;
  if (isArchived) return wasArchivedAtLimit(model, delivery) ? { ...delivery, limitKnownFrom: 'archived' } : null;
  return stoppedAtBrokerLimit(model, delivery) ? { ...delivery, limitKnownFrom: 'default' } : null;
}

function wasArchivedAtLimit(model: Model, delivery: Delivery): boolean {
  const { acquisition, outcome } = delivery;
  if (outcome !== 'unknown' && outcome !== 'unseen') return true;
  // A request that the capture lacks may have rejected the records, so the archiving alone proves nothing.
  if (acquisition.deliveryCount === brokerLimit(model, acquisition)) return true;

  // The group has a limit of its own if throttling explains the missing delivery, and no member can have rejected the records unseen.
  const wouldShowRejection = showsAllMembers(model, acquisition.request.server) && !lacksPackets(model);
  return outcome === 'unseen' && wouldShowRejection && wasThrottled(model, delivery) && !wasDeliveredMoreOften(model, delivery);
}

/** Whether a quota had throttled a member of the group by the time of the archiving. */
export function wasThrottled(model: Model, { share, acquisition }: Delivery): boolean {
  const throttledSince = throttlesByGroup(model).get(share.group) ?? [];
  return throttledSince.some((first) => isBefore(first, acquisition.lastRequest.sentAt));
}

/** A record that was delivered more often shows that the group has a higher limit. */
function wasDeliveredMoreOften(model: Model, { share, acquisition }: Delivery): boolean {
  return maxOf(deliveriesByGroup(model).get(share.group) ?? [], (each) => each.highestDeliveryCount) > acquisition.deliveryCount;
}

function stoppedAtBrokerLimit(model: Model, delivery: Delivery): boolean {
  const { acquisition } = delivery;
  if (acquisition.deliveryCount !== brokerLimit(model, acquisition)) return false;
  return wouldHaveBeenRedelivered(delivery) && !wasDeliveredMoreOften(model, delivery);
}

/** The broker releases the records of a session that ends (`SharePartition.releaseAcquiredRecords`). */
function outcomeOf(acquisition: Acquisition): Discard['outcome'] {
  const { state, session, archivedBy } = acquisition;
  if (state !== 'acquired') return state;
  if (session.isClosed) return acquisition.lockedUntil <= session.knownUntil ? 'expired' : 'session-closed';

  // If the member hangs, only the archiving shows that its lock ran out.
  const hasRunOut = hasExpired(acquisition, session.lastRequest) || (archivedBy !== null && hasExpired(acquisition, archivedBy));
  return hasRunOut ? 'expired' : 'unknown';
}

/** The limit for groups that have none of their own. */
function brokerLimit({ configs }: Model, { request: { server, sentAt } }: Acquisition): number {
  const broker = configs.ofBrokerAt(server);
  const brokerConfig = broker ? configs.undisputedValueAt(broker, `group.${LIMIT_KEY}`, sentAt, server) : null;
  return Number(brokerConfig?.value ?? DEFAULT_LIMIT);
}

/** Whether a member went on fetching for long enough after the records were released. */
function wouldHaveBeenRedelivered({ share, acquisition, outcome }: Delivery): boolean {
  const lastFetchAt = maxOf([acquisition.session, share.latestSession], (each) => secondsAt(each?.lastRequest.sentAt));
  return lastFetchAt - releaseTimeOf(acquisition, outcome) >= REDELIVERY_SECONDS;
}

/** In seconds since 1970. */
function releaseTimeOf({ session, lockedUntil, lastRequest }: Acquisition, outcome: Discard['outcome']): number {
  if (outcome === 'session-closed') return session.knownUntil;

  const lastSeenAt = secondsOf(lastRequest.answeredAt);
  return outcome === 'expired' ? Math.max(lockedUntil, lastSeenAt) : lastSeenAt;
}

const deliveriesByGroup = memoized((model) => groupBy(shareDeliveriesIn(model), ({ group }) => group));

/** For each share group, when the episodes began in which a quota throttled its members. */
const throttlesByGroup = memoized((model) => {
  const throttlesOf = (client: Client) =>
    (failuresByClient(model).get(client) ?? []).filter(({ code, request }) => code === THROTTLED && shareApis.has(request.apiKey));
  return new Map(
    Array.from(deliveriesByGroup(model), ([group, deliveries]) => {
      const throttles = unique(deliveries, ({ client }) => client).flatMap(throttlesOf);
      return [group, throttles.map(({ first }) => first)];
    }),
  );
});
