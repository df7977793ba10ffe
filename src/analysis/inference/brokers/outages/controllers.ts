import { countWhile } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter } from '../../../../request/instants.ts';
import { type Broker, brokerAt, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { Outage } from './outage.ts';

/** A quorum elects a leader within seconds (`controller.quorum.fetch.timeout.ms`). A later change may have another reason. */
const FAILOVER_MILLIS = 60_000;

/** The times at which a controller was seen to have become the active one, in order. */
const activations = memoized(({ servers }) => servers.activations.all().sort((one, other) => compareTimes(one.at, other.at)));

/** If an outage was that of the active controller: the controller that took over, and when it first accepted a heartbeat. */
export function successorOf(model: Model, outage: Outage): { node: Broker; at: PacketPosition } | undefined {
  const clusterActivations = activations(model).filter(({ server }) => mayBeOneCluster(model, server, outage.observedServer));
  const nextIndex = countWhile(clusterActivations, ({ at }) => !isAfter(at, outage.first));
  const previous = clusterActivations[nextIndex - 1];
  const next = clusterActivations[nextIndex];
  if (previous === undefined || next === undefined) return undefined;

  const wasReplaced = outage.servers.includes(previous.server) && !outage.servers.includes(next.server);
  const isFailover = wasReplaced && elapsed(outage.first, next.at) < FAILOVER_MILLIS;
  return isFailover ? { node: brokerAt(model, next.server), at: next.at } : undefined;
}
