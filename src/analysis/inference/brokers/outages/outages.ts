import type { Instant } from '../../../../contract/time.ts';
import { inOrder } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/replication/partition-states.ts';
import { interval } from '../../statistics/intervals.ts';
import { addAnnouncedShutdowns } from './announced-shutdowns.ts';
import { followerOutages } from './follower-outages.ts';
import { listenerOutages } from './listener-outages.ts';
import { brokerOf, indexByTime, isDuring, type Outage } from './outage.ts';
import { endAtNewAddress, endWhenSeenRunning, rejoinedIsrAt, resumedFetchingAt } from './outage-ends.ts';
import { inferNodeId } from './outage-node-id.ts';
import { isSilent } from './stop-silences.ts';

// Determines when a broker was down. Each row has a test in test/analysis/inference/brokers/outages/outages.slow.test.ts.
//
// | sign                                                                      | verdict              | where                  |
// | ------------------------------------------------------------------------- | -------------------- | ---------------------- |
// | A listener closes all its connections, and                                |                      | stops.ts               |
// |   - new ones are refused or get no reply                                  | stopped              |                        |
// |   - a proxy closes new ones for its TLS server name without a reply       | stopped              |                        |
// |   - this cuts off Produce or Fetch, and it is not back within 3 s         | stopped              |                        |
// |   - it has just sent its clients to other leaders, and stays in no ISR    | shutdown             |                        |
// |   - none of these: the connections may have been idle                     | unproven             |                        |
// | A listener sends no response for 4 s, while                               |                      | freezes.ts             |
// |   - several connections wait, one for something that needs no follower    | unresponsive         |                        |
// |   - only one connection waits for such a request, but it is fenced        | unresponsive         |                        |
// |   - only one connection waits, or only requests that need the whole ISR   | unproven             |                        |
// |   - it can't be decoded, as under TLS (silent-servers.ts judges by TCP)   | unproven             | listener-outages.ts    |
// | A broker asks the controller for a controlled shutdown                    | shutdown             | announced-shutdowns.ts |
// | A follower closes its connection, and leaves the ISR                      |                      | follower-outages.ts    |
// |   - before that                                                           | shutdown             |                        |
// |   - after that                                                            | stopped              |                        |
// | A follower stops fetching, its leader holds back acks=all for 4 s, and    |                      | follower-outages.ts    |
// |   - the follower closed its connection                                    | stopped              |                        |
// |   - the connection stays open                                             | unresponsive         |                        |
// |   - the follower is itself waiting for the leader                         | none                 |                        |
//
// Simultaneous signs of the same broker are merged into one outage. An unproven sign is not an outage by itself, but can be merged into
// the proven outage of another listener.

/** All outages, sorted by time. */
export const outages = memoized((model): Outage[] => {
  const observedOutages = listenerOutages(model);
  const observedByTime = indexByTime(observedOutages);
  for (const outage of observedOutages) outage.nodeId ??= inferNodeId(model, outage, observedByTime);
  addAnnouncedShutdowns(model, observedOutages);

  for (const outage of observedOutages) {
    const hasClosedListeners = outage.stops.length > 0;
    if (hasClosedListeners) endWhenSeenRunning(outage, resumedFetchingAt(model, outage));
    endAtNewAddress(model, outage);
  }

  const allOutages = inOrder([...observedOutages, ...followerOutages(model, observedOutages)]);
  for (const outage of allOutages) {
    if (outage.kind !== 'unresponsive') endWhenSeenRunning(outage, rejoinedIsrAt(model, outage));
  }
  return allOutages;
});

/** Whether another listener of the broker responded during the outage. */
export function keptResponding(model: Model, outage: Outage): boolean {
  const otherListeners = brokerOf(model, outage).servers.filter((server) => !outage.servers.includes(server));
  return otherListeners.some((server) => !isSilent(model, server, outage.first, outage.recoveredAt));
}

export const outagesByTime = memoized((model) => indexByTime(outages(model)));

/** The latest outage in the server's cluster that passes `test`, and was in progress at `at` or had ended at most `graceMillis` earlier. */
export function outageAt(
  model: Model,
  server: Server,
  at: Instant,
  test: (outage: Outage) => boolean,
  graceMillis = 0,
): Outage | undefined {
  const fits = (outage: Outage) => isDuring(model, outage, server, at, graceMillis) && test(outage);
  return outagesByTime(model).findLast(interval(at, at, { millisBefore: graceMillis }), fits);
}

/** The outage of a node that was in progress when a partition changed to this state. */
export function outageAtStateChange(model: Model, nodeId: number, { server, since }: ReplicationState): Outage | undefined {
  return outageAt(model, server, since, (outage) => outage.nodeId === nodeId, PROPAGATION_MILLIS);
}

/** False only if the broker is known to hold no replica of the topic. */
export function mayHost({ nodeId }: Outage, { replicas }: Topic): boolean {
  return nodeId === null || replicas.length === 0 || replicas.includes(nodeId);
}
