import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, inOrder, isAfter, isBefore, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import type { Model } from '../../../model/model.ts';
import { outOfSyncPeriodsWithin } from '../../replication/isr.ts';
import { interval } from '../../statistics/intervals.ts';
import { laterServersOf } from '../new-addresses.ts';
import { brokerOf, type Outage, stoppedAt } from './outage.ts';
import { ISR_REMOVAL_MILLIS } from './outage-delays.ts';
import { followerSilencesAtStart } from './outage-node-id.ts';

// A broker may be running again long before a client connects to its old address. This file has the other signs that an outage ended.

/** Ends an outage at a time when the broker was seen running. A known end is moved earlier only if no connection failed after that time. */
export function endWhenSeenRunning(outage: Outage, runningAt: PacketPosition | null): void {
  if (runningAt === null) return;
  if (outage.recoveredAt === null) {
    outage.recoveredAt = runningAt;
    return;
  }

  const failureTimes = outage.stops.flatMap(({ at, failedAttempts }) => [at, ...failedAttempts.map(({ last }) => last)]);
  const isAfterFailures = failureTimes.every((failedAt) => isAfter(runningAt, failedAt));
  if (isAfterFailures && isBefore(runningAt, outage.recoveredAt)) outage.recoveredAt = runningAt;
}

/**
 * When a broker that stopped fetching at the start of its outage fetched again; null if that wasn't seen. A restarted broker fetches as a
 * follower long before it leads a partition and clients connect to it.
 */
export function resumedFetchingAt(model: Model, outage: Outage): PacketPosition | null {
  const silence = followerSilencesAtStart(model, outage).findLast(({ nodeId }) => nodeId === outage.nodeId);
  return silence?.to ?? null;
}

/** Ends an outage no later than the broker's first connection at a new address, even if connections to the old one failed after that. */
export function endAtNewAddress(model: Model, outage: Outage): void {
  const connection = newAddressOf(model, outage);
  if (connection === undefined) return;
  if (outage.recoveredAt === null || isBefore(connection.first, outage.recoveredAt)) outage.recoveredAt = connection.first;
}

/** The first connection that the broker of an outage served at a new address, unless the old address responded after the outage. */
export function newAddressOf(model: Model, outage: Outage): CapturedConnection | undefined {
  const broker = brokerOf(model, outage);
  const abandonedServers = outage.servers.filter((server) => !respondedAfterOutage(model, server, outage));

  const firstConnections = abandonedServers
    .map((server) => laterServersOf(model, server, broker).find(({ first }) => isAfter(first, outage.first)))
    .filter((connection) => connection !== undefined);
  return inOrder(firstConnections)[0];
}

function respondedAfterOutage(model: Model, server: Server, { recoveredAt }: Outage): boolean {
  const { lastResponse } = model.servers.of(server);
  if (recoveredAt === null || lastResponse === null) return false;
  return elapsed(recoveredAt, lastResponse) >= 0;
}

/** When a broker that had stopped was first seen in an ISR again. */
export function rejoinedIsrAt(model: Model, outage: Outage): PacketPosition | null {
  // The broker may have left the ISR before its outage was noticed.
  const sinceShortlyBeforeOutage = interval(outage.first, null, { millisBefore: ISR_REMOVAL_MILLIS });
  const isLateEnoughForRestart = (at: PacketPosition) => elapsed(stoppedAt(outage), at) > EARLY_MILLIS;

  const rejoinTimes = outOfSyncPeriodsWithin(model, outage.observedServer, sinceShortlyBeforeOutage)
    .filter(({ nodeId }) => nodeId === outage.nodeId)
    .flatMap(({ rejoinedAt }) => rejoinedAt ?? [])
    .filter(isLateEnoughForRestart);
  return rejoinTimes.length === 0 ? null : spanOf(rejoinTimes).first;
}
