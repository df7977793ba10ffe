import { groupBy } from '../../../base/collections.ts';
import { type ConfigChange, effectiveFrom, mayHaveEffect } from '../../../configs/levels/change.ts';
import { isAccepted } from '../../../configs/messages/writes.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { GROUP } from '../../../protocol/schema/enums.ts';
import { isKnownBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { SharePartition } from '../../entities/consumers/shares.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { groupOfMember, memberships } from '../../entities/groups/memberships.ts';
import { type Model, memoized } from '../../model/model.ts';
import { allLockExpiries, hasComeBack, LOCK_KEY, type PartitionExpiry, RENEW_KEY } from '../consumers/lock-expiries.ts';
import { allDiscards, type Discard, LIMIT_KEY } from '../consumers/share-discards.ts';
import { type Removal, removalsIn } from '../groups/removals.ts';
import { alterations } from './alterations.ts';

// Decides which change of a group's config caused expired locks, discarded records or an expired session. None of these needs a failed
// request; ../requests/blame.ts has the changes that make requests fail.

export interface GroupChangeCause {
  readonly change: ConfigChange;
  /** The capture shows that the old value would have prevented the fault. Otherwise that is only likely. */
  readonly isProven: boolean;
}

/** The change that disabled the renewal of locks, or shortened them. */
export function changeBehindExpiry(model: Model, expiry: PartitionExpiry): GroupChangeCause | null {
  const { share, first, shortestHoldMillis } = expiry;
  const renewalChange = first.refusedRenewal && changeInEffect(model, share.group, RENEW_KEY, first.refusedRenewal);
  if (renewalChange?.to.value === 'false') return { change: renewalChange, isProven: renewalChange.from.value !== null };

  const change = changeInEffect(model, share.group, LOCK_KEY, first.request);
  if (change === null || !hasComeBack(expiry)) return null;

  // A ShareFetch response has the duration of its locks, except in version 0.
  const newMillis = Number.isNaN(first.lockMillis) ? Number(change.to.value) : first.lockMillis;
  if (change.to.value !== null && Number(change.to.value) !== newMillis) return null;
  return causeIfLowered(change, newMillis, shortestHoldMillis);
}

/** The change that lowered the delivery limit. */
export function changeBehindDiscard(model: Model, { share, acquisition }: Discard): GroupChangeCause | null {
  const change = changeInEffect(model, share.group, LIMIT_KEY, acquisition.lastRequest);
  // With the old limit, the records would have been delivered once more.
  return change && causeIfLowered(change, Number(change.to.value ?? Number.NaN), acquisition.deliveryCount + 1);
}

/** The change that shortened the session timeout. Members of the classic protocol choose their own. */
export function changeBehindRemoval(model: Model, { member, first, request, millis, wasAlreadyRemoved }: Removal): GroupChangeCause | null {
  if (member.protocol === null || member.protocol === 'classic' || wasAlreadyRemoved) return null;

  // The coordinator reads the config at each heartbeat, so the value at the last one before the silence counts.
  const lastHeartbeat = { server: request.server, answeredAt: first };
  const change = changeInEffect(model, groupOfMember(model, member), `${member.protocol}.session.timeout.ms`, lastHeartbeat);
  return change && causeIfLowered(change, Number(change.to.value ?? Number.NaN), millis);
}

/**
 * The changes that a finding names as its proven cause. A finding looks only at its earliest event, since a change doesn't explain a fault
 * that had begun before it.
 */
export const blamedGroupChanges = memoized((model): ReadonlySet<ConfigChange> => {
  const earliestOfEachGroup = <Event extends { readonly share: SharePartition }>(events: readonly Event[]) =>
    Array.from(groupBy(events, ({ share }) => share.group).values(), ([earliest]) => earliest);
  const firstRemovals = [...memberships(model).values()].flatMap((membership) => removalsIn(model, membership).slice(0, 1));

  const causes = [
    ...earliestOfEachGroup(allLockExpiries(model)).map((expiry) => changeBehindExpiry(model, expiry)),
    ...earliestOfEachGroup(allDiscards(model)).map((discard) => changeBehindDiscard(model, discard)),
    ...firstRemovals.map((removal) => changeBehindRemoval(model, removal)),
  ];
  return new Set(causes.flatMap((cause) => (cause?.isProven ? cause.change : [])));
});

/** The last change of a group's config before a response; null if there was none, or if a later response contradicts it. */
function changeInEffect(model: Model, group: Group, key: string, { server, answeredAt }: Pick<RequestInfo, 'server' | 'answeredAt'>) {
  const changes = model.configs.history.changesOf({ type: GROUP, name: group.id }, key, server);
  const change = changes.findLast((each) => mayHaveEffect(each) && isKnownBefore(effectiveFrom(each), answeredAt));
  if (change === undefined || change.conflictingRead || !alterations(model).includes(change)) return null;
  return change;
}

/**
 * Null unless a change lowered a limit that had been high enough. `needed` is the value that would have prevented the fault, or null if that
 * is unknown. Kafka's default stands in for an unknown old value.
 */
function causeIfLowered(change: ConfigChange, newValue: number, needed: number | null): GroupChangeCause | null {
  const knownOldValue = change.from.value;
  const oldValue = Number(knownOldValue ?? configKey(GROUP, change.key)?.default);

  const isLowered = newValue < oldValue;
  if (!isLowered || (needed !== null && needed > oldValue)) return null;

  const isConfirmed = change.madeBy === null || isAccepted(change.madeBy);
  return { change, isProven: knownOldValue !== null && needed !== null && isConfirmed };
}
