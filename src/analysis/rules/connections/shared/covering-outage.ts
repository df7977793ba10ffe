import type { NonEmpty } from '../../../../base/collections.ts';
import type { CapturedConnection } from '../../../entities/connections.ts';
import { isDuring, type Outage } from '../../../inference/brokers/outage.ts';
import { outageAt } from '../../../inference/brokers/outages.ts';
import type { Model } from '../../../model/model.ts';

/** An outage of the server's broker, during which all these connections began. */
export function outageCovering(model: Model, group: NonEmpty<CapturedConnection>): Outage | undefined {
  const [{ server, first }] = group;
  const coversAllConnections = (outage: Outage) => group.every((each) => isDuring(model, outage, server, each.first));
  return outageAt(model, server, first, (outage) => affectsServerOf(outage, group[0]) && coversAllConnections(outage));
}

function affectsServerOf(outage: Outage, { server, broker }: CapturedConnection): boolean {
  const hasStoppedOnThisHost = outage.stops.some((stop) => stop.server.host === server.host);
  const isBrokerKnown = broker.nodeId !== null;
  if (!isBrokerKnown) return hasStoppedOnThisHost;

  // A broker that is merely unresponsive still accepts connections.
  const hasStopped = hasStoppedOnThisHost || outage.kind !== 'unresponsive';
  return outage.nodeId === broker.nodeId && hasStopped;
}
