import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { mayBeSameClusterId } from '../brokers/advertised-listeners.ts';

/** An exchange that listed a topic. The client is left out, because its id would otherwise stay in memory for as long as the topic. */
export type Sighting = Pick<RequestInfo, 'apiKey' | 'server' | 'sentAt' | 'answeredAt'>;

export function sightingOf({ apiKey, server, sentAt, answeredAt }: RequestInfo): Sighting {
  return { apiKey, server, sentAt, answeredAt };
}

/** The name of a topic got a new id. A topic keeps its id for life (KIP-516), so it was deleted and created again. */
export interface IdChange {
  readonly topic: string;
  /** The last exchange with the former id, and the first one with the new id. */
  readonly from: Sighting;
  readonly to: Sighting;
  /** The cluster of the server that gave the new id, at that time. A load balancer may lead to another one with each connection. */
  readonly clusterId: string | null;
  /** The former id came back for good. So the two ids were seen in the wrong order, or in two clusters with the same cluster id. */
  hasOldIdReturned: boolean;
}

/** Whether an exchange with the former id may be from a broker that has not learned of the change yet. */
export function mayLagBehind(change: IdChange, { answeredAt }: Sighting, clusterId: string | null): boolean {
  const hasPropagated = elapsed(change.to.answeredAt, answeredAt) > PROPAGATION_MILLIS;
  return mayBeSameClusterId(clusterId, change.clusterId) && !hasPropagated;
}
