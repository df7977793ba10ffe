import { groupBy } from '../../../base/collections.ts';
import type { CapturePoint } from '../../../contract/capture-point.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type Broker, brokerAt } from '../../entities/brokers/brokers.ts';
import { committedOffsetsOf } from '../../entities/consumers/offsets.ts';
import { failuresOf } from '../../entities/failures.ts';
import { descriptions } from '../../entities/groups/assignments.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { memberships } from '../../entities/groups/memberships.ts';
import { partitionHistories } from '../../entities/replication/replicas.ts';
import { type Model, memoized } from '../../model/model.ts';
import { brokerOf } from '../brokers/outages/outage.ts';
import { outages } from '../brokers/outages/outages.ts';
import { leaderMoves } from '../replication/leader-moves.ts';
import { capturedBroker } from './captured-broker.ts';

const [NOT_COORDINATOR] = errorCodesOf('NOT_COORDINATOR');

/** What the {@link capturedBroker} leads and coordinates at the end. The capture can show only such partitions and groups. */
export const capturePoint = memoized((model): CapturePoint | null => {
  const broker = capturedBroker(model);
  if (broker === null || broker.nodeId === null) return null;

  // An unresponsive broker may still be running.
  const lastOutage = outages(model).findLast((outage) => outage.kind !== 'unresponsive' && brokerOf(model, outage) === broker);
  const connectionsClosedAt = lastOutage?.stops[0]?.at;
  const stoppedAt = connectionsClosedAt ?? lastOutage?.first ?? null;
  const isDownAtEnd = lastOutage !== undefined && lastOutage.recoveredAt === null;
  const groupCounts = countCoordinatedGroups(model, broker, stoppedAt);

  // "Listed" partitions are those that a captured Metadata response describes.
  const { listed: listedCount, isAll: areAllListed } = model.topics.countListed();
  const ledCount = model.topics.countLedBy(broker.nodeId) + partitionsGainedSinceMetadata(model, broker.nodeId);
  const hasMovedLeaders = leaderMoves(model).some(({ oldLeader, newLeader }) => oldLeader === broker || newLeader === broker);

  return {
    broker: broker.nodeId,
    leads: listedCount > 0 && !isDownAtEnd ? ledCount : null,
    partitions: areAllListed ? listedCount : null,
    groups: groupCounts.atEnd,
    hasChanged: lastOutage !== undefined || hasMovedLeaders || groupCounts.atEnd < groupCounts.ever,
  };
});

/**
 * Counts the groups that a broker coordinated at any time, and at the end. The broker still coordinates a group at the end only if it
 * served the group after its last stop, and after its last NOT_COORDINATOR error for the group.
 */
function countCoordinatedGroups(model: Model, broker: Broker, stoppedAt: PacketPosition | null): { ever: number; atEnd: number } {
  const refusals = failuresOf(model).filter(
    ({ code, lastRequest }) => code === NOT_COORDINATOR && brokerAt(model, lastRequest.server) === broker,
  );
  const refusalsByGroup = groupBy(refusals, ({ group }) => group);

  const servedGroups = lastServedByGroup(model, broker);
  const keptGroups = [...servedGroups].filter(([group, servedAt]) => {
    const isServedSinceStop = stoppedAt === null || isAfter(servedAt, stoppedAt);
    const groupRefusals = refusalsByGroup.get(group) ?? [];
    return isServedSinceStop && groupRefusals.every((refusal) => isAfter(servedAt, refusal.last));
  });
  return { ever: servedGroups.size, atEnd: keptGroups.length };
}

/** When a broker last showed a member or an offset of each group. */
function lastServedByGroup(model: Model, broker: Broker): Map<Group, PacketPosition> {
  const groups = new Map<Group, PacketPosition>();
  const add = (group: Group, server: Server, at: PacketPosition | null) => {
    if (at === null || brokerAt(model, server) !== broker) return;
    const latest = groups.get(group);
    if (latest === undefined || isAfter(at, latest)) groups.set(group, at);
  };

  for (const [group, { lastRequest }] of memberships(model)) add(group, lastRequest.server, lastRequest.sentAt);
  for (const [group, { members, request, confirmedAt }] of descriptions(model))
    if (members.length > 0) add(group, request.server, confirmedAt);
  for (const { group, server, committed } of committedOffsetsOf(model)) add(group, server, committed.lastSeenAt);
  return groups;
}

/** The net number of leaderships that a node gained after the last Metadata response, as Produce and Fetch responses show. */
function partitionsGainedSinceMetadata(model: Model, nodeId: number): number {
  // `states` has what Metadata said about a partition. `leaders` also has the leaders that other responses showed.
  const listedPartitions = partitionHistories(model).filter(({ states }) => states.length > 0);
  const ledAtEnd = listedPartitions.filter(({ leaders }) => leaders.at(-1)?.leader === nodeId);
  const ledInMetadata = listedPartitions.filter(({ states }) => states.at(-1)?.leader === nodeId);
  return ledAtEnd.length - ledInMetadata.length;
}
