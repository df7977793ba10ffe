import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../../request/instants.ts';
import { brokerAt, brokerWithId } from '../../../entities/brokers/brokers.ts';
import { partitionHistories } from '../../../entities/replication/replicas.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { wouldShowTraffic } from '../../capture/coverage.ts';
import type { Outage } from './outage.ts';
import { followerSilencesAtStart } from './outage-node-id.ts';

/**
 * For each captured leader from which the broker has not fetched since its outage began, when that leader last responded to anyone. The
 * broker was still down then, since a running broker fetches from the leaders of all its replicas.
 */
export function lastMissingAtLeaders(model: Model, outage: Outage): PacketPosition[] {
  const silences = followerSilencesAtStart(model, outage).filter(({ nodeId }) => nodeId === outage.nodeId);
  if (silences.some(({ to }) => to !== null)) return [];

  return silences.flatMap(({ nodeId, lastFetch: { server, answeredAt } }) => {
    // After a reassignment or an election, a running broker may have nothing to fetch from this leader. The list of replicas is
    // empty if no response had it.
    const ledPartitions = lastStatesByLeader(model).get(brokerAt(model, server)) ?? [];
    if (!ledPartitions.some(({ replicas }) => replicas.length === 0 || replicas.includes(nodeId))) return [];

    const { lastResponse } = model.servers.of(server);
    if (lastResponse === null || elapsed(answeredAt, lastResponse) < SILENCE_MILLIS) return [];
    return wouldShowTraffic(model, { server }, answeredAt, lastResponse) ? [lastResponse] : [];
  });
}

const lastStatesByLeader = memoized((model) => {
  const lastStates = partitionHistories(model).flatMap(({ leaders }) => leaders.at(-1) ?? []);
  const withLeader = lastStates.filter(({ leader }) => leader >= 0);
  return groupBy(withLeader, ({ leader, server }) => brokerWithId(model, leader, server));
});
