// Finds the requests behind a change that responses show.

import { countWhile } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { countUntil, elapsed, isAfter } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import type { ConfigHistory } from '../history.ts';
import { type Cause, type ConfigChange, isOnlyDescribed, mayHaveEffect, orderOf } from '../levels/change.ts';
import { type ConfigWrite, MAX_LAG_MILLIS, MAX_SEARCHED_ITEMS } from '../messages/facts.ts';
import { isAccepted } from '../messages/writes.ts';
import { type ConfigValue, isPlaceholder, isSameInEffect } from '../semantics/values.ts';

/** A change to the value `to`, which a server reported at `notAfter` but not yet at `notBefore`. */
export interface ReportedChange {
  readonly server: Server;
  readonly to: ConfigValue;
  readonly notBefore: PacketPosition;
  readonly notAfter: PacketPosition;
}

/** A captured write that has the result of a change without a request. Their servers may be in one cluster, but that isn't known. */
export function possibleWriteOf(history: ConfigHistory, change: ConfigChange): ConfigWrite | null {
  const { resource, key, server, to, notBefore, notAfter } = change;
  if (!isOnlyDescribed(change) || change.writesToDefault.length > 0) return null;

  const changes = history.changesOf(resource, key);
  const end = countUntil(changes, notAfter, orderOf);
  const mayBeInCluster = (other: Server) =>
    history.servers.clusterKeyOf(other) !== history.servers.clusterKeyOf(server) &&
    (history.servers.hasUnknownCluster(other) || history.servers.hasUnknownCluster(server));
  const matches = (other: ConfigChange) =>
    other.madeBy !== null && mayBeInCluster(other.server) && elapsed(other.notAfter, notBefore) <= MAX_LAG_MILLIS && givesValue(other, to);
  return changes.slice(Math.max(0, end - MAX_SEARCHED_ITEMS), end).findLast(matches)?.madeBy ?? null;
}

/**
 * The accepted requests behind a change that one server reported: `by` the last one to the resource itself, `inherited` the one to a
 * resource that it inherits from. A request may be from shortly before the change, because brokers lag behind the controller.
 */
export function requestsBehind(
  history: ConfigHistory,
  resource: Resource,
  key: string,
  reportedChange: ReportedChange,
): { by: Cause[]; inherited: Cause[] } {
  const candidates = changesAround(history, resource, key, reportedChange).filter((change) => givesValue(change, reportedChange.to));
  const candidatesBetweenReports = candidates.filter(({ notAfter }) => !isAfter(reportedChange.notBefore, notAfter));

  // A request that may only have repeated the value yields to the one before it. Each write of a secret counts.
  const mayBeRepeat = ({ effect, isSecret, edit, previous }: ConfigChange) => {
    if (effect !== 'unknown' || isSecret || previous === null || !candidatesBetweenReports.includes(previous)) return false;

    const isSameEdit = edit !== null && edit.op === previous.edit?.op && edit.value === previous.edit.value;
    return isSameEdit || previous.effect === 'changed';
  };
  const lastChange = candidates.findLast((change) => !mayBeRepeat(change));
  if (lastChange === undefined) return { by: [], inherited: [] };

  const ownChange =
    lastChange.writesToDefault.length === 0 ? lastChange : candidatesBetweenReports.findLast(({ madeBy }) => madeBy !== null);
  const ownCauses = ownChange?.madeBy && ownChange.edit ? [{ write: ownChange.madeBy, edit: ownChange.edit }] : [];
  const wasAccepted = ({ write }: Cause) => isAccepted(write);
  return { by: ownCauses.filter(wasAccepted), inherited: lastChange.writesToDefault.filter(wasAccepted) };
}

/** The changes that the server may have applied between its two reports. */
function changesAround(
  history: ConfigHistory,
  resource: Resource,
  key: string,
  { server, notBefore, notAfter }: ReportedChange,
): ConfigChange[] {
  const changes = history.changesOf(resource, key, server);
  const end = countWhile(changes, (change) => !isAfter(orderOf(change), notAfter));
  const { name } = history.servers.of(server);
  const appliesToServer = ({ broker }: ConfigChange) => broker === null || broker === name;
  const isTooOld = (change: ConfigChange) => elapsed(change.notAfter, notBefore) > MAX_LAG_MILLIS;
  const recentChanges = changes
    .slice(Math.max(0, end - MAX_SEARCHED_ITEMS), end)
    .filter((change) => mayHaveEffect(change) || change.isSecret)
    .filter((change) => appliesToServer(change) && !isTooOld(change));

  // A change that the server had time to apply has replaced all earlier ones.
  const isApplied = (change: ConfigChange) =>
    !isAfter(change.notAfter, notBefore) && elapsed(change.notAfter, notAfter) >= PROPAGATION_MILLIS;
  return recentChanges.slice(Math.max(0, recentChanges.findLastIndex(isApplied)));
}

/** Whether a change can have led to a reported value. A deletion can lead to any inherited value, and a placeholder can stand for any value. */
function givesValue({ key, to, madeBy }: ConfigChange, reportedValue: ConfigValue): boolean {
  if (madeBy !== null && to.isSet === false) return !reportedValue.isSet;
  return isSameInEffect(key, isPlaceholder(reportedValue.value) ? { ...to, value: null } : to, reportedValue);
}
