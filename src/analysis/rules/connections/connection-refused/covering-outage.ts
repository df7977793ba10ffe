import type { NonEmpty } from '../../../../base/collections.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { isDuring, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { outageAt } from '../../../inference/brokers/outages/outages.ts';
import type { Model } from '../../../model/model.ts';

/** An outage of the server's broker, during which all these connections began. */
export function outageCovering(model: Model, connections: NonEmpty<CapturedConnection>): Outage | undefined {
  const [{ server, broker, first: beganAt }] = connections;
  const coversAllConnections = (outage: Outage) => connections.every((each) => isDuring(model, outage, server, each.first));
  return outageAt(model, server, beganAt, (outage) => isBrokerDown(outage, broker.nodeId, server.host) && coversAllConnections(outage));
}

/** Whether the outage keeps a broker from accepting connections. A broker without a known node id is matched by its host. */
function isBrokerDown(outage: Outage, nodeId: number | null, host: string): boolean {
  const hasListenerStoppedOnHost = outage.stops.some((stop) => stop.server.host === host);
  if (nodeId === null) return hasListenerStoppedOnHost;
  if (nodeId !== outage.nodeId) return false;

  // An unresponsive broker still accepts connections, unless its listener has stopped.
  if (outage.kind === 'unresponsive') return hasListenerStoppedOnHost;
  return true;
}
